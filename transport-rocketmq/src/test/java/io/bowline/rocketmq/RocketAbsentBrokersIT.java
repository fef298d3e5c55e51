// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** A topic whose brokers are away is not missing, so a service waits for it. */
final class RocketAbsentBrokersIT {
  private final String address = Servers.rocketmq().address();
  private final String topic = "away-" + UUID.randomUUID();

  private static Transport open(String address) {
    return new RocketTransportProvider().open(Patience.config(address));
  }

  private static void assertFails(Verdict verdict, String reason, Executable call) {
    TransportException failure = assertThrows(TransportException.class, call);
    assertEquals(verdict, failure.verdict(), failure.getMessage());
    SecuredRocket.assertSays(String.valueOf(failure.getMessage()), reason);
  }

  private List<Executable> questionsAboutTheTopic(Transport transport) {
    return List.of(
        () -> transport.lanes(topic),
        () -> transport.subscribe(new SubscriptionSpec(topic, "billing", 10), Reading.ANY_LANE),
        () -> transport.admin().backlog(topic, "billing"),
        () -> transport.admin().groups(topic));
  }

  @Test
  void whileTheClusterHasNoBrokerNothingIsKnownOfItsTopics() {
    try (Transport transport = open(address + "&cluster=Restarting")) {
      questionsAboutTheTopic(transport)
          .forEach(question -> assertFails(Verdict.UNKNOWN, "lists no broker", question));
      assertFails(Verdict.UNKNOWN, "lists no broker", transport.admin()::topics);
    }
  }

  @Test
  void aTopicIsMissingOnlyIfItsRecordedMastersAreThere() throws Exception {
    try (Transport transport = open(address);
        Operator operator = new Operator(address)) {
      assertFails(Verdict.REFUSED, "has no topic", () -> transport.lanes(topic));

      operator.tools.createAndUpdateKvConfig("BOWLINE_QUEUES", topic, "restarting:8");

      questionsAboutTheTopic(transport)
          .forEach(question -> assertFails(Verdict.UNKNOWN, "[restarting]", question));
    }
  }

  @Test
  void aTopicThatOnlyTheProxyLacksIsNotMissing() throws Exception {
    String nameServer = BrokerAddress.parse(address).query().get("namesrv");
    try (Transport owner = open(address);
        FakeProxy outdated = new FakeProxy();
        Transport transport =
            open("rocketmq://127.0.0.1:" + outdated.port() + "?namesrv=" + nameServer)) {
      owner.admin().ensure(TopicSpec.of(topic));
      outdated.findsNoTopic();
      assertFails(Verdict.UNKNOWN, "does not report it yet", () -> transport.lanes(topic));
    }
  }
}
