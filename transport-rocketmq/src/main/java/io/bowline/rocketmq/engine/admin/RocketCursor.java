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
  private final RocketMessages messages;
  private final BiFunction<GroupQueue, Long, Page> pages;
  private final Deque<Range> ranges = new ArrayDeque<>();
  private final List<Range> retained = new ArrayList<>();

  /** The group's positions, by the {@linkplain #name names} of the queues. */
  private final Map<String, Long> positions = new HashMap<>();

  private final List<Loss> losses = new ArrayList<>();
  private long size;

  /**
   * A cursor that must be {@linkplain #open opened}.
   *
   * @param pages reads a queue from an offset on
   */
  RocketCursor(
      SubscribedTopic topic, RocketMessages messages, BiFunction<GroupQueue, Long, Page> pages) {
    this.topic = topic;
    this.messages = messages;
    this.pages = pages;
  }

  /**
   * Looks up the positions. Empty without the permission, or if the group is missing or keeps no
   * order: then its positions pass messages that are not acknowledged.
   */
  Optional<BacklogCursor> open(
      DefaultMQAdminExt admin, Collection<BrokerData> brokers, String group) throws Exception {
    try {
      return positioned(admin, brokers, group);
    } catch (MQBrokerException e) {
      Brokers.rethrowUnlessForbidden(e);
      return Optional.empty(); // a member needs only Sub
    }
  }

  private Optional<BacklogCursor> positioned(
      DefaultMQAdminExt admin, Collection<BrokerData> brokers, String group) throws Exception {
    for (BrokerData broker : brokers) {
      SubscriptionGroupConfig config =
          new GroupPositions(admin, Brokers.master(broker)).config(group);
      if (config == null || !config.isConsumeMessageOrderly()) {
        return Optional.empty();
      }
    }
    ranges.clear();
    retained.clear();
    losses.clear();
    for (GroupQueue queue : GroupQueue.of(admin, RocketNames.topic(topic.name()), group)) {
      OptionalLong position = queue.position();
      Page bounds = queue.read(position.orElse(0), 1);
      if (position.isPresent() && position.getAsLong() < bounds.first()) {
        losses.add(QueueLosses.retention(topic, name(queue), position.getAsLong(), bounds.first()));
      }
      keep(queue, Math.max(bounds.first(), position.orElse(0)), bounds.end());
      retained.add(new Range(queue, bounds.first(), bounds.end()));
      positions.put(name(queue), position.orElse(0));
    }
    count();
    return Optional.of(this);
  }

  private void count() {
    size = ranges.stream().mapToLong(range -> range.end - range.from).sum();
  }

  @Override
  public Predicate<Origin> unacknowledged() {
    return at -> {
      MessagePosition place = MessagePosition.parse(at.position());
      return place.offset() >= positions.getOrDefault(place.queue(), 0L);
    };
  }

  /** Reads all queues, since the client chooses the queue of a lane. */
  @Override
  public void rewind(@Nullable String key) {
    ranges.clear();
    retained.forEach(range -> keep(range.queue, range.from, range.end));
    count();
  }

  private void keep(GroupQueue queue, long from, long end) {
    if (from < end) {
      ranges.addFirst(new Range(queue, from, end));
    }
  }

  /** The name of a queue, as a member's {@link MessagePosition} has it. */
  private static String name(GroupQueue queue) {
    return queue.queue().getBrokerName() + "/" + queue.queue().getQueueId();
  }

  @Override
  public long size() {
    return size;
  }

  @Override
  public List<Delivery> next(Duration wait) {
    if (isAtEnd()) {
      return List.of();
    }
    Range range = ranges.getFirst();
    List<MessageExt> found = pages.apply(range.queue, range.from).messages();
    if (found.isEmpty()) {
      throw new TransportException(
          Verdict.UNKNOWN,
          "Queue %s returned nothing at offset %d, before its end at %d: the broker may have removed messages meanwhile. Try again"
              .formatted(range.queue, range.from, range.end));
    }
    ranges.removeFirst();
    keep(range.queue, found.get(found.size() - 1).getQueueOffset() + 1, range.end);
    return found.stream()
        .filter(message -> message.getQueueOffset() < range.end)
        .map(message -> delivery(range.queue, message))
        .toList();
  }

  private Delivery delivery(GroupQueue queue, MessageExt message) {
    MessagePosition place =
        new MessagePosition(name(queue), message.getQueueOffset(), message.getMsgId());
    return messages.read(StoredMessages.content(message), place, 1, topic);
  }

  @Override
  public boolean isAtEnd() {
    return ranges.isEmpty();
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
