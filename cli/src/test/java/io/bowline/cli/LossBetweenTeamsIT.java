// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static io.bowline.transport.engine.WatermarkTopics.nameFor;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.bowline.Bowline;
import io.bowline.cli.TwoTeams.Broker;
import io.bowline.cli.TwoTeams.Logins;
import io.bowline.cli.TwoTeams.Names;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.engine.WatermarkLedger.ComparedSource;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.message.Message;
import io.bowline.message.Watermark;
import io.bowline.message.engine.RelayWatermark;
import io.bowline.outbox.OutboxHealth;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.ReliableProducer;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRocketCluster;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Provisioning;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A group notices a loss by the watermarks of a relay whose database it cannot read. */
final class LossBetweenTeamsIT {
  /** Longer than two checks and the longest wait for a late message. */
  private static final Duration UNTIL_ANY_ALARM = Duration.ofSeconds(20);

  /** What 2.0.0 logs of a relay's watermark. */
  private static final String UNREADABLE = "is a watermark that cannot be read";

  @ParameterizedTest
  @EnumSource
  void theLastAMiddleAndAFirstMessageAndAWholeLaneAreReportedAfterARestart(Broker broker)
      throws Exception {
    try (TwoTeams teams = new TwoTeams(broker)) {
      loseReportAndRepair(teams);
    }
  }

