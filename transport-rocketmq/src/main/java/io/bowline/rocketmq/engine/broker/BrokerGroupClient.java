// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import io.bowline.engine.ParallelTasks;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.OffsetNotFoundException;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.ResponseCode;
import org.apache.rocketmq.remoting.protocol.admin.TopicOffset;
import org.apache.rocketmq.remoting.protocol.header.QueryConsumerOffsetRequestHeader;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.jspecify.annotations.Nullable;

/**
 * Reads the settings and positions of consumer groups on one broker, and stores missing start
 * positions.
 */
public final class BrokerGroupClient {

  private final DefaultMQAdminExt admin;
  private final String brokerAddress;

  public BrokerGroupClient(DefaultMQAdminExt admin, String brokerAddress) {
    this.admin = admin;
    this.brokerAddress = brokerAddress;
  }

  /** The settings of a group; null if it does not exist. */
  public @Nullable SubscriptionGroupConfig fetchGroupConfig(String group) throws Exception {
    try {
      return admin.examineSubscriptionGroupConfig(brokerAddress, group);
    } catch (MQBrokerException e) {
      if (e.getResponseCode() == ResponseCode.SUBSCRIPTION_GROUP_NOT_EXIST) {
        return null;
      }
      throw e;
    }
  }

  /** The offset of the next message of a queue; empty if the group has never started there. */
  public OptionalLong fetchPosition(String group, MessageQueue queue) throws Exception {
    QueryConsumerOffsetRequestHeader question = new QueryConsumerOffsetRequestHeader();
    question.setTopic(queue.getTopic());
    question.setConsumerGroup(group);
    question.setQueueId(queue.getQueueId());
    question.setSetZeroIfNotFound(false);
    try {
      return OptionalLong.of(
          RocketBrokerLookup.internalApi(admin)
              .queryConsumerOffset(
                  brokerAddress, question, RocketBrokerLookup.REQUEST_TIMEOUT_MILLIS));
    } catch (OffsetNotFoundException _) {
      return OptionalLong.empty();
    }
  }

  /** The queues in which a group is seen to have a position, asked for together. */
  private Set<MessageQueue> findStartedQueues(String group, Set<MessageQueue> queues) {
    Set<MessageQueue> started = ConcurrentHashMap.newKeySet();
    AtomicBoolean isWorthAsking = new AtomicBoolean(true);
    ParallelTasks.runConcurrently(
        List.copyOf(queues),
        queue -> {
          try {
            if (isWorthAsking.get() && fetchPosition(group, queue).isPresent()) {
              started.add(queue);
            } else {
              isWorthAsking.set(false);
            }
          } catch (Exception reportedByNextRequest) {
            isWorthAsking.set(false);
            if (reportedByNextRequest instanceof InterruptedException) {
              Thread.currentThread().interrupt();
            }
          }
        });
    return started;
  }

  /**
   * Gives a group the first offset in each queue of a topic where it has no position. A proxy would
   * start it near the end of such a queue, and so skip existing messages.
   */
  public void ensureOldestStartPositions(String topic, String group) throws Exception {
    Map<MessageQueue, TopicOffset> queues =
        admin.examineTopicStats(brokerAddress, topic).getOffsetTable();
    Set<MessageQueue> started = findStartedQueues(group, queues.keySet());
    for (Map.Entry<MessageQueue, TopicOffset> queue : queues.entrySet()) {
      // A missing position is read again just before it is written, since another member may start.
      if (!started.contains(queue.getKey()) && fetchPosition(group, queue.getKey()).isEmpty()) {
        long first = Math.max(0, queue.getValue().getMinOffset());
        admin.updateConsumeOffset(brokerAddress, group, queue.getKey(), first);
      }
    }
  }
}
