// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.admin;

import io.bowline.rocketmq.engine.broker.BrokerGroupClient;
import io.bowline.rocketmq.engine.broker.GroupQueueClient;
import io.bowline.rocketmq.engine.broker.GroupQueueClient.MessagePage;
import io.bowline.rocketmq.engine.broker.GroupRetryTopics;
import io.bowline.rocketmq.engine.broker.QueueBrowser;
import io.bowline.rocketmq.engine.broker.RocketBrokerLookup;
import io.bowline.transport.Backlog;
import io.bowline.transport.Backlog.Quality;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.NamespaceUtil;
import org.apache.rocketmq.remoting.protocol.ResponseCode;
import org.apache.rocketmq.remoting.protocol.admin.TopicOffset;
import org.apache.rocketmq.remoting.protocol.body.QueueTimeSpan;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.jspecify.annotations.Nullable;

/**
 * The messages after a group's positions in the queues of a topic and of its {@link
 * GroupRetryTopics}, summed over brokers. Uses RocketMQ's own names. In an ordered group a position
 * is that of the oldest unacknowledged message, so the backlog is at most this. For other groups
 * the broker advances positions when it delivers messages, so it is an estimate. An instance serves
 * one request.
 */
final class RocketBacklogQuery {
  /**
   * A backlog age above this is ignored, since a broker that does not know a message's time reports
   * one from 1970.
   */
  private static final Duration MAX_PLAUSIBLE_AGE = Duration.ofDays(365 * 50);

  private final DefaultMQAdminExt admin;
  private final String topic;
  private final String group;
  private final Set<MessageQueue> queuesWithBacklog = new HashSet<>();
  private final List<String> heldBackReasons = new ArrayList<>();
  private long messageCount;
  private boolean groupExists;
  private boolean groupOrderly = true;
  private boolean countComplete = true;

  RocketBacklogQuery(DefaultMQAdminExt admin, String topic, String group) {
    this.admin = admin;
    this.topic = topic;
    this.group = group;
  }

  /** Counts the group's backlog on these brokers. */
  Backlog fetchBacklog(Collection<BrokerData> brokers) throws Exception {
    GroupRetryTopics retries = new GroupRetryTopics(admin, topic, group);
    for (BrokerData broker : brokers) {
      countOnBroker(RocketBrokerLookup.requireMaster(broker));
      for (GroupQueueClient queue : retries.findPopRetryQueues(broker)) {
        addRetryQueueBacklog(queue, groupOrderly);
      }
    }
    for (GroupQueueClient queue : retries.findClassicRetryQueues()) {
      addRetryQueueBacklog(queue, true);
    }
    if (!groupExists) {
      throw new TransportException(
          Verdict.REFUSED,
          "Group %s does not exist on the brokers of topic %s. Check its name. A group is created"
                  .formatted(group, topic)
              + " with the topic, by TopicSpec.groups, or by its first member");
    }
    Quality quality = groupOrderly && countComplete ? Quality.AT_MOST : Quality.ESTIMATE;
    Backlog all = Backlog.ofAll(topic, group, messageCount, quality);
    if (queuesWithBacklog.isEmpty()) {
      // The topic's own queues are drained, so any backlog is in retry queues, and the reasons
      // why those are held back are reported.
      return all.heldBack(String.join("; ", heldBackReasons));
    }
    // The position of an unordered group does not show its oldest message.
    return groupOrderly ? withAge(all) : all;
  }

  private void countOnBroker(String broker) throws Exception {
    BrokerGroupClient positions = new BrokerGroupClient(admin, broker);
    SubscriptionGroupConfig config = positions.fetchGroupConfig(group);
    if (config == null) {
      return;
    }
    groupExists = true;
    groupOrderly &= config.isConsumeMessageOrderly();
    Map<MessageQueue, TopicOffset> queues =
        new HashMap<>(admin.examineTopicStats(broker, topic).getOffsetTable());
    for (Map.Entry<MessageQueue, TopicOffset> queue : queues.entrySet()) {
      long first = Math.max(0, queue.getValue().getMinOffset());
      if (queue.getValue().getMaxOffset() <= first) {
        continue;
      }
      long next = Math.max(first, positions.fetchPosition(group, queue.getKey()).orElse(first));
      long left = Math.max(0, queue.getValue().getMaxOffset() - next);
      messageCount += left;
      if (left > 0) {
        queuesWithBacklog.add(queue.getKey());
      }
    }
  }

  /**
   * Adds the unread messages of a retry queue to the backlog. For the retry topic of classic
   * consumers, the count includes messages of the group's other topics.
   */
  private void addRetryQueueBacklog(GroupQueueClient queue, boolean hiddenFromProxies)
      throws Exception {
    MessagePage bounds = fetchOffsetRange(queue, hiddenFromProxies);
    if (bounds == null) {
      countComplete = false;
      heldBackReasons.add(
          "%s cannot be counted: grant Get on group %s"
              .formatted(queue, NamespaceUtil.withOutRetryAndDLQ(queue.queue().getTopic())));
      return;
    }
    long left =
        Math.max(
            0,
            bounds.endOffset() - Math.max(bounds.firstOffset(), queue.fetchPosition().orElse(0)));
    messageCount += left;
    if (left > 0 && hiddenFromProxies) {
      heldBackReasons.add(
          "up to %d wait in %s, which only consumers with namesrv read".formatted(left, queue));
    }
  }

  /**
   * The offsets of a retry queue; null without the permission. A broker takes the name of a pop
   * retry topic for that of another group when it checks Get, but not when it checks Sub.
   */
  private @Nullable MessagePage fetchOffsetRange(GroupQueueClient queue, boolean hiddenFromProxies)
      throws Exception {
    try {
      TopicOffset offsets =
          admin
              .examineTopicStats(queue.master(), queue.queue().getTopic())
              .getOffsetTable()
              .getOrDefault(queue.queue(), new TopicOffset());
      return new MessagePage(List.of(), offsets.getMinOffset(), offsets.getMaxOffset());
    } catch (MQBrokerException e) {
      if (e.getResponseCode() == ResponseCode.TOPIC_NOT_EXIST) {
        return new MessagePage(List.of(), 0, 0);
      }
      RocketBrokerLookup.rethrowUnlessForbidden(e);
    }
    try {
      return hiddenFromProxies ? queue.read(0, 1) : new QueueBrowser(false).read(queue, 0, 1);
    } catch (TransportException _) {
      return null;
    } catch (MQBrokerException e) {
      RocketBrokerLookup.rethrowUnlessForbidden(e);
      return null;
    }
  }

  /**
   * Adds the backlog's age, using only the brokers' clocks: each reports how long ago it stored the
   * next message.
   */
  private Backlog withAge(Backlog backlog) throws Exception {
    return admin.queryConsumeTimeSpan(topic, group).stream()
        .filter(span -> queuesWithBacklog.contains(span.getMessageQueue()))
        .mapToLong(QueueTimeSpan::getDelayTime)
        .filter(delay -> delay >= 0 && delay < MAX_PLAUSIBLE_AGE.toMillis())
        .max()
        .stream()
        .mapToObj(Duration::ofMillis)
        .map(backlog::age)
        .findFirst()
        .orElse(backlog);
  }
}