  private static void loseReportAndRepair(TwoTeams teams) throws Exception {
    startComparing(teams);

    OutboxRelay relay = teams.startRelay();
    ReliableConsumer member = teams.startMember(teams.group);
    teams.awaitHandled(teams.send("order", 0, 1));
    member.close();
    List<String> orders = teams.send("lost", 0, 1, 2, 3, 3);
    teams.lose(teams.topic, teams.group, 5);
    teams.send("order", 1, 2);
    relay.close();
    teams.lose(nameFor(teams.topic), nameFor(teams.group), 1);

    teams.startRelay();
    member = teams.startMember(teams.group);

    List<String> lost = List.of("0:2-2 GAP", "1:2-2 GAP", "2:1-1 GAP", "3:1-2 GAP");
    Patience.until(
        "each loss is reported",
        () -> teams.gaps(teams.group).equals(lost),
        () -> teams.gaps(teams.group));
    member.close();
    ReliableConsumer restarted = teams.startMember(teams.group);
    Patience.until("a restarted member shows the gaps", () -> restarted.gaps().size() == 4);

    Shell.Result repair = teams.runAsShop(teams.readRepairCommand());
    assertEquals(0, repair.status(), repair::toString);
    teams.awaitHandled(orders);
    Patience.until(
        "the gaps are closed",
        () -> restarted.gaps().isEmpty() && teams.gaps(teams.group).isEmpty(),
        () -> restarted.gaps());
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void theRightsOfTheManualSuffice(Broker broker) throws Exception {
    try (LoggedWarnings warnings = new LoggedWarnings();
        TwoTeams teams = TwoTeams.withManualRights(broker)) {
      loseReportAndRepair(teams);
      assertEquals(List.of(), warnings.containing("bowline-watermarks"));
    }
  }

  /** An owner may have created the topic of watermarks without granting anything on it. */
  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void withTheRightsOfTheLastReleaseAllStaysUpAndQuiet(Broker broker) throws Exception {
    try (LoggedWarnings warnings = new LoggedWarnings();
        TwoTeams teams = TwoTeams.withRightsOfLastRelease(broker)) {
      teams.ensure();
      ReliableConsumer member = teams.startMember(teams.group);
      for (int round = 0; round < 2; round++) {
        OutboxRelay relay = teams.startRelay();
        teams.awaitHandled(teams.send("order", 0, 1));
        assertNoAlarm(teams, Duration.ofSeconds(12));
        assertEquals(OutboxHealth.Status.UP, relay.health().status(), relay.health()::toString);
        assertEquals(Health.Status.UP, member.health().status(), member.health()::toString);
        relay.close();
        teams.plain.admin().ensure(teams.spec());
      }

      assertEquals(0, teams.confirmed(teams.group));
      assertEquals(List.of(), warnings.containing("watermark"));
    }
  }

  /** The relay has run since before the group began, and has used only lane 2 until then. */
  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void onTheFirstDayTheOnlyAndTheFirstMessageOfALaneAreReported(Broker broker) throws Exception {
    try (TwoTeams teams = new TwoTeams(broker)) {
      teams.ensure();
      OutboxRelay relay = teams.startRelay();
      List<String> early = teams.send("order", 2);
      ReliableConsumer member = teams.startMember(teams.group);
      teams.awaitHandled(early);
      teams.awaitUnbrokenRecord();
      member.close();
      teams.send("lost", 0, 1, 2);
      teams.lose(teams.topic, teams.group, 3);
      teams.send("order", 1);
      relay.close();
      teams.startMember(teams.group);

      teams.awaitGaps("0:1-1 GAP", "1:1-1 GAP", "2:2-2 GAP");
    }
  }

  /** What was handled before the group had its inbox looks lost, and is not reported. */
  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void aRunThatWasJoinedMidwayIsComparedFromItsNextWatermark(Broker broker) throws Exception {
    try (TwoTeams teams = new TwoTeams(broker)) {
      teams.ensure();
      OutboxRelay relay = teams.startRelay();
      teams.send("handled", 0, 0, 1, 1);
      teams.lose(teams.topic, teams.group, 4);
      ReliableConsumer member = teams.startMember(teams.group);
      teams.awaitUnbrokenRecord();
      teams.awaitHandled(teams.send("order", 0, 1));
      Patience.until(
          "a watermark is read",
          () -> teams.confirmed(teams.group) == 6,
          teams.ledger(teams.group)::readWatermarks);
      member.close();
      teams.send("lost", 0, 0, 1);
      teams.lose(teams.topic, teams.group, 3);
      teams.send("order", 1);
      relay.close();
      teams.startMember(teams.group);

      teams.awaitGaps("0:4-5 GAP", "1:4-4 GAP");
    }
  }

  /** A steady stream keeps the backlog above zero, so the proof is its age or a probe. */
  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void theLastMessageOfAnEndedRunIsReportedInALaneThatIsNeverEmpty(Broker broker) throws Exception {
    try (TwoTeams teams = new TwoTeams(broker)) {
      startComparing(teams);
      OutboxRelay relay = teams.startRelay();
      teams.send("lost", 0);
      teams.lose(teams.topic, teams.group, 1);
      relay.close();
      try (ReliableProducer direct = teams.shop.producer("other").open()) {
        Runnable send =
            () -> direct.send(Message.to(teams.topic).key(TwoTeams.keyOf(0)).text("busy")).join();
        send.run();
        teams.startMember(teams.group);
        Patience.until(
            "the loss is reported",
            () -> {
              send.run();
              return !teams.reported.isEmpty();
            });
      }
      assertEquals(List.of("shop"), teams.reported.stream().map(Gap::source).toList());
    }
  }

  /** Lets the group read a first watermark, and waits until new runs are compared whole. */
  private static void startComparing(TwoTeams teams) throws Exception {
    teams.ensure();
    ReliableConsumer member = teams.startMember(teams.group);
    teams.awaitUnbrokenRecord();
    OutboxRelay relay = teams.startRelay();
    teams.awaitHandled(teams.send("order", 0));
    relay.close();
    Patience.until("the shop is compared", () -> teams.confirmed(teams.group) == 1);
    member.close();
  }

  @Test
  void aPausedMemberThatHoldsTheLastMessageRaisesNothing() throws Exception {
    try (TwoTeams teams = new TwoTeams(Broker.RABBITMQ)) {
      startComparing(teams);
      ReliableConsumer member = teams.startMember(teams.group);
      OutboxRelay relay = teams.startRelay();
      teams.awaitHandled(teams.send("order", 0));
      member.pause();
      teams.send("order", 0); // a running poll may still take this one
      List<String> waiting = teams.send("order", 0, 1);
      relay.close();
      Patience.until("the watermark is read", () -> teams.confirmed(teams.group) == 5);

      assertNoAlarm(teams, Duration.ofSeconds(3));
      member.resume();
      teams.awaitHandled(waiting);
      member.close();
      assertEquals(List.of(), teams.gaps(teams.group));
    }
  }

  @Test
  @Tag("long")
  void aCompactedTopicRaisesNothing() throws Exception {
    try (TwoTeams teams = new TwoTeams(Broker.KAFKA);
        Admin admin =
            Admin.create(
                Map.of("bootstrap.servers", teams.logins.owner().replace("kafka://", "")))) {
      NewTopic compacted =
          new NewTopic(teams.topic, TwoTeams.LANES, (short) 1)
              .configs(Map.of("cleanup.policy", "compact"));
      admin.createTopics(List.of(compacted)).all().get();
      teams.ensure();
      ReliableConsumer member = teams.startMember(teams.group);
      OutboxRelay relay = teams.startRelay();
      teams.awaitHandled(teams.send("order", 0));
      member.close();
      teams.send("replaced", 0, 1);
      teams.lose(teams.topic, teams.group, 2);
      relay.close();
      teams.startMember(teams.group);

      assertNoAlarm(teams, UNTIL_ANY_ALARM);
    }
  }

  @Test
  @Tag("long")
  void aNamedQueueThatGetsNoneOfTheMessagesRaisesNothing() throws Exception {
    Names names = Names.random();
    String queue = "own-" + names.group();
    ManualRights.putToManagement("queues/%2F/" + queue, "{\"durable\":true}");
    String address = Broker.RABBITMQ.address();
    String named = "%s&queue.%s/%s=%s".formatted(address, names.topic(), names.group(), queue);
    try (TwoTeams teams =
        new TwoTeams(Broker.RABBITMQ, names, new Logins(address, address, address, named))) {
      teams.ensure();
      teams.startMember(teams.group);
      assertNoAlarm(teams, Duration.ofSeconds(2));
      OutboxRelay relay = teams.startRelay();
      teams.send("other", 0, 1);
      relay.close();

      assertNoAlarm(teams, UNTIL_ANY_ALARM);
    }
  }

  /** The group with a gap listener filters by itself, and the other leaves that to the broker. */
  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void aFilterByTagRaisesNothing(Broker broker) throws Exception {
    try (TwoTeams teams = new TwoTeams(broker)) {
      String listening = teams.group + "-listening";
      teams.plain.admin().ensure(teams.spec().groups(teams.group, listening));
      GapStore store = JdbcGapStore.in(teams.billingTables);
      teams.startMember(teams.group, builder -> builder.tags("order"));
      teams.startMember(
          listening, builder -> builder.tags("order").gapStore(store).onGap(teams.reported::add));
      teams.awaitWatermarkQueue(listening);
      OutboxRelay relay = teams.startRelay();
      teams.awaitHandled(teams.send("order", 0));
      assertNoAlarm(teams, Duration.ofSeconds(2));
      teams.send("refund", 0, 1);
      relay.close();
      Patience.until("the watermark is read", () -> teams.confirmed(listening) == 3);

      assertNoAlarm(teams, UNTIL_ANY_ALARM);
    }
  }

  @Test
  @Tag("long")
  void messagesOnAnOfflineRocketBrokerRaiseNothing() throws Exception {
    try (LocalRocketCluster cluster = LocalRocketCluster.startNew();
        TwoTeams teams =
            new TwoTeams(
                Broker.ROCKETMQ,
                Names.random(),
                Logins.allAt(cluster.address() + Broker.ROCKET_OPTIONS))) {
      startComparing(teams);
      OutboxRelay relay = teams.startRelay();
      List<String> waiting = teams.send("order", 0, 1, 2, 3);
      relay.close();
      // The group knows the watermarks, whichever broker has their topic.
      for (Delivery record : teams.lose(nameFor(teams.topic), nameFor(teams.group), 1)) {
        String header = record.asReceived().headers().getOrDefault(Watermark.HEADER, "");
        teams
            .ledger(teams.group)
            .saveWatermarks(RelayWatermark.read(header).orElseThrow().chains(), 1);
      }
      assertEquals(5, teams.confirmed(teams.group));
      cluster.killSecondMaster();
      teams.startMember(teams.group);
      Patience.until(
          "the other broker delivers", () -> waiting.stream().anyMatch(teams.handled::contains));

      assertNoAlarm(teams, UNTIL_ANY_ALARM);
      assertFalse(teams.handled.containsAll(waiting));
      cluster.start();
      teams.awaitHandled(waiting);
      assertNoAlarm(teams, UNTIL_ANY_ALARM);
    }
  }

  @Test
  @Tag("long")
  void aRocketGroupWithoutTheNameServerComparesNothingAndWarnsOfNothing() throws Exception {
    String address = Broker.ROCKETMQ.address();
    String proxyOnly = address.replaceFirst("namesrv=[^&]*", "namesrv=none");
    try (LoggedWarnings warnings = new LoggedWarnings();
        TwoTeams teams =
            new TwoTeams(
                Broker.ROCKETMQ,
                Names.random(),
                new Logins(address, address, address, proxyOnly))) {
      teams.ensure();
      OutboxRelay relay = teams.startRelay();
      List<String> sent = teams.send("order", 0);
      relay.close();
      teams.startMember(teams.group);
      teams.awaitHandled(sent);

      assertFalse(Patience.holdsWithin(UNTIL_ANY_ALARM, () -> teams.confirmed(teams.group) > 0));
      assertEquals(List.of(), teams.ledger(teams.group).readComparedSources());
      assertEquals(List.of(), warnings.containing("confirmed messages"));
    }
  }

  @Test
  @Tag("long")
  void onRocketAFailingMessageHidesNoLossInAnotherLane() throws Exception {
    try (TwoTeams teams = new TwoTeams(Broker.ROCKETMQ)) {
      startComparing(teams);
      OutboxRelay relay = teams.startRelay();
      teams.send("lost", 0);
      teams.lose(teams.topic, teams.group, 1);
      teams.send("failing", 1, 1);
      relay.close();
      teams.startMember(teams.group, builder -> builder.retry(Retry.forever()));

      teams.awaitGaps("0:1-1 GAP");
      assertFalse(Patience.holdsWithin(UNTIL_ANY_ALARM, () -> teams.gaps(teams.group).size() > 1));
    }
  }

  @Test
  void onRabbitAGroupThatChecksNoWatermarksGetsNoQueueAndDelaysNoRelay() throws Exception {
    try (TwoTeams teams = new TwoTeams(Broker.RABBITMQ)) {
      teams.ensure();
      assertThrows(
          TransportException.class,
          () -> teams.plain.admin().backlog(nameFor(teams.topic), nameFor(teams.group)));

      List<Duration> closes = new ArrayList<>();
      for (int run = 0; run < 3; run++) {
        OutboxRelay relay = teams.startRelay();
        teams.send("order", 0);
        long began = System.nanoTime();
        relay.close();
        closes.add(Duration.ofNanos(System.nanoTime() - began));
      }
      assertTrue(Collections.min(closes).toSeconds() < 3, closes::toString);
    }
  }

  /** The pattern of a listener chooses among the topics that its version lists. */
  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void noPatternBringsAWatermarkToAHandler(Broker broker) throws Exception {
    try (TwoTeams teams = new TwoTeams(broker)) {
      String side = nameFor(teams.topic);
      String listing = broker == Broker.RABBITMQ ? Servers.rabbitmq().address() : broker.address();
      teams.ensure();
      Patience.until("it is listed", () -> matching(listing, "orders.*").contains(teams.topic));
      assertFalse(matching(listing, ".*").contains(side));
      List<String> ofLastRelease = LastRelease.listTopics(listing);
      assertTrue(ofLastRelease.contains(side) && !side.matches("orders.*"));

      Set<String> gaps = ConcurrentHashMap.newKeySet();
      try (LoggedWarnings warnings = new LoggedWarnings();
          var _ = LastRelease.startMember(teams, side, gaps)) {
        for (int run = 0; run < 3; run++) {
          OutboxRelay relay = teams.startRelay();
          teams.send("order", 0);
          relay.close();
        }
        Patience.until("they are skipped", () -> !warnings.containing(UNREADABLE).isEmpty());
        Patience.until(
            "they are acknowledged",
            () -> teams.plain.admin().backlog(side, teams.group).messages() == 0);
        assertEquals(1, warnings.containing(UNREADABLE).size());
      }
      assertEquals(Set.of(), teams.handled);
      assertEquals(Set.of(), gaps);
    }
  }

  private static List<String> matching(String address, String pattern) {
    try (Bowline bowline = Patience.connect(address)) {
      return bowline.admin().topics().stream().filter(topic -> topic.matches(pattern)).toList();
    }
  }

  @Test
  @Tag("long")
  void aMemberOfTheLastReleaseSkipsFewProbesAndItsSuccessorReportsTheLoss() throws Exception {
    try (TwoTeams teams = new TwoTeams(Broker.RABBITMQ);
        LoggedWarnings warnings = new LoggedWarnings()) {
      startComparing(teams);
      OutboxRelay relay = teams.startRelay();
      teams.send("lost", 0, 1, 2, 3);
      teams.lose(teams.topic, teams.group, 4);
      relay.close();
      Set<String> gaps = ConcurrentHashMap.newKeySet();
      ConnectionFactory rabbit = new ConnectionFactory();
      rabbit.setPort(URI.create(teams.logins.owner()).getPort());
      rabbit.setHost(URI.create(teams.logins.owner()).getHost());
      try (var _ = LastRelease.startMember(teams, teams.topic, gaps);
          Connection connection = rabbit.newConnection()) {
        Channel channel = connection.createChannel();
        String probes = channel.queueDeclare().getQueue();
        for (int lane = 0; lane < TwoTeams.LANES; lane++) {
          String queue = RabbitNames.queue(teams.topic, teams.group, lane);
          channel.queueBind(probes, nameFor(teams.topic), RabbitNames.replayRoutingKey(queue));
        }
        teams.startMember(teams.group);
        Patience.until("a probe is skipped", () -> !warnings.containing(UNREADABLE).isEmpty());
        assertFalse(
            Patience.holdsWithin(Duration.ofSeconds(15), () -> countOf(channel, probes) > 25),
            "30 checks send a probe each");
        assertEquals(1, teams.handled.size());
        assertEquals(Set.of(), gaps);
      }

      teams.awaitGaps("0:1-1 GAP", "1:1-1 GAP", "2:1-1 GAP", "3:1-1 GAP");
    }
  }

  private static long countOf(Channel channel, String queue) {
    try {
      return channel.messageCount(queue);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private static void assertNoAlarm(TwoTeams teams, Duration time) {
    assertFalse(
        Patience.holdsWithin(
            time, () -> !teams.reported.isEmpty() || !teams.gaps(teams.group).isEmpty()),
        () -> teams.reported + " " + teams.gaps(teams.group));
  }

  @Test
  void aRecordThatIsNoWatermarkIsSkipped() throws Exception {
    try (TwoTeams teams = new TwoTeams(Broker.KAFKA)) {
      teams.billing.admin().ensure(teams.spec());
      for (String header :
          List.of("", "3;t=" + teams.topic + ";r=x", "3;t=other;r=other,1,0:1-9")) {
        Map<String, String> headers = Map.of(Watermark.HEADER, header);
        Outgoing bad = new Outgoing("id", nameFor(teams.topic), 0, null, headers, new byte[0]);
        Patience.until(
            "it is stored",
            () -> teams.plain.send(bad).handle((receipt, _) -> receipt != null).join());
      }
      startComparing(teams);

      assertEquals(
          List.of("shop"),
          teams.ledger(teams.group).readComparedSources().stream()
              .map(ComparedSource::source)
              .toList());
      List<String> listed = teams.billing.admin().topics();
      assertTrue(listed.contains(teams.topic) && !listed.contains(nameFor(teams.topic)));
    }
  }

  @Test
  void withoutTheTopicOfWatermarksMessagesFlowAndNothingIsCreated() throws Exception {
    try (TwoTeams teams = new TwoTeams(Broker.KAFKA)) {
      for (String topic : List.of(teams.topic, teams.topic + "-dead")) {
        teams
            .billing
            .admin()
            .provide(TopicSpec.of(topic).lanes(TwoTeams.LANES), Provisioning.Mode.MAKE);
      }
      teams.startMember(teams.group);
      OutboxRelay relay = teams.startRelay();
      teams.awaitHandled(teams.send("order", 0));
      relay.close();

      assertThrows(TransportException.class, () -> teams.plain.lanes(nameFor(teams.topic)));
      assertEquals(Set.of(), teams.reported);
    }
  }

  @Test
  @Tag("long")
  void aRelayWithTheSettingOffPublishesNothing() throws Exception {
    try (TwoTeams teams = new TwoTeams(Broker.KAFKA)) {
      teams.billing.admin().ensure(teams.spec());
      OutboxRelay relay = teams.startRelay(false);
      teams.send("order", 0);
      relay.close();

      assertEquals(0, teams.billing.admin().backlog(nameFor(teams.topic), "reader").messages());
    }
  }
}
