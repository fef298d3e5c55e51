// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import io.bowline.consumer.engine.framework.CallLimits;

/**
 * Estimates how many more messages the handlers can start before a later fetch would arrive. The
 * duration of a call follows from Little's law. It does not depend on how much was fetched, so
 * quick handlers are never held to the rate of a slow connection. Pure; confined to the polling
 * thread.
 */
public final class ReadAheadEstimator {
  /** For how long the messages in hand should keep the handlers busy. */
  private static final double READ_AHEAD_SECONDS = 0.25;

  /** The time at work after which a sample has lost about two thirds of its weight. */
  private static final double DECAY_SECONDS = 5;

  /**
   * The estimate no longer holds if no call ends for this many usual calls, and as many seconds.
   */
  private static final double OUTDATED_AFTER = 3;

  /**
   * With more messages in hand for each active key, the backlog belongs to a few keys. Other lanes
   * may then be quiet, and must not wait for it. A backlog of many keys is in all lanes.
   */
  private static final int MAX_MESSAGES_PER_KEY = 4;

  private final CallLimits limits;
  private long sampledAtNanos;
  private long settledCount;
  private int runningCalls;

  /** The time spent in calls, and the messages that they have settled; recent ones weigh more. */
  private double weightedCallSeconds;

  private double weightedMessages;
  private double secondsPerMessage;
  private double secondsWithoutProgress;

  public ReadAheadEstimator(CallLimits limits, long nowNanos) {
    this.limits = limits;
    this.sampledAtNanos = nowNanos;
  }

  public void addSample(int running, long settledSoFar, long nowNanos) {
    long settled = settledSoFar - settledCount;
    double seconds = running > 0 || settled > 0 ? (nowNanos - sampledAtNanos) / 1e9 : 0;
    double weight = Math.exp(-seconds / Math.max(DECAY_SECONDS, secondsPerMessage));
    weightedCallSeconds = weight * weightedCallSeconds + seconds * Math.min(running, runningCalls);
    weightedMessages = weight * weightedMessages + settled;
    secondsWithoutProgress += seconds;
    if (settled > 0) {
      secondsPerMessage = weightedCallSeconds / weightedMessages;
      secondsWithoutProgress = 0;
    }
    sampledAtNanos = nowNanos;
    settledCount = settledSoFar;
    runningCalls = running;
  }

  /**
   * How many messages should be fetched now; {@link Integer#MAX_VALUE} for no limit.
   *
   * @param waitingKeys the keys that wait only for a handler or for the rate limit
   */
  public int wantedMessages(int waitingKeys, int unfinishedMessages) {
    if (secondsWithoutProgress > OUTDATED_AFTER * Math.max(1, secondsPerMessage)) {
      return Integer.MAX_VALUE;
    }
    int handlers = limits.maxRunningCalls();
    if (unfinishedMessages - handlers > MAX_MESSAGES_PER_KEY * (runningCalls + waitingKeys)) {
      return Integer.MAX_VALUE;
    }
    double perSecond =
        settledCount == 0 ? 0 : Math.min(limits.callsPerSecond(), handlers / secondsPerMessage);
    int idleHandlers = Math.max(0, handlers - runningCalls);
    return (int)
        Math.max(0, Math.floor(perSecond * READ_AHEAD_SECONDS) + idleHandlers - waitingKeys);
  }
}
