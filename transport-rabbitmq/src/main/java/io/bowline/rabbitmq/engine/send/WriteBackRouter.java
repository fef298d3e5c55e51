// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.message.engine.ReplayRuns;
import io.bowline.message.engine.StampCodec;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.names.TopicAndGroup;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup.TopicLayout;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Routes the dead letters that a look writes back to the queues from which it reads them. The key
 * of their lane would also copy them to every other queue of the topic. Thread-safe.
 */
final class WriteBackRouter {
  private final RabbitTopicLookup topics;
  private final Set<TopicAndGroup> boundReplayGroups = ConcurrentHashMap.newKeySet();

  WriteBackRouter(RabbitTopicLookup topics) {
    this.topics = topics;
  }

  /**
   * Binds each queue of a replay group by a key of its own.
   *
   * @param readsNamedQueue whether the address names the queue of the letters
   * @throws TransportException REFUSED if letters cannot be written back in that way
   */
  void prepareRoute(TopicAndGroup replayGroup, boolean readsNamedQueue) {
    String topic = replayGroup.topic();
    TopicLayout layout = topics.findTopic(topic);
    if (readsNamedQueue || !layout.createdByBowline()) {
      throw unsafeLookFailure(topic, "Bowline did not create their exchange or queue");
    }
    try {
      // Removing a binding that does not exist changes nothing, and needs write permission.
      topics.runRequest(
          "check the permissions for exchange " + topic,
          on -> on.exchangeUnbind(topic, topic, "bowline-permission-check"));
      for (int lane = 0; lane < layout.lanes(); lane++) {
        String queue = replayGroup.queue(lane);
        topics.runRequest(
            "bind queue " + queue,
            on -> on.queueBind(queue, topic, RabbitNames.replayRoutingKey(queue)));
      }
    } catch (TransportException failure) {
      throw RabbitErrorClassifier.isForbidden(failure)
          ? unsafeLookFailure(
              topic,
              "this user needs read and write permission on that exchange and on their queues, such"
                  + " as "
                  + replayGroup.queue(0))
          : failure;
    }
    boundReplayGroups.add(replayGroup);
  }

  private static TransportException unsafeLookFailure(String topic, String reason) {
    return new TransportException(
        Verdict.REFUSED,
        ("The dead letters of %s were not fetched, since a policy's delivery limit could drop them."
                + " They cannot be written back instead: %s. Add ?management= to the address, with"
                + " a user who may read the policies of their queues")
            .formatted(topic, reason));
  }

  /** The route of a letter that a look writes back; null for any other message. */
  @Nullable PublishRoute findRoute(Outgoing message, TopicLayout topic) {
    if (boundReplayGroups.isEmpty() || !ReplayRuns.isFromLook(message.headers())) {
      return null;
    }
    return StampCodec.read(message.headers().getOrDefault(StampCodec.HEADER, ""))
        .map(stamp -> new TopicAndGroup(message.topic(), stamp.source()))
        .filter(boundReplayGroups::contains)
        .map(group -> PublishRoute.byOwnKey(message, topic, group.queue(message.lane())))
        .orElse(null);
  }
}
