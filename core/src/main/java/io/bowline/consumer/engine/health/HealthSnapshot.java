// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.admission.CallAdmissionGate.BlockReason;
import io.bowline.engine.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The state of a consumer at one moment; times are nanoseconds of one clock.
 *
 * @param pollLoop its polling
 * @param bufferedMessages what is in memory
 * @param recentCalls the latest calls of its handler
 * @param gate whether calls may start
 * @param externalReasons what is wrong with the broker's connections and the stores, a sentence
 *     each
 * @param deliveryObstacles what keeps messages from arriving
 * @param recentLaneLosses how often lanes were lost within the last 10 min
 */
public record HealthSnapshot(
    PollLoopState pollLoop,
    InMemorySummary bufferedMessages,
    RecentCalls recentCalls,
    CallAdmissionGate.State gate,
    List<String> externalReasons,
    DeliveryObstacles deliveryObstacles,
    int recentLaneLosses) {

  /**
   * What keeps messages from arriving.
   *
   * @param blockedLanes the lanes that wait for a key
   * @param readFailure why the transport cannot read, and since when; null if it can
   * @param fencedLanes the newly added lanes that wait for their parent lanes, by their numbers
   */
  record DeliveryObstacles(
      List<BlockedLane> blockedLanes,
      @Nullable BlockReason readFailure,
      Map<Integer, ParentLaneWait> fencedLanes) {
    static final DeliveryObstacles UNOBSTRUCTED = new DeliveryObstacles(List.of(), null, Map.of());
  }

  /**
   * The parent lane that must be finished before a lane added by a topic's growth may start, and
   * since when the new lane has been waiting.
   */
  record ParentLaneWait(int parentLane, long sinceNanos) {}

  /**
   * A lane that takes no more messages because of one key.
   *
   * @param reachedLimit the limit of the transport that it has reached; null for its share of the
   *     memory
   * @param key null for a message without one
   * @param messages how many messages of the key are in memory
   * @param firstMessageId that of the first of them
   * @param failureClassName the class of what its handler threw; or empty
   * @param sinceNanos when the cause was first seen
   */
  record BlockedLane(
      int lane,
      @Nullable String reachedLimit,
      @Nullable String key,
      int messages,
      String firstMessageId,
      Cause cause,
      String failureClassName,
      long sinceNanos) {

    /** Why the messages of the key stay in memory. */
    enum Cause {
      FAILING,
      /** The first message of the key is deferred without using up attempts. */
      POSTPONED,
      /** One message of the key after another fails, and goes to the dead letters. */
      ALL_FAILING,
      DEAD_LETTER,
      LONG_CALL,
      /** The messages of the key are being moved into the retry store. */
      STORE,
      /** The messages of the key arrive faster than they are handled. */
      BUSY
    }
  }

  /** The state of the polling thread. */
  enum PollingPhase {
    WORKING,
    /** The subscription failed, and the consumer is joining the group again. */
    JOINING,
    CLOSING,
    CLOSED,
    /** The thread was terminated by an unexpected exception. */
    DIED
  }

  /**
   * The state of the poll loop.
   *
   * @param lastPollNanos when the last iteration was done
   * @param lastJoinAttemptNanos when the subscription or an attempt to join again last failed
   * @param lastSettledNanos when a message was last acknowledged
   * @param failureText the exception that ended the subscription or the thread; or empty
   */
  record PollLoopState(
      PollingPhase phase,
      long lastPollNanos,
      long lastJoinAttemptNanos,
      long lastSettledNanos,
      String failureText) {}

  /**
   * A summary of the messages that the consumer has in memory.
   *
   * @param messages how many messages
   * @param nonEmptySinceNanos since when there are any
   * @param longestRunning the message whose handler has been running for longest
   * @param longestFailing the message that has been failing, or was deferred, for longest
   * @param unconfirmedDeadLetters how many messages wait for the confirm of their dead letter
   * @param messagesAwaitingGapStore how many are done, and wait for the gap store before they are
   *     acknowledged
   * @param keysAwaitingRetryStore how many keys wait for an answer of the retry store
   */
  record InMemorySummary(
      int messages,
      long nonEmptySinceNanos,
      @Nullable BlockingMessage longestRunning,
      @Nullable BlockingMessage longestFailing,
      int unconfirmedDeadLetters,
      int messagesAwaitingGapStore,
      int keysAwaitingRetryStore) {
    static final InMemorySummary NOTHING = new InMemorySummary(0, 0, null, null, 0, 0, 0);
  }

  /**
   * A message that blocks others.
   *
   * @param messageDescription its id and place
   * @param sinceNanos since when its handler runs, or fails
   * @param failedCalls how many calls of its handler failed
   * @param laterMessageCount how many later messages of its lane have arrived since
   */
  record BlockingMessage(
      String messageDescription, long sinceNanos, int failedCalls, long laterMessageCount) {}

  /**
   * The latest calls of the handler.
   *
   * @param consecutiveFailures how many failed since the last success
   * @param lastFailureClass the class of the last failure
   * @param failedStore the store that threw it; null if the handler did
   * @param postponement why messages are postponed, and since when; null if they are not
   */
  record RecentCalls(
      int consecutiveFailures,
      String lastFailureClass,
      @Nullable String failedStore,
      @Nullable BlockReason postponement) {}

  /** A duration as text: {@code 6 min 10 s}. */
  static String formatDuration(long nanos) {
    return Durations.format(Duration.ofSeconds(Math.max(0, nanos) / 1_000_000_000));
  }
}
