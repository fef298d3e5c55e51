// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.Stamp.KeyNumber;
import io.bowline.producer.Outcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * The messages of one key that are in flight or waiting, and the numbers of the key. At most as
 * many are in flight as its order allows. Failed ones wait to be resent, and meanwhile nothing new
 * is sent. Guarded by the lock of its lane, except {@link #stopForFailure}. There may be 100,000 of
 * these, so it is small: collections exist only while they are needed.
 */
final class KeySendQueue {
  /** The most ranges of voided numbers that are kept; beyond that the oldest are dropped. */
  static final int MAX_VOIDED_RANGES = 64;

  private static final AtomicIntegerFieldUpdater<KeySendQueue> UNHANDLED_FAILURES =
      AtomicIntegerFieldUpdater.newUpdater(KeySendQueue.class, "unhandledFailures");

  private final KeySendSettings options;

  /**
   * The messages that wait for their first attempt, linked by {@link LaneSend#nextInQueue}; bounded
   * by the window.
   */
  private @Nullable LaneSend firstWaiting;

  private @Nullable LaneSend lastWaiting;

  /** The messages that failed and wait for a retry. */
  private @Nullable Deque<LaneSend> failedSends;

  private @Nullable Deque<VoidedRange> voidedRanges;
  private int inFlightCount;
  private volatile int unhandledFailures;
  private long backoffNanos;
  private boolean resendPlanned;

  /** Whether the back-off of the failed messages is over, and they are in order. */
  private boolean resending;

  private long lastNumber;
  private long highestConfirmed;

  /**
   * Until this number or a later one is confirmed, messages are marked as the first of their key,
   * so that consumers expect no earlier ones.
   */
  private long flagAsFirstUntilConfirmOf = 1;

  /** Whether the key was used since {@link KeySendQueueCache} last checked. */
  boolean recentlyUsed;

  /** Whether the lane counts this queue as waiting for results. */
  boolean isCountedAsWaiting;

  /** Whether this key has an entry in the {@link LaneSendWaitQueue} of its lane. */
  boolean inWaitQueue;

  /** Whether a message failed until its deadline, and none was confirmed since. */
  boolean failedUntilDeadline;

  /** Whether the lane of the key cannot be computed from its text. */
  boolean hasBinaryKey;

  /** How many messages in a row have waited for the outcome of the one before. */
  int consecutiveWaitingSends;

  private record VoidedRange(long from, long to) {}

  /** A queue whose numbers continue after {@code lastNumber}. */
  KeySendQueue(long lastNumber, KeySendSettings options) {
    this.lastNumber = lastNumber;
    this.options = options;
  }

  /**
   * Copies the key numbers of this idle queue into a new queue for another lane. The queue itself
   * is not moved, since timers of its old lane may still refer to it.
   */
  KeySendQueue copy() {
    KeySendQueue copy = new KeySendQueue(lastNumber, options);
    copy.highestConfirmed = highestConfirmed;
    copy.flagAsFirstUntilConfirmOf = flagAsFirstUntilConfirmOf;
    copy.voidedRanges = voidedRanges == null ? null : new ArrayDeque<>(voidedRanges);
    copy.recentlyUsed = recentlyUsed;
    return copy;
  }

  /**
   * Whether the message's stored key number is not above the previous one, as after a restore of
   * the store.
   */
  boolean isNumberTooLow(LaneSend send) {
    LaneSend ahead = lastWaiting;
    long before = ahead == null || ahead.isResend ? lastNumber : ahead.keySequence;
    return options.storeAssignsNumbers() && !send.isResend && send.keySequence <= before;
  }

  /** Adds a message: true if it may start, and then counts as in flight; false if it waits. */
  boolean startOrEnqueue(LaneSend send) {
    if (canStartNewSend() && hasNothingWaiting()) {
      consecutiveWaitingSends = 0;
      inFlightCount++;
      return true;
    }
    add(send);
    return false;
  }

  /** Adds a message that waits. */
  void add(LaneSend send) {
    if (lastWaiting == null) {
      firstWaiting = send;
    } else {
      lastWaiting.nextInQueue = send;
    }
    lastWaiting = send;
  }

  /**
   * The message that may be handed over now, failed ones first; null if there is none. Until a
   * first message is confirmed, only one is in flight, since consumers take it as the beginning of
   * the key.
   */
  @Nullable LaneSend peekSendable() {
    if (failedSends != null) {
      return resending && unhandledFailures == 0 ? failedSends.peek() : null;
    }
    return canStartNewSend() ? firstWaiting : null;
  }

  /** Removes what {@link #peekSendable} returns, which then counts as in flight. */
  @Nullable LaneSend takeNext() {
    LaneSend next = peekSendable();
    if (next == null) {
      return null;
    }
    if (failedSends != null) {
      removeFailed(next);
    } else {
      firstWaiting = next.nextInQueue;
      next.nextInQueue = null;
      if (firstWaiting == null) {
        lastWaiting = null;
      }
    }
    inFlightCount++;
    return next;
  }

  private boolean canStartNewSend() {
    return unhandledFailures == 0
        && failedSends == null
        && (inFlightCount == 0 || (inFlightCount < options.maxInFlight() && highestConfirmed > 0));
  }

  /**
   * Assigns the next number to a message that starts, or keeps the one that a store assigned to it.
   */
  void assignNumber(LaneSend send) {
    KeyNumber number = send.isResend ? reuseNumberForResend(send.keySequence) : numberNewSend(send);
    send.keyNumber = number;
    send.keySequence = number.sequence();
  }

  private KeyNumber numberNewSend(LaneSend send) {
    return options.storeAssignsNumbers()
        ? continueWithStoredNumber(send.keySequence)
        : nextNumber();
  }

  /**
   * Keeps the number of a message that was sent before. The next ones continue without it, and are
   * marked as first ones of the key, since this message may be the first that consumers see.
   */
  private KeyNumber reuseNumberForResend(long number) {
    flagAsFirstUntilConfirmOf = Math.max(flagAsFirstUntilConfirmOf, lastNumber + 1);
    return new KeyNumber(number, 0, true);
  }

  /** Gives up a message that counted as in flight but was never sent. */
  void discardUnsent(LaneSend send) {
    decrementInFlight();
    if (options.storeAssignsNumbers() && !send.isResend && send.pipelinePosition == null) {
      continueWithStoredNumber(send.keySequence);
      voidNumber(send.keySequence);
    }
  }

  /**
   * Continues with a number from a store. Numbers in between may belong to other producers of this
   * source, or to none: consumers must not expect them, and none of them is voided.
   */
  KeyNumber continueWithStoredNumber(long storedNumber) {
    if (storedNumber != lastNumber + 1) {
      flagAsFirstUntilConfirmOf = storedNumber;
      voidedRanges = null;
    }
    lastNumber = storedNumber - 1;
    return nextNumber();
  }

  KeyNumber nextNumber() {
    lastNumber++;
    boolean first = highestConfirmed < flagAsFirstUntilConfirmOf;
    VoidedRange oldest = voidedRanges == null ? null : voidedRanges.peek();
    return oldest == null
        ? new KeyNumber(lastNumber, 0, first)
        : new KeyNumber(lastNumber, oldest.to - oldest.from + 1, oldest.to, first);
  }

  /**
   * Stops new sends after a failure was reported and until it is handled: the transport might write
   * them to its next connection, ahead of the failed message. Needs no lock.
   */
  void stopForFailure() {
    UNHANDLED_FAILURES.incrementAndGet(this);
  }

  void resumeAfterFailure() {
    UNHANDLED_FAILURES.decrementAndGet(this);
  }

  boolean isPipelined() {
    return options.maxInFlight() > 1;
  }

  /** Records that one message in flight has its result. */
  void decrementInFlight() {
    inFlightCount--;
  }

  /** Adds a failed message, which is to be resent after this many nanoseconds. */
  void addFailed(LaneSend send, long retryDelayNanos) {
    if (failedSends == null) {
      failedSends = new ArrayDeque<>(2);
    }
    failedSends.add(send);
    resending = false;
    backoffNanos = Math.max(backoffNanos, retryDelayNanos);
  }

  /** A failed message no longer waits for its retry. */
  void removeFailed(LaneSend send) {
    if (failedSends != null && failedSends.remove(send) && failedSends.isEmpty()) {
      failedSends = null;
    }
  }

  /**
   * The delay until the failed messages are resent; -1 if others are still in flight, or it is
   * planned already.
   */
  long planResendAndGetDelayNanos() {
    if (failedSends == null || inFlightCount > 0 || resendPlanned || resending) {
      return -1;
    }
    resendPlanned = true;
    return backoffNanos;
  }

  /**
   * Ends the back-off: {@link #takeNext} returns the failed messages in order, until another fails.
   */
  void endBackOff() {
    resendPlanned = false;
    if (failedSends != null && inFlightCount == 0) {
      List<LaneSend> again = new ArrayList<>(failedSends);
      again.sort(Comparator.comparingLong(send -> send.keySequence));
      failedSends = new ArrayDeque<>(again);
      backoffNanos = 0;
      resending = true;
    }
  }

  /**
   * Records a confirmed number; whether a later one was confirmed before, so that the order is
   * broken.
   */
  boolean recordConfirm(KeyNumber number) {
    if (voidedRanges != null && number.voided() > 0) {
      removeAnnouncedVoids(voidedRanges, number);
    }
    return recordConfirm(number.sequence());
  }

  /** Records a confirmed number that names no voided ones; whether it was overtaken. */
  boolean recordConfirm(long number) {
    failedUntilDeadline = false;
    boolean overtaken = number < highestConfirmed;
    highestConfirmed = Math.max(highestConfirmed, number);
    return overtaken;
  }

  /** Forgets the voided numbers that a confirmed message has named. */
  private void removeAnnouncedVoids(Deque<VoidedRange> ranges, KeyNumber number) {
    VoidedRange oldest = ranges.peek();
    if (oldest != null && oldest.from == number.firstVoided()) {
      ranges.poll();
      if (oldest.to > number.lastVoided()) {
        ranges.push(new VoidedRange(number.lastVoided() + 1, oldest.to));
      }
    }
    if (ranges.isEmpty()) {
      voidedRanges = null;
    }
  }

  /**
   * Gives up a message. Its number is used again only if no consumer can have seen it and no store
   * assigned it.
   */
  void releaseNumber(LaneSend send, Outcome outcome) {
    if (send.isResend) {
      return; // its number was sent before and may have arrived
    }
    if (options.storeAssignsNumbers() && send.pipelinePosition != null) {
      lastNumber = Math.min(lastNumber, send.keySequence - 1); // the relay resends from this number
    } else if (outcome == Outcome.REJECTED && !options.storeAssignsNumbers()) {
      takeBackNumber(send.keySequence);
    } else {
      voidNumber(send.keySequence);
    }
  }

  /**
   * Takes back a number that never reached the broker: the next message gets it, if it is the last
   * one.
   */
  void takeBackNumber(long number) {
    if (number == lastNumber) {
      lastNumber--;
    } else {
      voidNumber(number);
    }
  }

  /** Declares a number void, in a later message. */
  void voidNumber(long number) {
    if (voidedRanges == null) {
      voidedRanges = new ArrayDeque<>(2);
    }
    VoidedRange before = voidedRanges.peekLast();
    if (before != null && before.to == number - 1) {
      voidedRanges.pollLast();
      voidedRanges.add(new VoidedRange(before.from, number));
    } else {
      voidedRanges.add(new VoidedRange(number, number));
    }
    if (voidedRanges.size() > MAX_VOIDED_RANGES) {
      voidedRanges.poll();
    }
  }

  boolean isIdle() {
    return inFlightCount == 0 && !inWaitQueue && hasNothingWaiting();
  }

  /** Whether nothing else of the key waits, so that a result starts nothing. */
  boolean hasNothingWaiting() {
    return firstWaiting == null && failedSends == null && unhandledFailures == 0;
  }

  long lastLocallyAssignedNumber() {
    return options.storeAssignsNumbers() ? 0 : lastNumber;
  }
}
