// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.servers;

import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** The shared RocketMQ broker with its proxy, with a Bowline connected to it. */
public final class RocketBenchmarkBroker implements AutoCloseable {
  /** How many queues each broker has for a topic. */
  public static final int QUEUES_PER_TOPIC = 8;

  private final BrokerServer server = Servers.rocketmq();
  public final String address = server.address();
  public final String title = "RocketMQ, " + server.origin();
  public final Bowline bowline = Patience.connect(address);

  /** For RocketMQ's own clients: without TLS, and with the same timeout as Bowline's. */
  public final ClientConfiguration clientConfiguration =
      ClientConfiguration.newBuilder()
          .setEndpoints(String.join(";", BrokerAddress.parse(address).hosts(8081)))
          .enableSsl(false)
          .setRequestTimeout(Patience.connect())
          .build();

  /**
   * Creates a topic of type NORMAL, and groups without order that start with its oldest message.
   */
  public void createUnorderedTopic(String topic, String... groups) throws Exception {
    DefaultMQAdminExt admin = new DefaultMQAdminExt();
    admin.setNamesrvAddr(
        Objects.requireNonNull(
            BrokerAddress.parse(address).query().get("namesrv"),
            "the address must have namesrv=host:port"));
    admin.start();
    try {
      TopicConfig config = new TopicConfig(topic);
      config.setReadQueueNums(QUEUES_PER_TOPIC);
      config.setWriteQueueNums(QUEUES_PER_TOPIC);
      config.setAttributes(new HashMap<>(Map.of("+message.type", "NORMAL")));
      for (BrokerData broker : admin.examineBrokerClusterInfo().getBrokerAddrTable().values()) {
        admin.createAndUpdateTopicConfig(broker.selectBrokerAddr(), config);
        for (String group : groups) {
          createGroup(admin, broker.selectBrokerAddr(), topic, group);
        }
      }
    } finally {
      admin.shutdown();
    }
  }

  private static void createGroup(
      DefaultMQAdminExt admin, String broker, String topic, String group) throws Exception {
    SubscriptionGroupConfig config = new SubscriptionGroupConfig();
    config.setGroupName(group);
    admin.createAndUpdateSubscriptionGroupConfig(broker, config);
    for (MessageQueue queue : admin.examineTopicStats(broker, topic).getOffsetTable().keySet()) {
      admin.updateConsumeOffset(broker, group, queue, 0);
    }
  }

  @Override
  public void close() {
    bowline.close();
  }
}
