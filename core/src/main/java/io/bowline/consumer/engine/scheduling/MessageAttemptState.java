// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import io.bowline.consumer.Postponed;
import io.bowline.engine.store.SerializationFailure;
import org.jspecify.annotations.Nullable;

/**
 * How the attempts to handle one message have gone. A failed call uses an attempt unless it was
 * deferred, was not the message's fault, or was shared with the message that is to blame. Only the
 * thread that runs the message's queue changes it.
 */
public final class MessageAttemptState {
  /** Earlier deliveries that never reached the handler, and so are no attempts. */
  private int deliveriesWithoutCall;

  private int failedCalls;

  /** Failed calls together with other messages: they do not count for the limit. */
  private int uncountedBatchFailures;

  /** How many attempts the attempt store has counted, in all processes; 0 without a store. */
  private int attemptsCountedByStore;

  private int consecutiveDeferrals;
  private int batchSizeLimit;
  private int failedDeadLetterSends;
  private boolean blocksKey;
  private boolean failedSerialization;
  private @Nullable Class<?> lastFailureClass;
  private @Nullable Throwable failureInBatch;

  /** Sets how many earlier deliveries of the message never reached the handler. */
  public void setDeliveriesWithoutCall(int deliveries) {
    deliveriesWithoutCall = deliveries;
  }

  /** Continues with the counts that a retry store has kept. */
  public void restore(int failedCalls, int deferrals) {
    this.failedCalls = failedCalls;
    this.consecutiveDeferrals = deferrals;
  }

  /**
   * A call that began with this message has failed.
   *
   * @param countsAsAttempt false if that was not the message's fault, as in an outage
   */
  public void recordFailure(Throwable failure, boolean countsAsAttempt) {
    lastFailureClass = failure.getClass();
    failedSerialization =
        failure instanceof Postponed && failure.getCause() instanceof SerializationFailure;
    recordFailedCall(countsAsAttempt);
  }

  /**
   * Records that a call with this message has failed, without remembering the exception. Later
   * messages of its key then wait.
   */
  public void recordFailedCall(boolean countsAsAttempt) {
    blocksKey = true;
    failedCalls += countsAsAttempt ? 1 : 0;
  }

  /** A store or the handler has deferred the message, which uses no attempt. */
  public void recordDeferral(Throwable reason) {
    recordFailure(reason, false);
    consecutiveDeferrals++;
  }

  /** What the message was deferred for has happened, so the next back-off is the shortest again. */
  public void resetDeferralCount() {
    consecutiveDeferrals = 0;
  }

  /**
   * The message waits without a call of its own, and the later messages of its key wait with it.
   */
  public void blockKey() {
    blocksKey = true;
  }

  /** The message no longer waits, so it no longer holds up its key. */
  public void unblockKey() {
    blocksKey = false;
  }

  /** Limits the size of the next batch that this message is in. */
  public void limitBatchSizeTo(int messages) {
    batchSizeLimit = messages;
  }

  /** From now on the message is handled alone, with all its attempts. */
  public void excludeFromBatches() {
    batchSizeLimit = 1;
    uncountedBatchFailures = failedCalls;
    attemptsCountedByStore = 0;
    blocksKey = false;
  }

  /**
   * A batch handler has named this message as the one that failed, so it continues alone.
   *
   * @param failure the result of its next call, which then runs no handler; null to call it again
   */
  void recordFailureInBatch(@Nullable Throwable failure) {
    excludeFromBatches();
    failureInBatch = failure;
  }

  /** Returns and clears the failure that {@link #recordFailureInBatch} has kept. */
  public @Nullable Throwable takeFailureInBatch() {
    Throwable failure = failureInBatch;
    failureInBatch = null;
    return failure;
  }

  /** Sets how many attempts the attempt store has counted. */
  public void setAttemptsCountedByStore(int attempts) {
    attemptsCountedByStore = attempts;
  }

  /** The attempt store takes back the attempt that it has counted last. */
  public void decrementAttemptsCountedByStore() {
    attemptsCountedByStore = Math.max(0, attemptsCountedByStore - 1);
  }

  /**
   * Counts a dead letter of the message that was not confirmed, and returns how often that has
   * happened.
   */
  public int countFailedDeadLetter() {
    return ++failedDeadLetterSends;
  }

  /** Whether the dead letter of the message has to be sent again. */
  public boolean awaitsDeadLetterResend() {
    return failedDeadLetterSends > 0;
  }

  public int deliveriesWithoutCall() {
    return deliveriesWithoutCall;
  }

  /** Calls of the handler that failed, alone or with other messages. */
  public int failedCalls() {
    return failedCalls;
  }

  /** How often the message was deferred in a row, by a store or by its handler. */
  public int consecutiveDeferrals() {
    return consecutiveDeferrals;
  }

  /**
   * The largest batch that the message may be in, after a batch with it has failed; 0 for no limit.
   */
  public int batchSizeLimit() {
    return batchSizeLimit;
  }

  /**
   * Whether this message waits after a failure, so that the later messages of its key cannot run.
   */
  public boolean blocksKey() {
    return blocksKey;
  }

  /** The class of what the last failed call threw; null if none has failed. */
  public @Nullable Class<?> lastFailureClass() {
    return lastFailureClass;
  }

  /** Whether the last failed call was postponed after a {@link SerializationFailure}. */
  public boolean hasFailedSerialization() {
    return failedSerialization;
  }

  /** Whether the message has neither failed nor been deferred, as far as this consumer knows. */
  public boolean hasNoFailureOrDeferral() {
    return lastFailureClass == null && failedCalls == 0 && consecutiveDeferrals == 0;
  }

  /** How many failed handler calls count against the message's limit of attempts. */
  public int usedAttempts() {
    return Math.max(failedCalls - uncountedBatchFailures, attemptsCountedByStore);
  }

  /** What {@link #usedAttempts} will be if the call that has just ended counts as a failure. */
  public int usedAttemptsWithLastCall() {
    return Math.max(failedCalls + 1 - uncountedBatchFailures, attemptsCountedByStore);
  }

  /**
   * The number of the message's next attempt, from 1, given the deliveries that the broker has
   * counted.
   */
  int nextAttemptNumber(int deliveries) {
    return Math.max(deliveriesThatReachedHandler(deliveries) + failedCalls, attemptsCountedByStore);
  }

  /** The number of the attempt that failed last. */
  int lastAttemptNumber(int deliveries) {
    return Math.max(
        deliveriesThatReachedHandler(deliveries) + failedCalls - 1, attemptsCountedByStore);
  }

  private int deliveriesThatReachedHandler(int deliveries) {
    return Math.max(1, deliveries - deliveriesWithoutCall);
  }
}
