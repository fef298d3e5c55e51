// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The numbers of a lane that have no outcome, each with its message. Brokers nearly always confirm
 * in order; then a client's thread only increments a counter, and the next thread with the lock
 * updates the key. So the state of keys stays in the cache of the sending threads. Guarded by the
 * lock of its lane, except {@link #resolveIfOldest}.
 */
final class UnconfirmedSequenceTracker {
  private static final int INITIAL_CAPACITY = 64;

  /** Marks a number that ended out of order and needs no more steps. */
  private static final Object RESOLVED_OUT_OF_ORDER = new Object();

  /** All numbers up to this one have their outcome. */
  private final AtomicLong resolvedUpTo = new AtomicLong();

  /** The queues of the keys have recorded the confirms of all numbers up to this one. */
  private long confirmsAppliedUpTo;

  /** The last number that was assigned. */
  private long lastAssigned;

  /**
   * By number, in a ring: the queue of the key, null for none, {@link #RESOLVED_OUT_OF_ORDER}, or
   * the send itself if its confirm needs more than the usual steps.
   */
  private @Nullable Object[] queueOrSendByNumber = new Object[INITIAL_CAPACITY];

  /**
   * The key number of each unconfirmed message, in a ring buffer that is indexed by the message's
   * sequence number in the lane.
   */
  private long[] keyNumbers = new long[INITIAL_CAPACITY];

  /** Applies confirms, in the order of the numbers. */
  interface ConfirmApplier {
    /**
     * Applies the confirm of a message to its key's queue, in the usual case in which nothing else
     * needs updating.
     */
    void applyConfirmToKeyQueue(KeySendQueue queue, long keyNumber);

    /** A message was confirmed that failed before, or whose header names other numbers. */
    void applyConfirmToSend(LaneSend send);
  }

  /** Adds the lane's next sequence number, together with its send. */
  void add(long number, LaneSend send, boolean announcesVoidsOrStart) {
    if (number - confirmsAppliedUpTo > queueOrSendByNumber.length) {
      growRing(number);
    }
    lastAssigned = number;
    int at = indexOf(number);
    boolean usual = send.keyNumber == null || (send.keyNumber.voided() == 0 && !send.isResend);
    queueOrSendByNumber[at] = usual && !announcesVoidsOrStart ? send.queue : send;
    keyNumbers[at] = send.keySequence;
  }

  private void growRing(long number) {
    @Nullable Object[] before = queueOrSendByNumber;
    long[] numbersBefore = keyNumbers;
    queueOrSendByNumber = new Object[2 * before.length];
    keyNumbers = new long[2 * before.length];
    for (long each = confirmsAppliedUpTo + 1; each < number; each++) {
      int from = (int) each & (before.length - 1);
      queueOrSendByNumber[indexOf(each)] = before[from];
      keyNumbers[indexOf(each)] = numbersBefore[from];
    }
  }

  private int indexOf(long number) {
    return (int) number & (queueOrSendByNumber.length - 1);
  }

  /** The first number without an outcome, or the next one to be assigned. */
  long firstWithoutOutcome() {
    return resolvedUpTo.get() + 1;
  }

  /**
   * Records the outcome of this sequence number if it is the lowest without one, and returns
   * whether it was.
   */
  boolean resolveIfOldest(long number) {
    return number != 0 && resolvedUpTo.compareAndSet(number - 1, number);
  }

  /**
   * Records that this sequence number has its outcome, in any order. No confirm is applied for it
   * later.
   */
  void resolveNumber(long number) {
    queueOrSendByNumber[indexOf(number)] = RESOLVED_OUT_OF_ORDER;
    advancePastResolvedNumbers();
  }

  private void advancePastResolvedNumbers() {
    long next = resolvedUpTo.get() + 1;
    while (next <= lastAssigned
        && queueOrSendByNumber[indexOf(next)] == RESOLVED_OUT_OF_ORDER
        && resolvedUpTo.compareAndSet(next - 1, next)) {
      next++;
    }
  }

  /** The last number that was assigned; 0 for none. */
  long lastAssigned() {
    return lastAssigned;
  }

  /** The last number will be assigned again. */
  void takeBackLastNumber() {
    queueOrSendByNumber[indexOf(lastAssigned--)] = null;
  }

  boolean isResolved(long number) {
    return number <= resolvedUpTo.get();
  }

  /**
   * Keeps the send under its number, so that its confirm updates the send itself and not only its
   * key's queue.
   */
  void keepSendForConfirm(long number, LaneSend send) {
    queueOrSendByNumber[indexOf(number)] = send;
  }

  boolean isConfirmApplied(long number) {
    return number <= confirmsAppliedUpTo;
  }

  /** Whether confirms have arrived that are not applied. */
  boolean hasUnappliedConfirms() {
    return confirmsAppliedUpTo < resolvedUpTo.get();
  }

  void applyConfirms(ConfirmApplier confirmTarget) {
    while (hasUnappliedConfirms()) {
      int at = indexOf(++confirmsAppliedUpTo);
      Object owner = queueOrSendByNumber[at];
      queueOrSendByNumber[at] = null;
      if (owner instanceof KeySendQueue queue) {
        confirmTarget.applyConfirmToKeyQueue(queue, keyNumbers[at]);
      } else if (owner instanceof LaneSend send) {
        confirmTarget.applyConfirmToSend(send);
      }
      advancePastResolvedNumbers();
    }
  }
}
