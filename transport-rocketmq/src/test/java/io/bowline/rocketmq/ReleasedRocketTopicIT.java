// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.junit.jupiter.api.Test;

/**
 * A topic with its record of lanes and its group as released versions made them, made here by
 * RocketMQ's own tools, and used as they are. Commit 8379868 recorded the lanes at the name server;
 * 144c076c also in the topic's system flags. Their groups and messages are the same.
 *
 * <p>These calls are never changed. When the transport records something otherwise, a test of the
 * same kind is added for the new format, from what {@code mqadmin getKvConfig}, {@code topicRoute}
 * and {@code getConsumerConfig} report of a topic that the released commit created.
 */
final class ReleasedRocketTopicIT {
  private static final BrokerAddress ADDRESS = BrokerAddress.parse(Servers.rocketmq().address());
  private static final int LANES = 5;
  private static final int FLAGS_OF_144C076C = 0x42000500;

  private final String id = UUID.randomUUID().toString();
  private final String topic = "released." + id;
  private final String group = "billing." + id;

  private void make(int flags, boolean atNameServer) throws Exception {
    try (Operator operator = new Operator(Servers.rocketmq().address())) {
      if (atNameServer) {
        operator.tools.createAndUpdateKvConfig("BOWLINE_LANES", "released--" + id, "5");
      }

      TopicConfig queues = new TopicConfig("released--" + id);
      queues.setReadQueueNums(8);
      queues.setWriteQueueNums(8);
      queues.setOrder(true);
      queues.setTopicSysFlag(flags);
      queues.setAttributes(Map.of("+message.type", "FIFO"));
      operator.tools.createAndUpdateTopicConfig(operator.master, queues);

      SubscriptionGroupConfig reader = new SubscriptionGroupConfig();
      reader.setGroupName("billing--" + id);
      reader.setConsumeMessageOrderly(true);
      reader.setRetryMaxTimes(1_000_000);
      operator.tools.createAndUpdateSubscriptionGroupConfig(operator.master, reader);
    }
  }

  /**
   * As a sender of those commits writes a message with a key, an empty header and an empty body.
   */
  private void sendAsThen() throws Exception {
    ClientServiceProvider client = ClientServiceProvider.loadService();
    ClientConfiguration configuration =
        ClientConfiguration.newBuilder()
            .setEndpoints(String.join(";", ADDRESS.hosts(8081)))
            .enableSsl(false)
            .setRequestTimeout(Patience.connect())
            .build();
    try (Producer producer =
        client.newProducerBuilder().setClientConfiguration(configuration).build()) {
      producer.send(
          client
              .newMessageBuilder()
              .setTopic("released--" + id)
              .setMessageGroup("L4")
              .setKeys("user-7")
              .addProperty("bowline-key", "user-7")
              .addProperty("bowline-stamp", "1;i=before;s=shop;e=ff;k=1;f;l=4;n=1;o=1")
              .addProperty("bowline-header:bowline-replays", "1")
              .addProperty("empty", "bowline-text:")
              .addProperty("bowline-empty-body", "true")
              .setBody(new byte[] {0})
              .build());
    }
  }

  private static Transport open() {
    return new RocketTransportProvider()
        .open(TransportConfig.of(ADDRESS).connectTimeout(Patience.connect()));
  }

  private void assertPresent(Transport transport) {
    Provisioning found = transport.admin().ensure(TopicSpec.of(topic).lanes(LANES).groups(group));
    assertEquals(3, found.parts().size(), found::toString); // lanes, kind and group
    assertEquals(found.parts(), found.parts(Part.State.PRESENT));
    assertEquals(LANES, transport.lanes(topic));
  }

  @Test
  void lanesInTheFlagsAreReadAfterTheNameServerLostItsRecord() throws Exception {
    make(FLAGS_OF_144C076C, false);
    try (Transport transport = open()) {
      assertEquals(LANES, transport.lanes(topic));
      assertPresent(transport);
    }
  }

  @Test
  void aTopicWithItsLanesAndItsGroupIsUsedAsItIs() throws Exception {
    make(0, true);
    try (Transport transport = open()) {
      assertPresent(transport);

      sendAsThen();
      transport
          .send(new Outgoing("after", topic, 4, "user-7", Map.of(), "after".getBytes(UTF_8)))
          .join();
      try (Subscription subscription =
          transport.subscribe(new SubscriptionSpec(topic, group, 100), Reading.ANY_LANE)) {
        List<Delivery> both = Reading.receive(subscription, some -> some.size() == 2);
        Delivery before = both.getFirst();
        assertEquals(List.of("", "after"), both.stream().map(Reading::text).toList());
        assertEquals("user-7", before.key());
        assertEquals(4, before.lane());
        String stamp = "1;i=before;s=shop;e=ff;k=1;f;l=4;n=1;o=1";
        assertEquals(
            Map.of("bowline-stamp", stamp, "bowline-replays", "1", "empty", ""), before.headers());
      }
    }
  }
}
