// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.engine.sending.OutboxLaneQueue;
import java.util.function.Consumer;

/**
 * The methods of a relay's lane that a send attempt calls to check the lease and to report its
 * result. Thread-safe.
 */
interface RelayLaneSendCallbacks {
  /** Whether rows that were read under this lease may be passed to the producer. */
  boolean canSend(LaneLease readLease);

  /** Whether the lane is being released because the relay closes. */
  boolean isRelayClosing();

  /** Queues an event for the lane's next task, and schedules that task. */
  void postQueueUpdate(Consumer<OutboxLaneQueue> event);

  /** Reports that the broker has confirmed the row with this id. */
  void recordConfirm(long rowId, long nowNanos);
}
