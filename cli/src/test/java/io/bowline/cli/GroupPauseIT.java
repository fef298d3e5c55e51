// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.bowline.cli.TwoTeams.Broker;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.message.Message;
import io.bowline.mongodb.MongoInbox;
import io.bowline.mongodb.MongoSchema;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacementCodec;
import io.bowline.producer.ReliableProducer;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisGapStore;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.ReleasedBuild;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.bson.Document;
import org.bson.types.Binary;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code bowline pause} stops running instances, on real brokers and stores. */
final class GroupPauseIT {
  private static Shell.Result pause(String store, String group, Duration wait) {
    return Shell.run(
        "pause",
        store,
        group,
        "--reason=release 41",
        "--by=anna",
        "--wait=" + wait.toSeconds() + "s");
  }

  private static void pause(String store, String group) {
    Shell.Result result = pause(store, group, Patience.limit());
    assertEquals(ExitStatus.OK, result.status(), result::toString);
  }

  private static void resume(String store, String group) {
    Shell.Result result = Shell.run("resume", store, group);
    assertEquals(ExitStatus.OK, result.status(), result::toString);
  }

  private static void awaitPaused(ReliableConsumer member) {
    Patience.until(
        "health has the pause",
        () -> member.health().reason().matches("paused for .*: anna has paused .*: release 41.*"),
        member::health);
  }

