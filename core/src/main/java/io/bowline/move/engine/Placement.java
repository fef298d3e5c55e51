// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.move.engine.BrokerIdentity.Match;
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
public record Placement(
    Owner owner,
    String topic,
    State state,
    BrokerIdentity broker,
    int laneCount,
    @Nullable BrokerIdentity otherBrokerOfMove,
    Set<String> deadLetterAndShedTopics,
    RollCall rollCall) {

  /**
   * Creates a record of which broker has a topic, for a group or outbox that {@code bowline move}
   * cannot ask to confirm that it reads this record.
   */
  public Placement(
      Owner owner,
      String topic,
      State state,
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
        RollCall.UNSUPPORTED);
  }

  /** A group of one topic, or an outbox with all its topics. */
  public record Owner(String name, Optional<String> topic) {
    public static Owner group(String name, String topic) {
      return new Owner(name, Optional.of(topic));
    }

    public static Owner outbox(String name) {
      return new Owner(name, Optional.empty());
    }

    public boolean isOutbox() {
      return topic.isEmpty();
    }

    @Override
    public String toString() {
      return topic.map(of -> "group " + name + " of " + of).orElse("outbox " + name);
    }
  }

  public enum State {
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
  public enum RollCall {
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
    Match match = candidate.match(broker);
    return match != Match.DIFFERENT
        && (otherBrokerOfMove == null || match.compareTo(candidate.match(otherBrokerOfMove)) >= 0);
  }

  public Placement withState(State next, @Nullable BrokerIdentity otherSide) {
    return new Placement(
        owner, topic, next, broker, laneCount, otherSide, deadLetterAndShedTopics, rollCall);
  }

  public Placement movedTo(BrokerIdentity target, int targetLaneCount) {
    return new Placement(
        owner,
        topic,
        State.SETTLED,
        target,
        targetLaneCount,
        broker,
        deadLetterAndShedTopics,
        rollCall);
  }

  Placement withDeadLetterAndShedTopics(Set<String> topics) {
    return new Placement(
        owner, topic, state, broker, laneCount, otherBrokerOfMove, topics, rollCall);
  }

  public Placement withRollCall(RollCall next) {
    return new Placement(
        owner, topic, state, broker, laneCount, otherBrokerOfMove, deadLetterAndShedTopics, next);
  }
}
