// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.audit.Finding.Status;
import io.bowline.engine.Plural;
import io.bowline.transport.TopicSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Looks for messages on a broker that no consumer will read. Changes nothing. */
final class StrandedMessageCheck {
  private static final String CHECK_NAME = "left-behind";

  private StrandedMessageCheck() {}

  /**
   * An upper bound of the messages that still wait for a group. On a broker with queues, it
   * includes watermarks.
   */
  private record StrandedBacklog(String topic, String group, long messages) {
    String describeLocation(BrokerMoveEndpoint broker) {
      return "group %s of %s on %s".formatted(group, topic, broker);
    }

    Check toCheck(BrokerMoveEndpoint broker) {
      return Check.critical(CHECK_NAME, describeLocation(broker));
    }

    String describeCount() {
      return "up to " + Plural.of(messages, "message");
    }
  }

  private static List<StrandedBacklog> findStrandedBacklogs(
      BrokerMoveEndpoint broker, List<TopicSpec> topics) {
    List<StrandedBacklog> found = new ArrayList<>();
    for (TopicSpec topic : topics) {
      TopicDrainCheck proof = new TopicDrainCheck(broker, topic);
      for (String group : topic.groups()) {
        long messages = proof.countWaitingMessages(group);
        if (messages > 0) {
          found.add(new StrandedBacklog(topic.topic(), group, messages));
        }
      }
    }
    return found;
  }

  /**
   * Reports the groups that have messages but no known consumer, for which a move would wait
   * without end.
   */
  static List<Finding> checkBeforeMove(BrokerMoveEndpoint oldBroker, MovePlan plan) {
    return findStrandedBacklogs(oldBroker, plan.topics()).stream()
        .flatMap(left -> checkForConsumer(oldBroker, left).stream())
        .toList();
  }

  private static Optional<Finding> checkForConsumer(
      BrokerMoveEndpoint oldBroker, StrandedBacklog left) {
    Fact<Boolean> members = oldBroker.admin().hasMembers(left.topic, left.group);
    if (members.value().orElse(false)) {
      return Optional.empty();
    }
    boolean known = members.value().isPresent();
    return Optional.of(
        new Finding(
            Check.warning("consumers", left.describeLocation(oldBroker)),
            known ? Status.FAIL : Status.UNVERIFIABLE,
            left.describeCount() + ", and " + (known ? "no consumer" : members.why()),
            "The move cannot end before the group has finished them.",
            "Resume the group if it is paused, run a consumer with the old address, or give the"
                + " group up with --skip-group"));
  }

  /** Reports the messages that have arrived on the old broker since the move was finished. */
  static List<Finding> checkAfterMove(BrokerMoveEndpoint oldBroker, MovePlan plan) {
    return findStrandedBacklogs(oldBroker, plan.topics()).stream()
        .map(left ->
            oldBroker.hasSharedLog()
                ? left.toCheck(oldBroker)
                    .fail(
                        left.describeCount(),
                        "They have arrived since the move.",
                        "Find their sender with bowline tail. To have them processed, move"
                            + " back, and then move again")
                : new Finding(
                    left.toCheck(oldBroker),
                    Status.UNVERIFIABLE,
                    left.describeCount() + ", which may be watermarks",
                    "A dry run does not read queues.",
                    "Repeat the command without --dry-run"))
        .toList();
  }

  /**
   * Reports the messages on the new broker from senders that got its address before the move was
   * cancelled.
   */
  static List<Finding> checkAfterCancel(BrokerMoveEndpoint newBroker, List<TopicSpec> topics) {
    return findStrandedBacklogs(newBroker, topics).stream()
        .map(left ->
            left.toCheck(newBroker)
                .fail(
                    left.describeCount(),
                    "They were sent to the new broker, where no consumer reads them.",
                    "Give their senders the old address again, and keep the new broker's"
                        + " topics: the messages are processed once you have repeated and"
                        + " finished the move"))
        .toList();
  }

  /**
   * The finding that the new broker could not be asked for leftover messages after a cancelled
   * move.
   */
  static Finding uncheckedNewBrokerFinding(String reason) {
    return new Finding(
        Check.critical(CHECK_NAME, "the new broker"),
        Status.UNVERIFIABLE,
        reason,
        "It may hold messages of senders that have its address already.",
        "Repeat the command when it answers");
  }
}
