// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The numbers of a lane that have no outcome, each with its message. Brokers nearly always confirm
 * in order; then a client's thread only increments a counter, and the next thread with the lock
 * updates the key. So the state of keys stays in the cache of the sending threads. Guarded by the
 * lock of its lane, except {@link #tryEndFirst}.
 */
final class UnconfirmedNumbers {
  private static final int INITIAL_CAPACITY = 64;

  /** Marks a number that ended out of order and needs no more steps. */
  private static final Object ENDED_MARKER = new Object();

  /** All numbers up to this one have their outcome. */
  private final AtomicLong endedUpTo = new AtomicLong();

  /** The queues of the keys have recorded the confirms of all numbers up to this one. */
  private long appliedUpTo;

  /** The last number that was assigned. */
  private long lastAssigned;

  /**
   * By number, in a ring: the queue of the key, null for none, {@link #ENDED_MARKER}, or the send
   * itself if its confirm needs more than the usual steps.
   */
  private @Nullable Object[] ownersByNumber = new Object[INITIAL_CAPACITY];

  /** By number, in the same ring: the number within the key. */
  private long[] keyNumbers = new long[INITIAL_CAPACITY];

  /** Applies confirms, in the order of the numbers. */
  interface Settling {
    /** An ordinary message of this key was confirmed. */
    void settleOrdinary(KeySendQueue queue, long keyNumber);

    /** A message was confirmed that failed before, or whose header names other numbers. */
    void settleSpecial(LaneSend send);
  }

  /** Adds the next number. */
  void add(long number, LaneSend send, boolean namesOthers) {
    if (number - appliedUpTo > ownersByNumber.length) {
      growRing(number);
    }
    lastAssigned = number;
    int at = indexOf(number);
    boolean usual = send.keyNumber == null || (send.keyNumber.voided() == 0 && !send.isResend);
    ownersByNumber[at] = usual && !namesOthers ? send.queue : send;
    keyNumbers[at] = send.keySequence;
  }

  private void growRing(long number) {
    @Nullable Object[] before = ownersByNumber;
    long[] numbersBefore = keyNumbers;
    ownersByNumber = new Object[2 * before.length];
    keyNumbers = new long[2 * before.length];
    for (long each = appliedUpTo + 1; each < number; each++) {
      int from = (int) each & (before.length - 1);
      ownersByNumber[indexOf(each)] = before[from];
      keyNumbers[indexOf(each)] = numbersBefore[from];
    }
  }

  private int indexOf(long number) {
    return (int) number & (ownersByNumber.length - 1);
  }

  /** The first number without an outcome, or the next one to be assigned. */
  long firstWithoutOutcome() {
    return endedUpTo.get() + 1;
  }

  /** Ends the first number without an outcome; false if this is another one. */
  boolean tryEndFirst(long number) {
    return number != 0 && endedUpTo.compareAndSet(number - 1, number);
  }

  /** Ends any number; nothing more is applied for it. */
  void endNumber(long number) {
    ownersByNumber[indexOf(number)] = ENDED_MARKER;
    skipEndedNumbers();
  }

  private void skipEndedNumbers() {
    long next = endedUpTo.get() + 1;
    while (next <= lastAssigned
        && ownersByNumber[indexOf(next)] == ENDED_MARKER
        && endedUpTo.compareAndSet(next - 1, next)) {
      next++;
    }
  }

  /** The last number that was assigned; 0 for none. */
  long lastAssigned() {
    return lastAssigned;
  }

  /** The last number will be assigned again. */
  void takeBackLastNumber() {
    ownersByNumber[indexOf(lastAssigned--)] = null;
  }

  boolean hasEnded(long number) {
    return number <= endedUpTo.get();
  }

  /** The confirm of this number needs more than the usual steps. */
  void markSpecial(long number, LaneSend send) {
    ownersByNumber[indexOf(number)] = send;
  }

  boolean isSettled(long number) {
    return number <= appliedUpTo;
  }

  /** Whether confirms have arrived that are not applied. */
  boolean hasUnappliedConfirms() {
    return appliedUpTo < endedUpTo.get();
  }

  void applyConfirms(Settling to) {
    while (hasUnappliedConfirms()) {
      int at = indexOf(++appliedUpTo);
      Object owner = ownersByNumber[at];
      ownersByNumber[at] = null;
      if (owner instanceof KeySendQueue queue) {
        to.settleOrdinary(queue, keyNumbers[at]);
      } else if (owner instanceof LaneSend send) {
        to.settleSpecial(send);
      }
      skipEndedNumbers();
    }
  }
}
