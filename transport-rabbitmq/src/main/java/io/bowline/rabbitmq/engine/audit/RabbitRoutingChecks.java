// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.rabbitmq.engine.audit.ExchangeRouter.Reach;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup.TopicLayout;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/** Findings about the way of a topic's messages into its queues, and from there to dead letters. */
final class RabbitRoutingChecks {
  private static final String BIND_BY_ENSURE_ADVICE =
      "run ensure with the group, which binds its queues";

  private final String topic;
  private final TopicLayout layout;
  private final ExchangeRouter router;

  RabbitRoutingChecks(String topic, TopicLayout layout, ExchangeRouter router) {
    this.topic = topic;
    this.layout = layout;
    this.router = router;
  }

  /** Checks all groups that have queues. One that is cut off may be retired, so this only warns. */
  Finding checkGroups(Fact<List<RabbitQueueInfo>> queues) {
    Check check = Check.warning("groups", "topic " + topic);
    Fact<List<String>> candidates =
        layout.createdByBowline() ? router.queueNames() : Fact.of(List.of());
    return queues.judge(
        check, bound -> candidates.judge(check, all -> judgeGroups(check, bound.size(), all)));
  }

  private Finding judgeGroups(Check check, int boundQueues, List<String> allQueues) {
    List<String> unbound =
        allQueues.stream()
            .filter(queue -> queue.startsWith(topic + "."))
            .filter(this::isLaneQueue)
            .map(queue -> RabbitNames.groupOf(topic, queue))
            .distinct()
            .sorted()
            .flatMap(group -> laneQueuesWith(Reach.NONE, group).stream())
            .toList();
    if (!unbound.isEmpty()) {
      return check.fail(
          "missing or not bound: " + RabbitQueueChecks.abbreviate(unbound),
          "Messages are confirmed although that group does not get them.",
          BIND_BY_ENSURE_ADVICE + "; or delete its queues if it is retired");
    }
    String read = boundQueues + " queues for " + layout.lanes() + " lanes";
    return boundQueues >= layout.lanes()
        ? check.pass(read, "The topic has queues to store its messages in.")
        : check.fail(
            read,
            "Messages without a queue are stored for no group.",
            "create the groups before sending: TopicSpec.groups and ensure");
  }

  /**
   * Checks that the topic routes to the queues of one group.
   *
   * @param namedQueue the existing queue that the group reads instead of queues of its own
   */
  Optional<Finding> findRoutingProblem(Check check, String group, Optional<String> namedQueue) {
    List<String> unbound = queuesWith(Reach.NONE, group, namedQueue);
    if (!unbound.isEmpty()) {
      return Optional.of(
          check.fail(
              "not bound: " + RabbitQueueChecks.abbreviate(unbound),
              "Messages that another group's queue takes are confirmed, and lost to this group.",
              layout.createdByBowline()
                  ? BIND_BY_ENSURE_ADVICE
                  : "bind the queue to exchange " + topic));
    }
    List<String> unread = queuesWith(Reach.UNREAD, group, namedQueue);
    if (unread.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        Check.warning(check.name(), check.where())
            .unverifiable(
                "no way from the topic to "
                    + RabbitQueueChecks.abbreviate(unread)
                    + " could be read",
                "see that a binding (rabbitmqctl list_bindings), a shovel or a direct sender feeds"
                    + " it"));
  }

  private List<String> queuesWith(Reach reach, String group, Optional<String> namedQueue) {
    return namedQueue
        .map(queue -> reachOfNamedQueue(queue) == reach ? List.of(queue) : List.<String>of())
        .orElseGet(() -> laneQueuesWith(reach, group));
  }

  /**
   * A named queue may be meant to get only some of the messages, so any binding will do. Without
   * one, a shovel or the default exchange may feed it, which bindings do not show.
   */
  private Reach reachOfNamedQueue(String queue) {
    if (layout.queue() != null) {
      return queue.equals(layout.queue()) ? Reach.ALL : Reach.UNREAD;
    }
    return router.reach(topic, Optional.empty(), queue::equals).or(Reach.UNREAD);
  }

  private List<String> laneQueuesWith(Reach reach, String group) {
    return IntStream.range(0, layout.lanes())
        .filter(lane ->
            router.reach(topic, keyOf(lane), RabbitNames.queue(topic, group, lane)::equals)
                == reach)
        .mapToObj(lane -> RabbitNames.queue(topic, group, lane))
        .toList();
  }

  /** The routing key of a lane's messages. On a foreign exchange it is each message's tag. */
  private Optional<String> keyOf(int lane) {
    return layout.createdByBowline() ? Optional.of(RabbitNames.routingKey(lane)) : Optional.empty();
  }

  /**
   * How many of the messages that a queue dead-letters arrive in another queue. The broker drops
   * those that come back to the same one, and a copy for another group of the topic is no
   * substitute.
   */
  Reach deadLetterReach(RabbitQueueInfo queue) {
    Optional<String> key = deadLetterKeyOf(queue);
    return queue
        .effectiveSetting("dead-letter-exchange")
        .map(Object::toString)
        .map(exchange ->
            router.reach(
                exchange,
                key,
                one -> !one.equals(queue.name()) && !(exchange.equals(topic) && isLaneQueue(one))))
        .orElse(Reach.NONE);
  }

  /** The queues in which the messages that a queue dead-letters may arrive. */
  Set<String> deadLetterQueuesOf(RabbitQueueInfo queue) {
    return queue
        .effectiveSetting("dead-letter-exchange")
        .map(exchange -> router.reachedQueues(exchange.toString(), deadLetterKeyOf(queue)))
        .orElse(Set.of());
  }

  private Optional<String> deadLetterKeyOf(RabbitQueueInfo queue) {
    return queue
        .effectiveSetting("dead-letter-routing-key")
        .map(Object::toString)
        .or(() -> keyOfMessagesIn(queue.name()));
  }

  private boolean isLaneQueue(String queue) {
    return layout.createdByBowline() && !RabbitNames.groupOf(topic, queue).equals(queue);
  }

  private Optional<String> keyOfMessagesIn(String queue) {
    return isLaneQueue(queue)
        ? Optional.of(queue.substring(queue.lastIndexOf('.') + 1))
        : Optional.empty();
  }
}
