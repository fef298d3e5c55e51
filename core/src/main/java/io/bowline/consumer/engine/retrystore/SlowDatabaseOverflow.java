// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.consumer.engine.admission.Bulkheads;
import io.bowline.consumer.engine.admission.Bulkheads.ExpectedWait;
import io.bowline.consumer.engine.failure.SafeLogging;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.engine.ThrottledLog;
import io.bowline.retrystore.RetryQueues.Wait;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides which keys of a slow database wait in the retry store, so that they take neither the
 * lanes nor the leases that other databases need. That uses no attempt. Thread-safe.
 */
final class SlowDatabaseOverflow implements Bulkheads.Overflow {

  /** A key that waits less stays in memory, since the retry store may take as long. */
  private static final Duration MIN_WAIT_WORTH_STORING = Duration.ofSeconds(2);

  /** How long keys go on moving after their lane was congested, since it would soon be again. */
  private static final Duration CONGESTION_COUNTS_FOR = Duration.ofMinutes(1);

  /** A leased key that would wait this long returns to the store, for at least as long. */
  private static final Duration MAX_WAIT_OF_LEASED_KEY = Duration.ofSeconds(10);

  /** Returned keys are spread over this much time for each stored key, which spares the store. */
  private static final long SPREAD_MILLIS_PER_STORED_KEY = 10;

  private static final long MAX_SPREAD_MILLIS = Duration.ofMinutes(5).toMillis();

  private final RetryStoreComponents parts;
  private final KeyWriter writer;
  private final ThrottledLog throttledLog = new ThrottledLog(SlowDatabaseOverflow.class);

  /** Takes over a key's queue, and writes its messages to the retry store. */
  interface KeyWriter {
    void storeKey(KeyQueue queue, InFlightMessage front, Wait wait);
  }

  SlowDatabaseOverflow(RetryStoreComponents parts, KeyWriter writer) {
    this.parts = parts;
    this.writer = writer;
  }

  @Override
  public boolean tryTakeOver(KeyQueue queue, InFlightMessage front, ExpectedWait wait) {
    if (!front.lane.isOpen() || !parts.state().isAnswering()) {
      return false;
    }
    if (front.deliverySource instanceof RetryKeyLease lease) {
      return tryReturnLeasedKey(lease, wait);
    }
    if (!wasRecentlyCongested(front.lane)
        || !canEnterStore(front)
        || wait.ofLastMessage().compareTo(MIN_WAIT_WORTH_STORING) < 0
        || !parts.settings().isLongEnoughToStore(wait.ofLastMessage())) {
      return false;
    }
    writer.storeKey(queue, front, new Wait(Optional.of(Duration.ZERO), describeReason(wait)));
    SafeLogging.run(() -> warnOfMovedBacklog(front, wait));
    return true;
  }

  /**
   * Whether the store is expected to accept the key. A key that comes back waits behind all others,
   * so one that did so at each check would get no call.
   */
  private boolean canEnterStore(InFlightMessage front) {
    return !front.wasRefusedByRetryStore
        && parts.state().roomForKeys() > 0
        && parts.state().roomForMessages() > 0;
  }

  private boolean wasRecentlyCongested(AssignedLaneState lane) {
    Long congestedNanos = lane.lastCongestedNanos;
    return congestedNanos != null
        && parts.clock().nanos() - congestedNanos < CONGESTION_COUNTS_FOR.toNanos();
  }

  private boolean tryReturnLeasedKey(RetryKeyLease lease, ExpectedWait wait) {
    if (wait.behindOtherKeys().compareTo(MAX_WAIT_OF_LEASED_KEY) < 0) {
      lease.reasonAfterSuccess = describeReason(wait);
      return false;
    }
    long spreadMillis =
        Math.min(MAX_SPREAD_MILLIS, SPREAD_MILLIS_PER_STORED_KEY * parts.state().summary().keys());
    Duration delay =
        MAX_WAIT_OF_LEASED_KEY.plusMillis(parts.machine().random().nextLong(spreadMillis + 1));
    lease.endLease(new Wait(Optional.of(delay), lease.lastFailureReason));
    return true;
  }

  private static String describeReason(ExpectedWait wait) {
    return "The calls for database " + wait.resource() + " are slow";
  }

  private void warnOfMovedBacklog(InFlightMessage front, ExpectedWait wait) {
    throttledLog.warnFor(
        wait.resource(),
        "{}, and hold up lane {} of {} in group {}. Their backlog moves to the retry store, so"
            + " that other databases continue. Check the database, or raise the concurrency",
        describeReason(wait),
        front.lane.lane,
        front.message.topic(),
        parts.group());
  }
}
