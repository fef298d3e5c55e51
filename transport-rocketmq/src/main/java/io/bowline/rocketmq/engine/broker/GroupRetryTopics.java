// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import java.util.ArrayList;
import java.util.List;
import org.apache.rocketmq.common.KeyBuilder;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/**
 * The topics in which messages of a topic wait for a group's retry. Uses RocketMQ's own names.
 *
 * <p>A broker copies a message that an unordered group did not acknowledge in time to a <em>pop
 * retry topic</em>, {@code %RETRY%group_topic} or {@code %RETRY%group+topic}, and delivers from
 * there only while the group is unordered. Classic consumers put failed messages of all their
 * topics into the <em>classic retry topic</em>, {@code %RETRY%group}, which proxies never read.
 */
public record GroupRetryTopics(DefaultMQAdminExt admin, String topic, String group) {

  public List<GroupQueueClient> findClassicRetryQueues() throws Exception {
    return GroupQueueClient.findAll(admin, MixAll.getRetryTopic(group), group);
  }

  /**
   * The queues of the pop retry topics at a broker; none if it has no master. They are found by the
   * position that the broker gives the group when it creates them: name servers learn of them up to
   * 30 s later, and a topic of the same name may belong to another group, such as {@code
   * group_topic}.
   */
  public List<GroupQueueClient> findPopRetryQueues(BrokerData broker) throws Exception {
    String master = broker.getBrokerAddrs().get(MixAll.MASTER_ID);
    if (master == null) {
      return List.of();
    }
    List<GroupQueueClient> found = new ArrayList<>();
    for (String name : popRetryTopicNames()) {
      for (int number = 0; ; number++) {
        MessageQueue queue = new MessageQueue(name, broker.getBrokerName(), number);
        if (new BrokerGroupClient(admin, master).fetchPosition(group, queue).isEmpty()) {
          break;
        }
        found.add(new GroupQueueClient(admin, master, queue, group));
      }
    }
    return found;
  }

  public boolean isPopRetryQueue(GroupQueueClient queue) {
    return popRetryTopicNames().contains(queue.queue().getTopic());
  }

  private List<String> popRetryTopicNames() {
    return List.of(
        KeyBuilder.buildPopRetryTopicV1(topic, group),
        KeyBuilder.buildPopRetryTopicV2(topic, group));
  }

  /** Whether a retry or a dead letter of the group is of this topic, or does not name its topic. */
  public boolean isFromThisTopic(MessageExt message) {
    String origin = originTopic(message);
    return origin.equals(topic) || popRetryTopicNames().contains(origin);
  }

  /** The topic from which the group received a retry or a dead letter. */
  public String originTopic(MessageExt message) {
    return message.getProperties().getOrDefault(MessageConst.PROPERTY_RETRY_TOPIC, topic);
  }
}
