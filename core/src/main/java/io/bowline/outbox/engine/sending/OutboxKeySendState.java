// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.outbox.OutboxRow;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The unconfirmed rows of one key that a {@link OutboxLaneQueue} holds, and the state of their
 * sends.
 */
final class OutboxKeySendState {
  final RowOrderingKey key;
  final TreeMap<Long, OutboxRow> unsentById = new TreeMap<>();

  /**
   * The key's unconfirmed rows that were sent together. Failed ones stay here until all have their
   * results.
   */
  final TreeMap<Long, OutboxRow> inFlightById = new TreeMap<>();

  /** The bytes of the bodies of the key's unsent rows and of those in flight. */
  long bodyBytes;

  int unansweredCount;

  /**
   * How many rows of the key may be sent together next: 1 after a failure, doubled each time that
   * all are confirmed.
   */
  int maxPipelinedRows = OutboxLaneQueue.MAX_PIPELINED_ROWS_PER_KEY;

  /** Whether a row was refused, so that the key is about to be parked. */
  boolean awaitingParking;

  /**
   * Whether the rows in flight were sent under an earlier lease, so that another relay may have
   * sent them too.
   */
  boolean sentUnderEarlierLease;

  long nextSendAllowedNanos;
  RelayDestination destination;

  /** Whether the key's first unconfirmed message was sent, and the time of its first attempt. */
  boolean firstRowAttempted;

  long firstAttemptNanos;
  boolean confirmOverdue;
  boolean stalled;
  int consecutiveFailures;
  @Nullable String lastFailureCause;

  OutboxKeySendState(RowOrderingKey key, RelayDestination destination) {
    this.key = key;
    this.destination = destination;
  }

  OutboxRow firstUnconfirmed() {
    return (inFlightById.isEmpty() ? unsentById : inFlightById).firstEntry().getValue();
  }

  int count() {
    return unsentById.size() + inFlightById.size();
  }
}
