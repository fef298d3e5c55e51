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
 */
public record Placement(
    Owner owner,
    String topic,
    State state,
    BrokerIdentity broker,
    int lanes,
    @Nullable BrokerIdentity other,
    Set<String> letterTopics) {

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

  /** In doubt it is, unless the candidate is more like the other side of a move. */
  public boolean isOn(BrokerIdentity candidate) {
    Match match = candidate.match(broker);
    return match != Match.DIFFERENT
        && (other == null || match.compareTo(candidate.match(other)) >= 0);
  }

  public Placement with(State next, @Nullable BrokerIdentity otherSide) {
    return new Placement(owner, topic, next, broker, lanes, otherSide, letterTopics);
  }

  public Placement movedTo(BrokerIdentity target, int lanesThere) {
    return new Placement(owner, topic, State.SETTLED, target, lanesThere, broker, letterTopics);
  }

  Placement withLetterTopics(Set<String> topics) {
    return new Placement(owner, topic, state, broker, lanes, other, topics);
  }
}
