// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.engine.ReplayRuns;
import io.bowline.message.engine.ResentCopies;
import io.bowline.message.engine.StampCodec;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.names.QueueMapping;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.names.TopicAndGroup;
import io.bowline.rabbitmq.engine.topology.ExchangeType;
import io.bowline.rabbitmq.engine.topology.GroupQueueProvisioner;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup.TopicLayout;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes a replay so that its confirm proves that it has reached its group. The original's routing
 * key does not: the original may have come through another exchange, or by a binding that was
 * removed since, and any other queue or an alternate exchange would then confirm. A replay or a
 * resend for one group gets no key that leads to another queue. Thread-safe.
 */
final class ReplayRouter {
  private static final Logger log = LoggerFactory.getLogger(ReplayRouter.class);

  private final RabbitTopicLookup topics;
  private final GroupQueueProvisioner groups;
  private final QueueMapping mapping;

  /** The targets of prepared replays, by the topic and the source of the replayed messages. */
  private final Map<TopicAndGroup, ReplayTarget> targetsByReplayGroup = new ConcurrentHashMap<>();

  private enum RoutingStrategy {
    /**
     * The replay is routed by its lane number, for which Bowline's own exchange has a binding. That
     * is for a user who may not bind queues.
     */
    LANE,
    /** The replay gets a routing key by which only the target queue is bound. */
    OWN_KEY,
    /**
     * The replay is sent through the default exchange, which needs a permission and reaches no
     * other group.
     */
    QUEUE
  }

  private record ReplayTarget(RoutingStrategy strategy, IntFunction<String> queueOfLane) {}

  ReplayRouter(RabbitTopicLookup topics, GroupQueueProvisioner groups, QueueMapping mapping) {
    this.topics = topics;
    this.groups = groups;
    this.mapping = mapping;
  }

  /**
   * Decides and remembers how replayed messages are routed to a group's queues.
   *
   * @throws TransportException REFUSED if it has no queue
   */
  void prepareRoute(TopicAndGroup group) {
    Optional<String> named =
        Optional.ofNullable(mapping.queueOfPropertySuffix(group.toString()))
            .or(() -> mapping.queueOfTopic(group.topic()));
    if (named.isPresent()) {
      targetsByReplayGroup.put(
          group.replayGroup(), new ReplayTarget(RoutingStrategy.QUEUE, _ -> named.get()));
    } else {
      targetsByReplayGroup.put(
          group.replayGroup(), new ReplayTarget(chooseAndBindRouting(group), group::queue));
    }
  }

  private RoutingStrategy chooseAndBindRouting(TopicAndGroup group) {
    RabbitNames.requireValidNames(group.topic(), group.group());
    TopicLayout topic = topics.reloadTopic(group.topic());
    try {
      requireQueues(group, topic.lanes());
      return topic.createdByBowline()
          ? bindReplayKeyIfAllowed(group, topic.lanes())
          : bindReplayKeyIfSafe(group, topic.lanes());
    } catch (TransportException failure) {
      if (!RabbitErrorClassifier.isForbidden(failure)) {
        throw failure;
      }
      log.info(
          "The replay for group {} of {} is sent directly to its queues, which needs write"
              + " permission on amq.default: {}",
          group.group(),
          group.topic(),
          failure.getMessage());
      return RoutingStrategy.QUEUE;
    }
  }

  private void requireQueues(TopicAndGroup group, int lanes) {
    Set<Integer> missing = groups.findMissingLanes(group.topic(), group.group(), lanes);
    if (!missing.isEmpty()) {
      throw new TransportException(
          Verdict.REFUSED,
          ("Queue '%s' does not exist, so a replay would not reach its group. Start a consumer of"
                  + " the group first. If it consumes an existing queue, add queue.%s=QUEUE to the"
                  + " address, as for its consumers")
              .formatted(
                  LogSafeText.formatName(group.queue(missing.iterator().next())),
                  LogSafeText.formatText(group.toString())));
    }
  }

  /**
   * Binds each queue by a key of its own, on a topic or direct exchange. On other types, a further
   * binding could attract other messages.
   */
  private RoutingStrategy bindReplayKeyIfSafe(TopicAndGroup group, int lanes) {
    ExchangeType type = topics.loadExchangeType(group.topic());
    if (type != ExchangeType.TOPIC && type != ExchangeType.DIRECT) {
      return RoutingStrategy.QUEUE;
    }
    return bindReplayKey(group, lanes);
  }

  private RoutingStrategy bindReplayKeyIfAllowed(TopicAndGroup group, int lanes) {
    try {
      return bindReplayKey(group, lanes);
    } catch (TransportException failure) {
      if (!RabbitErrorClassifier.isForbidden(failure)) {
        throw failure;
      }
      log.warn(
          "The replay or resend for group {} of {} reaches every queue that is bound by a lane's"
              + " number, since this user may not bind the group's queues: {}",
          group.group(),
          group.topic(),
          failure.getMessage());
      return RoutingStrategy.LANE;
    }
  }

  private RoutingStrategy bindReplayKey(TopicAndGroup group, int lanes) {
    for (int lane = 0; lane < lanes; lane++) {
      String queue = group.queue(lane);
      topics.runRequest(
          "bind queue " + queue,
          on -> on.queueBind(queue, group.topic(), RabbitNames.replayRoutingKey(queue)));
    }
    return RoutingStrategy.OWN_KEY;
  }

  /** The route of a message, which is the usual one unless it belongs to a prepared replay. */
  PublishRoute chooseRoute(Outgoing message, TopicLayout topic, PublishRoute usual) {
    ReplayTarget target = findTarget(message);
    if (target == null || usual.toQueue() || PublishRoute.namedQueueReplayKey(message) != null) {
      return usual;
    }
    String queue = target.queueOfLane.apply(message.lane());
    if (target.strategy == RoutingStrategy.OWN_KEY
        && ReplayRuns.isForOneGroupAlone(message.headers())) {
      return PublishRoute.byOwnKey(message, topic, queue);
    }
    boolean byLane = usual.hasKey(RabbitNames.routingKey(message.lane()));
    return switch (target.strategy) {
      case LANE -> byLane ? usual : PublishRoute.toQueue(queue);
      // A routing key that another client chose may lead to another lane, which would get a
      // second copy, so such a replay goes directly to the queue.
      case OWN_KEY ->
          byLane || (topic.lanes() == 1 && !topic.createdByBowline())
              ? usual.withBccKey(RabbitNames.replayRoutingKey(queue))
              : PublishRoute.toQueue(queue);
      case QUEUE -> PublishRoute.toQueue(queue);
    };
  }

  private @Nullable ReplayTarget findTarget(Outgoing message) {
    if (targetsByReplayGroup.isEmpty()
        || !(message.headers().containsKey(DeadLetterHeaders.REPLAY_RUN)
            || ResentCopies.isResentCopy(message.headers()))) {
      return null;
    }
    return StampCodec.read(message.headers().getOrDefault(StampCodec.HEADER, ""))
        .map(stamp -> targetsByReplayGroup.get(new TopicAndGroup(message.topic(), stamp.source())))
        .orElse(null);
  }
}