  @Test
  void onRabbitMqThreeInstancesStopHoldNothingAndGoOnInOrder() throws Exception {
    pauseThreeBusyInstances(Broker.RABBITMQ);
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource(names = {"KAFKA", "ROCKETMQ"})
  void threeInstancesStopAndGoOnInOrder(Broker broker) throws Exception {
    pauseThreeBusyInstances(broker);
  }

  private static void pauseThreeBusyInstances(Broker broker) throws Exception {
    try (TwoTeams teams = new TwoTeams(broker);
        JdbcInbox inbox =
            JdbcInbox.in(teams.billingTables, teams.group)
                .reconcileEvery(Duration.ofSeconds(2))
                .open()) {
      teams.ensure();
      teams.startRelay();
      String store = teams.billingTables.getJdbcUrl();
      Billing billing = new Billing(teams, inbox);
      List<ReliableConsumer> members =
          new ArrayList<>(List.of(billing.start(), billing.start(), billing.start()));
      billing.order(120);
      Patience.until("orders are handled", () -> billing.countHandled() >= 3);

      pause(store, teams.group);
      members.forEach(GroupPauseIT::awaitPaused);
      if (broker == Broker.RABBITMQ) {
        Patience.until(
            "all have left, and the broker has the rest",
            () ->
                teams
                    .plain
                    .admin()
                    .hasMembers(teams.topic, teams.group)
                    .value()
                    .equals(Optional.of(false)));
      }
      members.removeFirst().close();
      members.add(billing.start());
      awaitPaused(members.getLast());
      int handled = billing.countHandled();
      assertTrue(handled < 120, "the pause has found a backlog");
      billing.order(8);
      // Several checks of watermarks and of the group's reconciliation take place meanwhile.
      try (LoggedWarnings warnings = new LoggedWarnings()) {
        assertFalse(
            Patience.holdsWithin(
                Duration.ofSeconds(broker == Broker.ROCKETMQ ? 25 : 6),
                () -> billing.countHandled() > handled || !teams.reported.isEmpty()));
        assertEquals(List.of(), warnings.containing(teams.group));
      }
      if (broker == Broker.KAFKA) { // it would forget the position of a group without members
        assertEquals(
            Optional.of(true), teams.plain.admin().hasMembers(teams.topic, teams.group).value());
      }
      if (broker == Broker.RABBITMQ) {
        Shell.Result removal =
            Shell.run(
                Shell.patient(
                    "tables",
                    "remove-group",
                    broker.address(),
                    teams.topic,
                    teams.group,
                    "--store",
                    store,
                    "--unused"));
        assertTrue(removal.err().contains("is only paused"), removal::toString);
        // It counts probes too, but no delivery that a member holds
        assertTrue(
            teams.plain.admin().backlog(teams.topic, teams.group).messages() >= 128 - handled);
      }

      members.forEach(ReliableConsumer::removeRateLimit);
      resume(store, teams.group);
      Patience.until("all are handled", () -> billing.countHandled() >= 128, billing::countHandled);
      assertEquals(billing.sent, billing.handled);
      assertEquals(Set.of(), teams.reported);
      members.forEach(ReliableConsumer::close);
    }
  }

  /** A member that left would return the finished messages behind an unfinished one. */
  @Tag("long")
  @Test
  void onRocketMqAPauseRepeatsNothingForAGroupWithoutAnInbox() throws Exception {
    try (TwoTeams teams = new TwoTeams(Broker.ROCKETMQ)) {
      teams.plain.admin().ensure(TopicSpec.of(teams.topic).lanes(1).groups(teams.group));
      List<String> ids = IntStream.range(0, 10).mapToObj(n -> "order-" + n).toList();
      ReliableProducer shop = teams.shop.producer("shop").open();
      ids.forEach(id -> shop.send(Message.to(teams.topic).key(id).id(id).text("1")).join());
      AtomicBoolean isFirstStuck = new AtomicBoolean(true);
      List<String> handled = new CopyOnWriteArrayList<>();
      ReliableConsumer member =
          teams
              .billing
              .consumer(teams.topic, teams.group)
              .gapStore(JdbcGapStore.in(teams.billingTables))
              .start(order -> {
                if (order.id().equals(ids.getFirst()) && isFirstStuck.get()) {
                  throw new Postponed("a partner is away");
                }
                handled.add(order.id());
              });
      Patience.until("the others are handled", () -> handled.size() == ids.size() - 1);

      pause(teams.billingTables.getJdbcUrl(), teams.group);
      awaitPaused(member);
      isFirstStuck.set(false);
      // Longer than a received message stays invisible to other members
      assertFalse(Patience.holdsWithin(Duration.ofSeconds(15), () -> handled.size() >= ids.size()));

      resume(teams.billingTables.getJdbcUrl(), teams.group);
      shop.send(Message.to(teams.topic).key("last").id("sentinel").text("1")).join();
      Patience.until(
          "all are handled", () -> handled.containsAll(List.of(ids.getFirst(), "sentinel")));
      assertEquals(ids, handled.stream().filter(id -> !id.equals("sentinel")).sorted().toList());
    }
  }

  /** A slow service that notes the orders of each key. */
  private static final class Billing {
    final Map<String, List<String>> sent = new ConcurrentHashMap<>();
    final Map<String, List<String>> handled = new ConcurrentHashMap<>();
    private final TwoTeams teams;
    private final JdbcInbox inbox;

    Billing(TwoTeams teams, JdbcInbox inbox) {
      this.teams = teams;
      this.inbox = inbox;
    }

    ReliableConsumer start() {
      return teams
          .billing
          .consumer(teams.topic, teams.group)
          .concurrency(2)
          .rateLimit(1)
          .deadLetters(teams.topic + "-dead")
          .onGap(teams.reported::add)
          .start(inbox.handler((order, _) -> note(handled, order.key().orElseThrow(), order.id())));
    }

    void order(int count) {
      int[] lanes = IntStream.range(0, count).map(n -> n % TwoTeams.LANES).toArray();
      List<String> ids = teams.send("order", lanes);
      IntStream.range(0, count).forEach(n -> note(sent, TwoTeams.keyOf(lanes[n]), ids.get(n)));
    }

    private static void note(Map<String, List<String>> idsByKey, String key, String id) {
      idsByKey.computeIfAbsent(key, _ -> new CopyOnWriteArrayList<>()).add(id);
    }

    int countHandled() {
      return handled.values().stream().mapToInt(List::size).sum();
    }
  }

  @Test
  void aTopicThatAReleaseAddsDuringAPauseOnMongoDbWaitsAndMissesNothing() throws Exception {
    String name = "pause_" + UUID.randomUUID().toString().replace("-", "");
    String store = Servers.mongoDb().address().replaceFirst("(//[^/?]*)/?[^?]*", "$1/" + name);
    try (MongoClient client = MongoClients.create(store);
        TwoTeams teams = new TwoTeams(Broker.RABBITMQ)) {
      MongoSchema.create(client, name);
      teams.ensure();
      String refunds = teams.topic + "-refunds";
      teams.plain.admin().ensure(TopicSpec.of(refunds).lanes(1));
      var handler =
          MongoInbox.in(client, name, teams.group)
              .handler((message, _) -> teams.handled.add(message.id()));
      ReliableConsumer ofOrders = teams.billing.consumer(teams.topic, teams.group).start(handler);

      pause(store, teams.group);
      awaitPaused(ofOrders);
      awaitPaused(teams.billing.consumer(refunds, teams.group).start(handler));
      teams.shop.producer("refunds").open().send(Message.to(refunds).id("refund").text("1")).join();
      assertEquals(1, teams.plain.admin().backlog(refunds, teams.group).messages());
      assertEquals(Set.of(), teams.handled);

      // 2.0.0 decodes every document, and selects the result by its topic or its broker.
      List<TopicBrokerPlacement> seenByLastRelease = new ArrayList<>();
      for (Document one : client.getDatabase(name).getCollection("bowline_placement").find()) {
        seenByLastRelease.add(
            TopicBrokerPlacementCodec.read(one.get("state", Binary.class).getData()));
      }
      assertEquals(
          List.of("", teams.topic, refunds),
          seenByLastRelease.stream().map(TopicBrokerPlacement::topic).sorted().toList());
      assertEquals(
          2,
          seenByLastRelease.stream()
              .filter(one -> one.isOn(seenByLastRelease.getFirst().broker()))
              .count());

      resume(store, teams.group);
      teams.awaitHandled(List.of("refund"));
    }
  }

  @Tag("long")
  @Test
  void aGroupThatHasTakenARedisGapStoreIsPausedThereAndItsOutdatedRowsConfirmNothing()
      throws Exception {
    String redisAddress = Servers.redis().address();
    try (RedisAccess redis = RedisAccess.connect(redisAddress);
        TwoTeams teams = new TwoTeams(Broker.KAFKA)) {
      teams.ensure();
      teams.startRelay();
      teams.startMember(teams.group).close();
      ReliableConsumer member =
          teams.startMember(teams.group, builder -> builder.gapStore(RedisGapStore.in(redis)));

      Shell.Result ignored =
          pause(teams.billingTables.getJdbcUrl(), teams.group, Duration.ofSeconds(7));
      assertEquals(ExitStatus.INCONCLUSIVE, ignored.status(), ignored::toString);
      assertTrue(ignored.err().contains("a gap store elsewhere"), ignored::toString);

      pause(redisAddress, teams.group);
      awaitPaused(member);
      List<String> ids = teams.send("order", 0);
      resume(redisAddress, teams.group);
      teams.awaitHandled(ids);
    }
  }

  @Tag("long")
  @Test
  void anInstanceOfTheLastReleaseStartsAndWorksBesideThePause() throws Exception {
    ReleasedBuild.requireFolder();
    try (TwoTeams teams = new TwoTeams(Broker.KAFKA)) {
      teams.ensure();
      teams.startRelay();
      ReliableConsumer member = teams.startMember(teams.group);
      Shell.Result answer = pause(teams.billingTables.getJdbcUrl(), teams.group, Patience.limit());
      assertTrue(
          answer.out().contains("2.0.0 do not know this pause, and go on"), answer::toString);

      try (var _ = LastRelease.startMember(teams, teams.topic, ConcurrentHashMap.newKeySet())) {
        teams.awaitHandled(teams.send("order", 0, 1, 2, 3));
      }
      awaitPaused(member);
    }
  }
}
