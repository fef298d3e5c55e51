// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rocketmq.engine.message.RocketNames;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.broker.SampleMessages;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Backlog;
import io.bowline.transport.Backlog.Quality;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.rocketmq.remoting.protocol.admin.ConsumeStats;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What RocketMQ alone reports, and does not report, of the backlog of a group. */
final class RocketBacklogIT {
  private static final BrokerServer SERVER = Servers.rocketmq();
  private static final BrokerAddress ADDRESS = BrokerAddress.parse(SERVER.address());

  private final Transport transport = open(ADDRESS);
  private final String topic = "backlog." + UUID.randomUUID();
  private final String group = topic + ".group";

  private static Transport open(BrokerAddress address) {
    return new RocketTransportProvider()
        .open(TransportConfig.of(address).connectTimeout(Patience.connect()));
  }

  @AfterEach
  void close() {
    transport.close();
  }

  private void send(int messages) {
    Stream<CompletableFuture<?>> sends =
        IntStream.range(0, messages)
            .mapToObj(i ->
                transport.send(
                    new Outgoing("id" + i, topic, i % 8, "k" + i, Map.of(), new byte[] {1})));
    CompletableFuture.allOf(sends.toArray(CompletableFuture[]::new)).join();
  }

  /** The broker counts a message once it has indexed it, a moment after it confirmed it. */
  private Backlog awaitLeft(long messages) {
    Supplier<Backlog> question = () -> transport.admin().backlog(topic, group);
    Patience.until(messages + " are left", () -> question.get().messages() == messages, question);
    return question.get();
  }

  @Test
  void theBrokersReportTheAgeOfTheOldestMessage() {
    transport.admin().ensure(TopicSpec.of(topic).groups(group));
    assertTrue(transport.admin().backlog(topic, group).age().isEmpty());
    long start = System.nanoTime();
    send(40);
    Backlog left = awaitLeft(40);
    assertEquals(Quality.AT_MOST, left.quality());
    assertEquals(Map.of(), left.lanes());
    assertEquals(topic, left.topic());
    Duration age = left.age().orElseThrow();
    Duration most = Duration.ofNanos(System.nanoTime() - start).plusMinutes(1);
    assertTrue(age.compareTo(most) < 0, () -> age + " of at most " + most);
  }

  @Test
  void aGroupThatIsNotInOrderHasAnEstimateWithoutAge() throws Exception {
    transport.admin().ensure(TopicSpec.of(topic));
    try (Operator operator = new Operator(Servers.rocketmq().address())) {
      SubscriptionGroupConfig parallel = new SubscriptionGroupConfig();
      parallel.setGroupName(RocketNames.toBrokerGroup(group));
      operator.tools.createAndUpdateSubscriptionGroupConfig(operator.master, parallel);
    }
    send(3);
    Backlog left = awaitLeft(3);
    assertEquals(Quality.ESTIMATE, left.quality());
    assertTrue(left.age().isEmpty(), left::toString);
  }

  private static TransportException refused(BrokerAdmin admin, String topic, String group) {
    TransportException refused =
        assertThrows(TransportException.class, () -> admin.backlog(topic, group));
    assertEquals(Verdict.REFUSED, refused.verdict(), refused.getMessage());
    return refused;
  }

  @Test
  void withoutNameServerItIsRefusedAndSaidHow() {
    String proxies = "rocketmq://" + String.join(",", ADDRESS.hosts(8081));
    try (Transport without = open(BrokerAddress.parse(proxies))) {
      String said = String.valueOf(refused(without.admin(), topic, group).getMessage());
      assertTrue(said.contains("namesrv") && said.contains(group), said);
    }
  }

  @Test
  void aClosedTransportSendsNoRequest() {
    transport.admin().ensure(TopicSpec.of(topic).groups(group));
    transport.close();
    String said = String.valueOf(refused(transport.admin(), topic, group).getMessage());
    assertTrue(said.contains("closed"), said);
  }

  /** Some brokers deliver from where a group has pulled, so a search would make it skip. */
  @Test
  void aCursorDoesNotPullAsItsGroup() throws Exception {
    transport.admin().ensure(TopicSpec.of(topic).lanes(1).groups(group));
    transport.send(SampleMessages.message(topic, 0, "a")).join();
    Patience.until("it is counted", () -> transport.admin().backlog(topic, group).messages() == 1);

    try (BacklogCursor cursor = transport.admin().browse(topic, group).orElseThrow()) {
      assertEquals(1, cursor.next(Duration.ZERO).size());
    }

    try (Operator operator = new Operator(SERVER.address())) {
      ConsumeStats stats =
          operator.tools.examineConsumeStats(
              operator.master,
              RocketNames.toBrokerGroup(group),
              RocketNames.toBrokerTopic(topic),
              Patience.limit().toMillis());
      assertEquals(1, stats.computeTotalDiff());
      assertEquals(0, stats.computeInflightTotalDiff());
    }
    assertEquals(List.of(group), transport.admin().groups(topic));
  }
}
