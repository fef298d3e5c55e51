// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import io.bowline.producer.Outcome;
import io.bowline.retry.Retry;
import io.bowline.transport.Verdict;
import java.util.random.RandomGenerator;

/**
 * Decides whether a message is retried, and with which outcome it is given up. Times are
 * nanoseconds of one steady clock. Pure. At most one attempt is in flight.
 */
public final class SendAttemptTracker {
  private final Retry retry;
  private final long lastAttemptWithinNanos;
  private long deadlineStartNanos;
  private int attempts;
  private boolean maybeStored;

  /** What to do after a failed attempt. */
  public sealed interface RetryDecision {
    /** Retry after this many nanoseconds. */
    record TryAgain(long delayNanos) implements RetryDecision {}

    /** No further attempt is made, and the send ends with this outcome. */
    record GiveUp(Outcome outcome, GiveUpReason reason) implements RetryDecision {}
  }

  /** Why a message was given up. */
  public enum GiveUpReason {
    /** The broker refused the message: a retry cannot help. */
    REFUSED("it was refused"),
    /**
     * The outbox relay has withdrawn the message. Or it has sent several messages of the key
     * together, and this one must not overtake an earlier one that was not confirmed.
     */
    CANCELLED("an earlier message of its key was not confirmed, or its relay gave up its lane"),
    /** The store of key sequences returned a number that was used before. */
    NUMBER_WENT_BACK("its sequence number is not above the last one"),
    /** The message's deadline passed in the queue of its key. */
    HELD_BACK("its deadline passed while earlier messages of its key were unresolved"),
    /** The message's deadline passed in the wait queue of its lane. */
    NO_TURN(
        "its deadline passed while it waited behind other sends: the broker confirms too slowly,"
            + " or not at all"),
    /** The message's deadline passed while its lane was paused. */
    PAUSED("its deadline passed while its lane was paused after repeated failures"),
    /**
     * The deadline passed during an attempt, which is given up although the broker may be making
     * progress.
     */
    UNANSWERED("the broker did not answer before the deadline"),
    /** The transport has not answered an attempt for so long that it counts as failed. */
    OVERDUE("the transport did not answer within half as long again as a confirm may take"),
    /** No further try fits before the deadline. */
    DEADLINE("no further try fits before its deadline, and the last one failed"),
    /** As many attempts as allowed were made. */
    ATTEMPTS("no more attempts are allowed, and the last one failed");

    public final String explanation;

    GiveUpReason(String explanation) {
      this.explanation = explanation;
    }
  }

  /**
   * Starts with no attempt made.
   *
   * @param lastAttemptWithinNanos no retry starts later than this after the message was accepted
   */
  public SendAttemptTracker(Retry retry, long lastAttemptWithinNanos) {
    this.retry = retry;
    this.lastAttemptWithinNanos = lastAttemptWithinNanos;
  }

  /** Measures the message's deadline from this time on. */
  public void startDeadlineAt(long nowNanos) {
    deadlineStartNanos = nowNanos;
  }

  /** Whether a retry may start now. */
  public boolean hasTimeForRetry(long nowNanos) {
    return nowNanos - deadlineStartNanos <= lastAttemptWithinNanos;
  }

  /** Counts an attempt that starts; returns its number. */
  public int beginAttempt() {
    attempts++;
    return attempts;
  }

  /** The attempt succeeded; a closing may have given the message up just before. */
  public void markStored() {
    maybeStored = true;
  }

  /** Decides what follows a failed attempt. */
  public RetryDecision decideAfterFailure(Verdict verdict, long nowNanos, RandomGenerator random) {
    maybeStored |= verdict == Verdict.UNKNOWN;
    if (verdict == Verdict.REFUSED) {
      return new RetryDecision.GiveUp(outcomeIfGivenUp(), GiveUpReason.REFUSED);
    }
    if (!retry.allowsAfter(attempts)) {
      return new RetryDecision.GiveUp(outcomeIfGivenUp(), GiveUpReason.ATTEMPTS);
    }
    long delay = retry.delayAfter(attempts, random).toNanos();
    if (!hasTimeForRetry(nowNanos + delay)) {
      return new RetryDecision.GiveUp(outcomeIfGivenUp(), GiveUpReason.DEADLINE);
    }
    return new RetryDecision.TryAgain(delay);
  }

  /**
   * The outcome if the message is given up now. After one UNKNOWN attempt it stays UNKNOWN, even if
   * a later one is refused.
   */
  public Outcome outcomeIfGivenUp() {
    return maybeStored ? Outcome.UNKNOWN : Outcome.REJECTED;
  }

  /** The outcome if the message is given up while an attempt may be in flight. */
  public Outcome outcomeIfAbandoned(boolean attemptInFlight) {
    return attemptInFlight ? Outcome.UNKNOWN : outcomeIfGivenUp();
  }

  public int count() {
    return attempts;
  }

  /** The time from which the message's deadline is measured. */
  public long deadlineStartNanos() {
    return deadlineStartNanos;
  }
}
