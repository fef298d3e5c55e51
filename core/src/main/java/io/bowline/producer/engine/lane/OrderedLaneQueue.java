// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.producer.engine.lane.LaneSend.State;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the messages of a lane in the order of their arrival, whatever their keys: only the oldest
 * one that is not in flight may be handed over. After a failure, all in flight must be answered
 * first. Bounded by the window, and guarded by the lock of its lane.
 */
final class OrderedLaneQueue {
  /** Failures that a client's thread has reported and the lane has yet to handle. Needs no lock. */
  final AtomicInteger unhandledFailures = new AtomicInteger();

  private final boolean pipelined;

  /** Messages that are not admitted yet, and so are in no queue of a key. */
  private final Deque<LaneSend> unadmittedSends = new ArrayDeque<>();

  /** Messages that wait for a retry, and at most one before its first attempt. */
  private final NavigableSet<LaneSend> admittedSends =
      new TreeSet<>(Comparator.comparingLong(send -> send.arrivalNumber));

  /** Admitted messages that were ready while an earlier one still had to go first. */
  private final Set<LaneSend> readySendsBehindEarlier = new HashSet<>();

  private int inFlightCount;

  /** A send has failed, so nothing is handed over until all in flight are answered. */
  private boolean drainingAfterFailure;

  OrderedLaneQueue(boolean pipelined) {
    this.pipelined = pipelined;
  }

  void add(LaneSend send) {
    unadmittedSends.add(send);
  }

  /** Removes the first waiting message if it is next; otherwise null. */
  @Nullable LaneSend admitNext() {
    if (unadmittedSends.isEmpty() || oldestAdmitted() != null || !canHandOver()) {
      return null;
    }
    admittedSends.add(unadmittedSends.element());
    return unadmittedSends.remove();
  }

  /** Removes the first waiting message if it is too late for it; otherwise null. */
  @Nullable LaneSend removeFirstIfExpired(Predicate<LaneSend> isExpired) {
    return !unadmittedSends.isEmpty() && isExpired.test(unadmittedSends.element())
        ? unadmittedSends.remove()
        : null;
  }

  /**
   * Whether a message is next in the lane, and may be handed over. If not, {@link #takeResumable}
   * returns it once it may.
   */
  boolean checkIsNextOrWaitlist(LaneSend send) {
    boolean isNext = canHandOver() && send == oldestAdmitted();
    if (!isNext) {
      readySendsBehindEarlier.add(send);
    }
    return isNext;
  }

  @Nullable LaneSend takeResumable() {
    LaneSend first = oldestAdmitted();
    return first != null && canHandOver() && readySendsBehindEarlier.remove(first) ? first : null;
  }

  void recordAttempt(LaneSend send) {
    admittedSends.remove(send);
    readySendsBehindEarlier.remove(send);
    drainingAfterFailure = false;
    inFlightCount++;
  }

  void recordResult(LaneSend send, boolean willBeRetried) {
    inFlightCount--;
    if (willBeRetried) {
      admittedSends.add(send);
      drainingAfterFailure = true;
    }
  }

  private boolean canHandOver() {
    return unhandledFailures.get() == 0
        && (inFlightCount == 0 || (pipelined && !drainingAfterFailure));
  }

  private @Nullable LaneSend oldestAdmitted() {
    while (!admittedSends.isEmpty() && admittedSends.first().state == State.OVER) {
      readySendsBehindEarlier.remove(admittedSends.pollFirst());
    }
    return admittedSends.isEmpty() ? null : admittedSends.first();
  }
}
