// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import io.bowline.message.Received.Origin;
import io.bowline.rocketmq.engine.broker.Brokers;
import io.bowline.rocketmq.engine.broker.GroupPositions;
import io.bowline.rocketmq.engine.broker.GroupQueue;
import io.bowline.rocketmq.engine.broker.GroupQueue.Page;
import io.bowline.rocketmq.engine.broker.QueueLosses;
import io.bowline.rocketmq.engine.broker.StoredMessages;
import io.bowline.rocketmq.engine.message.MessagePosition;
import io.bowline.rocketmq.engine.message.RocketMessages;
import io.bowline.rocketmq.engine.message.RocketMessages.SubscribedTopic;
import io.bowline.rocketmq.engine.message.RocketNames;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Delivery;
import io.bowline.transport.Loss;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.jspecify.annotations.Nullable;

/**
 * Reads the queues of a topic from a group's positions on, one after the other, by the brokers' own
 * ports. Confined to one thread.
 */
final class RocketCursor implements BacklogCursor {
  /** A range of offsets in a queue; {@code end} is exclusive. */
  private record Range(GroupQueue queue, long from, long end) {}

  private final SubscribedTopic topic;
  private final RocketMessages messageConverter;
  private final BiFunction<GroupQueue, Long, Page> pageReader;
  private final Deque<Range> remainingRanges = new ArrayDeque<>();
  private final List<Range> retainedRanges = new ArrayList<>();

  /** The group's positions, by the {@linkplain #queueName names} of the queues. */
  private final Map<String, Long> positionsByQueue = new HashMap<>();

  private final List<Loss> losses = new ArrayList<>();
  private long totalMessageCount;

  /**
   * A cursor that must be {@linkplain #open opened}.
   *
   * @param pageReader reads a queue from an offset on
   */
  RocketCursor(
      SubscribedTopic topic,
      RocketMessages messageConverter,
      BiFunction<GroupQueue, Long, Page> pageReader) {
    this.topic = topic;
    this.messageConverter = messageConverter;
    this.pageReader = pageReader;
  }

  /**
   * Looks up the positions. Empty without the permission, or if the group is missing or keeps no
   * order: then its positions pass messages that are not acknowledged.
   */
  Optional<BacklogCursor> open(
      DefaultMQAdminExt admin, Collection<BrokerData> brokers, String group) throws Exception {
    try {
      return loadPositions(admin, brokers, group);
    } catch (MQBrokerException e) {
      Brokers.rethrowUnlessForbidden(e);
      // No cursor is returned, so that the caller falls back to reading as a group member,
      // which needs only the Sub permission.
      return Optional.empty();
    }
  }

  private Optional<BacklogCursor> loadPositions(
      DefaultMQAdminExt admin, Collection<BrokerData> brokers, String group) throws Exception {
    for (BrokerData broker : brokers) {
      SubscriptionGroupConfig config =
          new GroupPositions(admin, Brokers.requireMaster(broker)).fetchGroupConfig(group);
      if (config == null || !config.isConsumeMessageOrderly()) {
        return Optional.empty();
      }
    }
    remainingRanges.clear();
    retainedRanges.clear();
    losses.clear();
    for (GroupQueue queue :
        GroupQueue.findAll(admin, RocketNames.toBrokerTopic(topic.name()), group)) {
      OptionalLong position = queue.fetchPosition();
      Page bounds = queue.read(position.orElse(0), 1);
      if (position.isPresent() && position.getAsLong() < bounds.firstOffset()) {
        losses.add(
            QueueLosses.byRetention(
                topic, queueName(queue), position.getAsLong(), bounds.firstOffset()));
      }
      pushRangeIfNotEmpty(
          queue, Math.max(bounds.firstOffset(), position.orElse(0)), bounds.endOffset());
      retainedRanges.add(new Range(queue, bounds.firstOffset(), bounds.endOffset()));
      positionsByQueue.put(queueName(queue), position.orElse(0));
    }
    updateSize();
    return Optional.of(this);
  }

  private void updateSize() {
    totalMessageCount = remainingRanges.stream().mapToLong(range -> range.end - range.from).sum();
  }

  @Override
  public Predicate<Origin> unacknowledged() {
    return at -> {
      MessagePosition place = MessagePosition.parse(at.position());
      return place.offset() >= positionsByQueue.getOrDefault(place.queue(), 0L);
    };
  }

  /**
   * Restarts the cursor at the oldest retained message of every queue. The key does not narrow the
   * search, since RocketMQ chooses the queue of a lane.
   */
  @Override
  public void rewind(@Nullable String key) {
    remainingRanges.clear();
    retainedRanges.forEach(range -> pushRangeIfNotEmpty(range.queue, range.from, range.end));
    updateSize();
  }

  private void pushRangeIfNotEmpty(GroupQueue queue, long from, long end) {
    if (from < end) {
      remainingRanges.addFirst(new Range(queue, from, end));
    }
  }

  /** The name of a queue, as a member's {@link MessagePosition} has it. */
  private static String queueName(GroupQueue queue) {
    return queue.queue().getBrokerName() + "/" + queue.queue().getQueueId();
  }

  @Override
  public long size() {
    return totalMessageCount;
  }

  @Override
  public List<Delivery> next(Duration wait) {
    if (isAtEnd()) {
      return List.of();
    }
    Range range = remainingRanges.getFirst();
    List<MessageExt> found = pageReader.apply(range.queue, range.from).messages();
    if (found.isEmpty()) {
      throw new TransportException(
          Verdict.UNKNOWN,
          "Queue %s returned nothing at offset %d, before its end at %d: the broker may have removed messages meanwhile. Try again"
              .formatted(range.queue, range.from, range.end));
    }
    remainingRanges.removeFirst();
    pushRangeIfNotEmpty(range.queue, found.get(found.size() - 1).getQueueOffset() + 1, range.end);
    return found.stream()
        .filter(message -> message.getQueueOffset() < range.end)
        .map(message -> toDelivery(range.queue, message))
        .toList();
  }

  private Delivery toDelivery(GroupQueue queue, MessageExt message) {
    MessagePosition place =
        new MessagePosition(queueName(queue), message.getQueueOffset(), message.getMsgId());
    return messageConverter.toDelivery(StoredMessages.toContent(message), place, 1, topic);
  }

  @Override
  public boolean isAtEnd() {
    return remainingRanges.isEmpty();
  }

  @Override
  public List<Loss> losses() {
    return losses;
  }

  @Override
  public void close() {
    // There is nothing to close: the cursor uses the admin's connections.
  }
}
