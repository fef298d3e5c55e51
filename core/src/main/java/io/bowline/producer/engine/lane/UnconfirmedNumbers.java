// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The numbers of a lane that have no outcome, each with its message. Brokers nearly always confirm
 * in order; then a client's thread only increments a counter, and the next thread with the lock
 * updates the key. So the state of keys stays in the cache of the sending threads. Guarded by the
 * lock of its lane, except {@link #endFirst}.
 */
final class UnconfirmedNumbers {
  private static final int FEWEST = 64;

  /** Marks a number that ended out of order and needs no more steps. */
  private static final Object ENDED = new Object();

  /** All numbers up to this one have their outcome. */
  private final AtomicLong endedTo = new AtomicLong();

  /** The queues of the keys have recorded the confirms of all numbers up to this one. */
  private long settledTo;

  /** The last number that was assigned. */
  private long last;

  /**
   * By number, in a ring: the queue of the key, null for none, {@link #ENDED}, or the send itself
   * if its confirm needs more than the usual steps.
   */
  private @Nullable Object[] owners = new Object[FEWEST];

  /** By number, in the same ring: the number within the key. */
  private long[] keyNumbers = new long[FEWEST];

  /** Applies confirms, in the order of the numbers. */
  interface Settling {
    /** An ordinary message of this key was confirmed. */
    void settleOrdinary(KeySendQueue queue, long keyNumber);

    /** A message was confirmed that failed before, or whose header names other numbers. */
    void settleSpecial(LaneSend send);
  }

  /** Adds the next number. */
  void add(long number, LaneSend send, boolean namesOthers) {
    if (number - settledTo > owners.length) {
      growRing(number);
    }
    last = number;
    int at = indexOf(number);
    boolean usual = send.keyNumber == null || (send.keyNumber.voided() == 0 && !send.again);
    owners[at] = usual && !namesOthers ? send.queue : send;
    keyNumbers[at] = send.number;
  }

  private void growRing(long number) {
    @Nullable Object[] before = owners;
    long[] numbersBefore = keyNumbers;
    owners = new Object[2 * before.length];
    keyNumbers = new long[2 * before.length];
    for (long each = settledTo + 1; each < number; each++) {
      int from = (int) each & (before.length - 1);
      owners[indexOf(each)] = before[from];
      keyNumbers[indexOf(each)] = numbersBefore[from];
    }
  }

  private int indexOf(long number) {
    return (int) number & (owners.length - 1);
  }

  /** The first number without an outcome, or the next one to be assigned. */
  long first() {
    return endedTo.get() + 1;
  }

  /** Ends the first number without an outcome; false if this is another one. */
  boolean endFirst(long number) {
    return number != 0 && endedTo.compareAndSet(number - 1, number);
  }

  /** Ends any number; nothing more is applied for it. */
  void end(long number) {
    owners[indexOf(number)] = ENDED;
    skipEndedNumbers();
  }

  private void skipEndedNumbers() {
    long next = endedTo.get() + 1;
    while (next <= last
        && owners[indexOf(next)] == ENDED
        && endedTo.compareAndSet(next - 1, next)) {
      next++;
    }
  }

  /** The last number that was assigned; 0 for none. */
  long last() {
    return last;
  }

  /** The last number will be assigned again. */
  void takeBack() {
    owners[indexOf(last--)] = null;
  }

  boolean hasEnded(long number) {
    return number <= endedTo.get();
  }

  /** The confirm of this number needs more than the usual steps. */
  void markSpecial(long number, LaneSend send) {
    owners[indexOf(number)] = send;
  }

  boolean isSettled(long number) {
    return number <= settledTo;
  }

  /** Whether confirms have arrived that are not applied. */
  boolean isBehind() {
    return settledTo < endedTo.get();
  }

  void applyConfirms(Settling to) {
    while (isBehind()) {
      int at = indexOf(++settledTo);
      Object owner = owners[at];
      owners[at] = null;
      if (owner instanceof KeySendQueue queue) {
        to.settleOrdinary(queue, keyNumbers[at]);
      } else if (owner instanceof LaneSend send) {
        to.settleSpecial(send);
      }
      skipEndedNumbers();
    }
  }
}
