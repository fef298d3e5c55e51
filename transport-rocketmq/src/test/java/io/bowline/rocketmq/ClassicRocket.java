// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.rocketmq.engine.broker.GroupQueueClient;
import io.bowline.rocketmq.engine.broker.RocketBrokerLookup;
import io.bowline.testkit.Patience;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.impl.CommunicationMode;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.header.SendMessageRequestHeader;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** RocketMQ's classic clients, and single requests of them. These use queue 0 of each topic. */
public record ClassicRocket(DefaultMQAdminExt tools, String master) {
  private static final String BROKER = "broker-a";

  private MQClientAPIImpl api() {
    return tools.getDefaultMQAdminExtImpl().getMqClientInstance().getMQClientAPIImpl();
  }

  /** Creates or changes a group, as mqadmin updateSubGroup does. */
  public void group(String group, boolean ordered, int retries) throws Exception {
    SubscriptionGroupConfig config = new SubscriptionGroupConfig();
    config.setGroupName(group);
    config.setConsumeMessageOrderly(ordered);
    config.setRetryMaxTimes(retries);
    tools.createAndUpdateSubscriptionGroupConfig(master, config);
  }

  /** Creates or changes a topic of four queues, as mqadmin updateTopic does. */
  void topic(String topic, String type) throws Exception {
    TopicConfig config = new TopicConfig(topic, 4, 4);
    config.setAttributes(new HashMap<>(Map.of("+message.type", type)));
    tools.createAndUpdateTopicConfig(master, config);
    Patience.until(
        "the name server knows the topic",
        () -> !unchecked(() -> RocketBrokerLookup.brokersOfTopic(tools, topic)).isEmpty());
  }

  /** A started producer, which the caller shuts down. */
  DefaultMQProducer producer() throws Exception {
    DefaultMQProducer producer = new DefaultMQProducer("classic");
    connect(producer);
    producer.setSendMsgTimeout((int) Patience.limit().toMillis());
    producer.start();
    return producer;
  }

  void connect(ClientConfig client) {
    client.setNamesrvAddr(tools.getNamesrvAddr());
    client.setInstanceName("classic-" + UUID.randomUUID());
  }

  /** Stores a message with these properties and system flags; its offset. */
  long send(String topic, byte[] body, Map<String, String> properties, int flags) throws Exception {
    SendMessageRequestHeader header = new SendMessageRequestHeader();
    header.setProducerGroup("classic");
    header.setTopic(topic);
    header.setDefaultTopic("TBW102");
    header.setDefaultTopicQueueNums(1);
    header.setQueueId(0);
    header.setSysFlag(flags);
    header.setBornTimestamp(1L);
    header.setFlag(0);
    header.setProperties(MessageDecoder.messageProperties2String(new HashMap<>(properties)));
    return api()
        .sendMessage(
            master,
            BROKER,
            new Message(topic, body),
            header,
            Patience.limit().toMillis(),
            CommunicationMode.SYNC,
            null,
            null)
        .getQueueOffset();
  }

  /** Answers RECONSUME_LATER for a message, and waits until it is in the group's retry topic. */
  void retry(String topic, String group, long... offsets) throws Exception {
    GroupQueueClient from = queue(topic, group);
    GroupQueueClient to = queue("%RETRY%" + group, group);
    long before = GroupQueueClient.findAll(tools, "%RETRY%" + group, group).isEmpty() ? 0 : end(to);
    for (long offset : offsets) {
      Patience.until("the message is indexed", () -> end(from) > offset);
      List<MessageExt> failed = from.read(offset, 1).messages();
      long timeout = Patience.limit().toMillis();
      api().consumerSendMessageBack(master, BROKER, failed.getFirst(), group, 1, timeout, 16);
      from.commit(offset + 1);
    }
    Patience.until(
        "the retries are due, and their topic is registered",
        () ->
            end(to) == before + offsets.length
                && !unchecked(() -> GroupQueueClient.findAll(tools, "%RETRY%" + group, group))
                    .isEmpty());
  }

  GroupQueueClient queue(String topic, String group) {
    return new GroupQueueClient(tools, master, new MessageQueue(topic, BROKER, 0), group);
  }

  private static long end(GroupQueueClient queue) {
    return unchecked(() -> queue.read(0, 1).endOffset());
  }

  static <T> T unchecked(Callable<T> call) {
    try {
      return call.call();
    } catch (Exception e) {
      throw new IllegalStateException("A request to the broker failed", e);
    }
  }
}
