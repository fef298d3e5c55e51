// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.outbox.OutboxRow;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The unconfirmed rows of one key that a {@link LaneQueue} holds, and the state of their sends. */
final class KeyRows {
  final OrderKey key;
  final TreeMap<Long, OutboxRow> waiting = new TreeMap<>();

  /** The unconfirmed rows of the run in flight. Failed ones stay until all have their results. */
  final TreeMap<Long, OutboxRow> runInFlight = new TreeMap<>();

  /** The bytes of the bodies of the waiting rows and the run. */
  long bodyBytes;

  int unansweredCount;

  /** The most rows of the next run: 1 after a failure, doubled with each confirmed run. */
  int maxRunLength = LaneQueue.MAX_RUN_LENGTH;

  /** Whether a row was refused, so that the key is about to be parked. */
  boolean awaitingParking;

  /** Whether the run began under an earlier lease, so that another relay may have sent its rows. */
  boolean sentUnderEarlierLease;

  long notBeforeNanos;
  Destination destination;

  /** Whether the key's first unconfirmed message was sent, and the time of its first attempt. */
  boolean firstRowAttempted;

  long firstAttemptNanos;
  boolean overdue;
  boolean stalled;
  int failures;
  @Nullable String lastFailureCause;

  KeyRows(OrderKey key, Destination destination) {
    this.key = key;
    this.destination = destination;
  }

  OutboxRow firstUnconfirmed() {
    return (runInFlight.isEmpty() ? waiting : runInFlight).firstEntry().getValue();
  }

  int count() {
    return waiting.size() + runInFlight.size();
  }
}
