// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.Bowline;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.GroupStarting;
import io.bowline.transport.LetterQueues;
import io.bowline.transport.Provisioning;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;

/** The connection to the old or the new broker of {@code bowline move}. */
record BrokerMoveEndpoint(Bowline bowline, Transport transport, BrokerIdentity identity) {
  /**
   * The source name of the messages that {@code bowline move} sends, and the prefix of the groups
   * that it creates.
   */
  static final String MOVE_PRODUCER_SOURCE = "bowline.move";

  static BrokerMoveEndpoint of(Bowline bowline) {
    Connected connected = Connected.of(bowline);
    BrokerIdentity identity =
        BrokerIdentity.fetchFrom(connected)
            .orElseThrow(() ->
                new WrongUsage(
                    "The transport for %s does not identify its cluster, so services would not notice a move"
                        .formatted(connected.system())));
    return new BrokerMoveEndpoint(bowline, connected.transport(), identity);
  }

  BrokerAdmin admin() {
    return transport.admin();
  }

  /**
   * Whether all groups read one shared log, as on Kafka, instead of queues of their own, as on
   * RabbitMQ.
   */
  boolean hasSharedLog() {
    return transport.capability(LetterQueues.class).isEmpty();
  }

  /** Gives a new group its position: at a time, or else after the newest message. */
  void setInitialGroupPosition(String topic, String group, Optional<Instant> time) {
    transport
        .capability(GroupStarting.class)
        .orElseThrow(() ->
            new IllegalStateException(
                "A move needs to choose where a group starts, which " + this + " cannot"))
        .start(new SubscriptionSpec(topic, group, 1), time);
  }

  /**
   * Counts what a group would read if it has no position yet; 0 if it has one, or that is unknown.
   */
  long countMessagesOfNewGroup(String topic, String group) {
    try {
      return admin().groups(topic).contains(group) ? 0 : admin().backlog(topic, group).messages();
    } catch (TransportException failure) {
      if (failure.verdict() != Verdict.REFUSED) {
        throw failure;
      }
      return 0;
    }
  }

  /** Returns the number of lanes of a topic; empty if the topic does not exist. */
  OptionalInt laneCount(String topic) {
    Provisioning found = admin().plan(TopicSpec.of(topic));
    return found.parts().getFirst().state() == Provisioning.Part.State.MISSING
        ? OptionalInt.empty()
        : OptionalInt.of(found.lanes());
  }

  @Override
  public String toString() {
    return identity.toString();
  }
}
