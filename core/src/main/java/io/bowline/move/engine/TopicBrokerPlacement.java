// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.move.engine.BrokerIdentity.MatchLevel;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The broker on which a group reads a topic, or to which an outbox sends it.
 *
 * @param laneCount of the topic on that broker
 * @param otherBrokerOfMove the target during a move, the source after one, and otherwise null
 * @param deadLetterAndShedTopics where the group puts dead letters and shed messages
 * @param rollCall whether a consumer of the group has shown that it reads this record
 */
public record TopicBrokerPlacement(
    GroupOrOutbox owner,
    String topic,
    MoveState state,
    BrokerIdentity broker,
    int laneCount,
    @Nullable BrokerIdentity otherBrokerOfMove,
    Set<String> deadLetterAndShedTopics,
    RollCallState rollCall) {

  /**
   * Creates a record of which broker has a topic, for a group or outbox that {@code bowline move}
   * cannot ask to confirm that it reads this record.
   */
  public TopicBrokerPlacement(
      GroupOrOutbox owner,
      String topic,
      MoveState state,
      BrokerIdentity broker,
      int laneCount,
      @Nullable BrokerIdentity otherBrokerOfMove,
      Set<String> deadLetterAndShedTopics) {
    this(
        owner,
        topic,
        state,
        broker,
        laneCount,
        otherBrokerOfMove,
        deadLetterAndShedTopics,
        RollCallState.UNSUPPORTED);
  }

  /** A group of one topic, or an outbox with all its topics. */
  public record GroupOrOutbox(String name, Optional<String> topic) {
    public static GroupOrOutbox group(String name, String topic) {
      return new GroupOrOutbox(name, Optional.of(topic));
    }

    public static GroupOrOutbox outbox(String name) {
      return new GroupOrOutbox(name, Optional.empty());
    }

    public boolean isOutbox() {
      return topic.isEmpty();
    }

    @Override
    public String toString() {
      return topic.map(of -> "group " + name + " of " + of).orElse("outbox " + name);
    }
  }

  public enum MoveState {
    SETTLED,
    /**
     * The topic is being moved to another broker: relays send nothing, and consumers finish what
     * the old broker has.
     */
    MOVING,
    /** The topic is used on several brokers on purpose. */
    ANYWHERE
  }

  /**
   * A copy of a store has the same records as its original. To distinguish them, a move writes a
   * request, which the consumers on the recorded broker answer.
   */
  public enum RollCallState {
    /**
     * A move cannot ask consumers to confirm that they read this record, since it belongs to an
     * outbox or was written by version 1.0.
     */
    UNSUPPORTED,
    READY,
    ASKED,
    ANSWERED
  }

  /**
   * Whether the topic is on this broker. In doubt it is, unless the candidate better matches the
   * other side of a move.
   */
  public boolean isOn(BrokerIdentity candidate) {
    MatchLevel match = candidate.match(broker);
    return match != MatchLevel.DIFFERENT
        && (otherBrokerOfMove == null || match.compareTo(candidate.match(otherBrokerOfMove)) >= 0);
  }

  public TopicBrokerPlacement withState(MoveState next, @Nullable BrokerIdentity otherSide) {
    return new TopicBrokerPlacement(
        owner, topic, next, broker, laneCount, otherSide, deadLetterAndShedTopics, rollCall);
  }

  public TopicBrokerPlacement movedTo(BrokerIdentity target, int targetLaneCount) {
    return new TopicBrokerPlacement(
        owner,
        topic,
        MoveState.SETTLED,
        target,
        targetLaneCount,
        broker,
        deadLetterAndShedTopics,
        rollCall);
  }

  TopicBrokerPlacement withDeadLetterAndShedTopics(Set<String> topics) {
    return new TopicBrokerPlacement(
        owner, topic, state, broker, laneCount, otherBrokerOfMove, topics, rollCall);
  }

  public TopicBrokerPlacement withRollCall(RollCallState next) {
    return new TopicBrokerPlacement(
        owner, topic, state, broker, laneCount, otherBrokerOfMove, deadLetterAndShedTopics, next);
  }
}
