// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.move.engine.BrokerIdentity.Match;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The broker on which a group reads a topic, or to which an outbox sends it.
 *
 * @param lanes of the topic on that broker
 * @param other the target during a move, the source after one, and otherwise null
 * @param letterTopics where the group puts dead letters and shed messages
 * @param rollCall whether a consumer of the group has shown that it reads this record
 */
public record Placement(
    Owner owner,
    String topic,
    State state,
    BrokerIdentity broker,
    int lanes,
    @Nullable BrokerIdentity other,
    Set<String> letterTopics,
    RollCall rollCall) {

  /** A placement whose owner answers no roll call. */
  public Placement(
      Owner owner,
      String topic,
      State state,
      BrokerIdentity broker,
      int lanes,
      @Nullable BrokerIdentity other,
      Set<String> letterTopics) {
    this(owner, topic, state, broker, lanes, other, letterTopics, RollCall.UNSUPPORTED);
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
    /** Relays send nothing, and consumers finish what the broker has. */
    MOVING,
    /** The topic is used on several brokers on purpose. */
    ANYWHERE
  }

  /**
   * A copy of a store has the same records as its original. To distinguish them, a move writes a
   * request, which the consumers on the recorded broker answer.
   */
  public enum RollCall {
    /** The placement belongs to an outbox, or was written by version 1.0. */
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
        && (other == null || match.compareTo(candidate.match(other)) >= 0);
  }

  public Placement withState(State next, @Nullable BrokerIdentity otherSide) {
    return new Placement(owner, topic, next, broker, lanes, otherSide, letterTopics, rollCall);
  }

  public Placement movedTo(BrokerIdentity target, int lanesThere) {
    return new Placement(
        owner, topic, State.SETTLED, target, lanesThere, broker, letterTopics, rollCall);
  }

  Placement withLetterTopics(Set<String> topics) {
    return new Placement(owner, topic, state, broker, lanes, other, topics, rollCall);
  }

  public Placement withRollCall(RollCall next) {
    return new Placement(owner, topic, state, broker, lanes, other, letterTopics, next);
  }
}
