// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.RabbitTools;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.access.StoreConnector;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.ReliableProducer;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisGapStore;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.LocalRabbitSetup;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcConnectionPool;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Moves with each real store, and what real brokers refuse. {@code ./demo move} has traffic. */
@Tag("long")
final class MoveServersIT {
  private final String topic = "move-" + UUID.randomUUID();
  private final String dead = topic + "-dead";
  private final TopicSpec spec = TopicSpec.of(topic).lanes(2).groups("billing").deadLetters(dead);

  private static Result move(String from, String to, String... more) {
    return Shell.run(
        Shell.patient(
            Stream.concat(
                    Stream.of(
                        "move",
                        from,
                        to,
                        "--quiet=1s",
                        "--wait=" + Patience.limit().toSeconds() + "s"),
                    Stream.of(more))
                .toArray(String[]::new)));
  }

  private static void assertSays(int status, String text, Result result) {
    assertEquals(status, result.status(), result.toString());
    assertTrue((result.out() + result.err()).contains(text), result.toString());
  }

  private static GapStore gapsIn(String address) {
    DataSource database =
        new StoreConnector(address, Optional.empty(), Optional.empty(), Patience.connect())
            .database();
    JdbcSchema.of(database).create();
    JdbcOutbox.in(database, "idle").beat("stopped", Duration.ofSeconds(1)); // is held too
    return JdbcGapStore.in(database);
  }

  private void deadLetter(Bowline on, Message message) {
    try (ReliableProducer producer = on.producer("shop").open()) {
      producer
          .send(
              message
                  .header(DeadLetterHeaders.GROUP, "billing")
                  .header(DeadLetterHeaders.TOPIC, topic))
          .join();
    }
  }

  private void aGroupMoves(String from, String to, String store, GapStore gaps) {
    List<String> handled = new CopyOnWriteArrayList<>();
    try (Bowline old = Patience.connect(from);
        Bowline fresh = Patience.connect(to)) {
      old.admin().ensure(spec);
      old.consumer(spec, "billing").gapStore(gaps).start(_ -> {});
      deadLetter(old, Message.to(dead).id("order-1").key("anna").header("city", "Köln").text("1"));
      ReliableConsumer early =
          fresh
              .consumer(spec, "billing")
              .gapStore(gaps)
              .start(order ->
                  handled.add(
                      order.id()
                          + " "
                          + order.key().orElse("")
                          + " "
                          + order.headers().get("city")));
      Patience.until("it waits", () -> early.health().status() == Health.Status.DEGRADED);

      assertSays(ExitStatus.OK, "with 1 dead letter\n", move(from, to, topic, "--store", store));

      fresh.replay(dead, "billing").all().run(Patience.limit());
      Patience.until("the letter is replayed", () -> !handled.isEmpty(), early::health);
      assertEquals(List.of("order-1 anna Köln"), handled);
    }
  }

  @Test
  void aGroupIsNotMovedOntoMessagesThatItWouldProcessAgain() {
    String mirrored = "mirrored-" + UUID.randomUUID();
    String oldAddress = "identified://old?cluster=" + mirrored;
    String newAddress = Servers.kafka().address();
    try (Bowline original = Patience.connect(oldAddress);
        Bowline mirror = Patience.connect(newAddress);
        ReliableProducer copier = mirror.producer("mirror").open()) {
      original.admin().ensure(TopicSpec.of(mirrored).lanes(1).groups(mirrored + "-billing"));
      mirror.admin().ensure(TopicSpec.of(mirrored).lanes(1));
      copier.send(Message.to(mirrored).text("processed long ago")).join();

      Result refused =
          Shell.run(Shell.patient("move", oldAddress, newAddress, mirrored, "--quiet=50ms"));

      assertEquals(ExitStatus.PROBLEMS_FOUND, refused.status(), refused::toString);
      assertTrue(refused.err().contains("has no position there"), refused::toString);
      assertTrue(refused.err().contains("to the oldest message if senders"), refused::toString);
      assertEquals(List.of(), mirror.admin().groups(mirrored));
    }
  }

  @Test
  void aGroupInRedisMovesFromKafkaToRabbitMq() {
    String store = Servers.redis().address();
    try (RedisAccess redis = RedisAccess.connect(store)) {
      aGroupMoves(
          Servers.kafka().address(), Servers.rabbitmq().address(), store, RedisGapStore.in(redis));
    }
  }

  @Test
  void aGroupInPostgresMovesBetweenTwoKafkaClusters() {
    String store = Servers.postgres().address();
    try (LocalKafka second = LocalKafka.startNew()) {
      aGroupMoves(Servers.kafka().address(), second.address(), store, gapsIn(store));
    }
  }

  @Test
  void aGroupInMariaDbMovesToAnotherVirtualHostOnceTheUserHasTheRights() {
    String store = Servers.mariaDb().address();
    try (LocalRabbit rabbit = LocalRabbit.startNewest();
        Bowline old = Patience.connect(rabbit.address())) {
      String to = rabbit.address().replace("?", "/other?");
      old.admin().ensure(spec);
      rabbit.control("add_vhost", "other");
      rabbit.control("set_permissions", "-p", "other", "guest", "^$", ".*", ".*");
      Result refused = move(rabbit.address(), to, topic);
      assertSays(ExitStatus.PROBLEMS_FOUND, "set_permissions", refused);
      assertSays(ExitStatus.PROBLEMS_FOUND, "Nothing has been moved.", refused);

      rabbit.control("set_permissions", "-p", "other", "guest", ".*", ".*", ".*");
      aGroupMoves(rabbit.address(), to, store, gapsIn(store));
    }
  }

  /** The procedure of "More lanes" in {@code docs/operation/rabbitmq.md}. */
  @Test
  void aRabbitMqTopicGetsMoreLanesInAnotherVirtualHostAndKeepsItsOrder() throws Exception {
    String store = "jdbc:h2:mem:" + topic;
    JdbcConnectionPool database = JdbcConnectionPool.create(store, "", "");
    List<Received> handled = new CopyOnWriteArrayList<>();
    try (LocalRabbit rabbit = LocalRabbit.startNewest();
        Bowline old = Patience.connect(rabbit.address())) {
      String to = rabbit.address().replace("?", "/wide?");
      rabbit.control("add_vhost", "wide");
      rabbit.control("set_permissions", "-p", "wide", "guest", ".*", ".*", ".*");
      old.admin().ensure(spec);
      JdbcSchema.of(database).create();
      JdbcOutbox outbox = JdbcOutbox.in(database, "shop").keySequences("shop");
      old.consumer(spec, "billing").gapStore(JdbcGapStore.in(database)).start(handled::add);
      OutboxRelay oldRelay = OutboxRelay.of(outbox, old.producer("shop")).start();
      try (oldRelay) {
        appendOrders(outbox, 0);
        Patience.until("the old lanes deliver", () -> !handled.isEmpty());
        assertSays(
            ExitStatus.OK,
            "Moved",
            move(rabbit.address(), to, topic, "--lanes=4", "--store", store));
        appendOrders(outbox, 200);
      }
      try (Bowline wide = Patience.connect(to)) {
        assertThrows(TransportException.class, () -> wide.admin().ensure(spec));
        wide.admin().ensure(spec.lanes(4));
        wide.consumer(spec.lanes(4), "billing")
            .gapStore(JdbcGapStore.in(database))
            .start(handled::add);
        try (OutboxRelay relay =
            OutboxRelay.of(
                    JdbcOutbox.in(database, "shop").keySequences("shop"), wide.producer("shop"))
                .start()) {
          Patience.until("all are handled", () -> handled.size() >= 400, relay::health);
        }
      }
    } finally {
      database.dispose();
    }
    assertEquals(4, handled.stream().map(order -> order.origin().lane()).distinct().count());
    assertEquals(
        IntStream.range(0, 400).boxed().collect(Collectors.groupingBy(n -> n % 50)),
        handled.stream()
            .map(order -> Integer.valueOf(order.text()))
            .collect(Collectors.groupingBy(n -> n % 50)));
  }

  private void appendOrders(JdbcOutbox outbox, int first) throws Exception {
    for (int n = first; n < first + 200; n++) {
      Message order = Message.to(topic).key("customer" + n % 50).text(Integer.toString(n));
      outbox.inTransaction(connection -> outbox.append(connection, order));
    }
  }

  @Test
  void anotherHostNameIsTheSameBroker() {
    for (String address :
        List.of(
            Servers.kafka().address(),
            Servers.rabbitmq().address(),
            Servers.rocketmq().address())) {
      assertSays(
          ExitStatus.WRONG_USAGE,
          "the same broker",
          move(address, address.replaceFirst("127.0.0.1", "localhost"), topic));
    }
  }

  @Test
  void twoNamesOfOneRabbitMqWithoutManagementKeepTheirDeadLetter() {
    String address = Servers.rabbitmq().address().replaceFirst("\\?.*", "");
    try (Bowline old = Patience.connect(Servers.rabbitmq().address())) {
      old.admin().ensure(spec);
      deadLetter(old, Message.to(dead).id("only"));
      String otherName = address.replaceFirst("127.0.0.1", "localhost");

      Result moved = move(address, otherName, topic, "--group=billing", "--dead-letters", dead);

      assertTrue(moved.toString().contains("the same broker"), moved::toString);
      assertEquals(1, old.replay(dead, "billing").summary(Patience.limit()).letters());
    }
  }

  @Test
  void aNameOrALetterThatKafkaRefusesIsNamed() {
    String from = Servers.rabbitmq().address();
    String to = Servers.kafka().address();
    try (Bowline old = Patience.connect(from)) {
      old.admin().ensure(TopicSpec.of(topic + ":eu").lanes(1));
      assertSays(
          ExitStatus.PROBLEMS_FOUND, topic + ":eu", move(from, to, topic + ":eu", "--dry-run"));

      old.admin().ensure(spec);
      assertSays(
          ExitStatus.PROBLEMS_FOUND,
          "name every group",
          move(from.replaceFirst("\\?.*", ""), to, topic));
      byte[] body = new byte[3 << 20];
      new Random(1).nextBytes(body);
      deadLetter(old, Message.to(dead).id("large").body(body));
      assertSays(
          ExitStatus.PROBLEMS_FOUND,
          "Dead letter large",
          move(from, to, topic, "--dead-letters", dead, "--dry-run"));
      assertEquals(1, old.replay(dead, "billing").summary(Patience.limit()).letters());
    }
  }

  @Test
  void anExistingQueueIsNamedAndMovesOnceTheAddressGivesItsGroup() throws Exception {
    String from = Servers.rabbitmq().address();
    String to = "identified://new?cluster=" + topic;
    String queue = topic + "-old";
    RabbitTools.declareTopicExchange(from, topic, queue);

    String property = "queue." + topic + "/GROUP=" + queue;
    assertSays(ExitStatus.PROBLEMS_FOUND, property, move(from, to, topic));
    assertSays(
        ExitStatus.PROBLEMS_FOUND,
        "queue.TOPIC/GROUP=QUEUE",
        move(from.replaceFirst("\\?.*", ""), to, topic, "--group=billing"));

    Result moved = move(from + "&" + property.replace("GROUP", "billing"), to, topic);
    assertSays(ExitStatus.OK, "the consumers of group billing", moved);
    assertSays(ExitStatus.OK, "choose more with --lanes", moved);
  }

  @Test
  void anOutboxMessageForATopicThatKafkaCannotLookUpIsNamed() throws Exception {
    String from = Servers.kafka().address();
    String store = "jdbc:h2:mem:" + topic;
    JdbcConnectionPool database = JdbcConnectionPool.create(store, "", "");
    try (Bowline old = Patience.connect(from)) {
      old.admin().ensure(spec);
      JdbcSchema.of(database).create();
      JdbcOutbox outbox = JdbcOutbox.in(database, "shop");
      outbox.beat("stopped", Duration.ofSeconds(1));
      outbox.inTransaction(
          connection -> outbox.append(connection, Message.to("no topic!").key("anna").text("1")));

      Result refused = move(from, "identified://new?cluster=" + topic, topic, "--store", store);

      assertSays(ExitStatus.PROBLEMS_FOUND, "Outbox shop has topic no topic!", refused);
    } finally {
      database.dispose();
    }
  }

  @Test
  void aGroupOrALetterThatRocketMqRefusesIsNamed() {
    String from = Servers.kafka().address();
    String to = Servers.rocketmq().address();
    try (Bowline old = Patience.connect(from)) {
      old.admin().ensure(spec);
      for (String group : List.of("billing", "billing@eu")) {
        old.consumer(topic, group).fromNewest().start(_ -> {}).close();
      }
      assertSays(ExitStatus.PROBLEMS_FOUND, "billing@eu", move(from, to, topic, "--dry-run"));

      deadLetter(old, Message.to(dead).id("wordy").header("claims", "x".repeat(20_000)).text("1"));
      Result refused = move(from, to, topic, "--skip-group=billing@eu", "--dead-letters", dead);
      assertSays(ExitStatus.PROBLEMS_FOUND, "Dead letter wordy", refused);
      assertSays(ExitStatus.PROBLEMS_FOUND, "Nothing has been moved.", refused);
      assertEquals(1, old.replay(dead, "billing").summary(Patience.limit()).letters());
    }
  }

  @Test
  void aRunningConsumerNoticesAnotherKafkaBehindItsAddress() {
    try (LocalKafka first = LocalKafka.startNew()) {
      aSwitchIsNoticed(first, Servers.kafka());
    }
  }

  @Test
  void aRunningConsumerNoticesAnotherRabbitMqBehindItsAddress() {
    try (LocalRabbit first =
            LocalRabbit.startNewest(LocalRabbitSetup.plain().setting("cluster_name = blue"));
        LocalRabbit second =
            LocalRabbit.startNewest(LocalRabbitSetup.plain().setting("cluster_name = green"))) {
      aSwitchIsNoticed(first, second);
    }
  }

  private void aSwitchIsNoticed(BrokerServer first, BrokerServer second) {
    String store = Servers.redis().address();
    var name = first.proxied().orElseThrow();
    try (RedisAccess redis = RedisAccess.connect(store);
        Bowline service = Patience.connect(name.address());
        Bowline fresh = Patience.connect(second.address())) {
      service.admin().ensure(spec);
      fresh.admin().ensure(spec);
      ReliableConsumer billing =
          service.consumer(spec, "billing").gapStore(RedisGapStore.in(redis)).start(_ -> {});

      URI target = URI.create(second.address());
      name.proxy().leadTo(target.getHost(), target.getPort());
      name.proxy().cutAll();

      Patience.until(
          "it waits",
          () -> billing.health().reason().contains("now leads to another cluster"),
          billing::health);
      assertSays(
          ExitStatus.OK, "Moved", move(first.address(), name.address(), topic, "--store", store));
      Patience.until(
          "it asks for a restart",
          () -> billing.health().reason().contains("restart it"),
          billing::health);
    }
  }

  @Test
  void kafkaAndRabbitMqReportWhetherAGroupHasMembers() {
    for (String address : List.of(Servers.kafka().address(), Servers.rabbitmq().address())) {
      try (Bowline broker = Patience.connect(address)) {
        broker.admin().ensure(spec);
        Supplier<Boolean> hasMembers =
            () -> broker.admin().hasMembers(topic, "billing").value().orElseThrow();
        assertFalse(hasMembers.get(), address);
        ReliableConsumer billing = broker.consumer(spec, "billing").start(_ -> {});
        Patience.until("it has joined", hasMembers::get);
        billing.close();
        Patience.until("it has left", () -> !hasMembers.get());
      }
    }
  }

  @Test
  void aMessageInAnEmptiedQueueIsBlamedOnItsSender() {
    try (Bowline old = Patience.connect(Servers.rabbitmq().address());
        ReliableProducer producer = old.producer("till").open()) {
      old.admin().ensure(spec);
      TopicDrainCheck proof = new TopicDrainCheck(BrokerMoveEndpoint.of(old), spec);
      assertEquals(List.of(), proof.findUnfinishedGroups(false));
      assertTrue(proof.findNewArrivals().isEmpty());

      producer.send(Message.to(topic).key("anna").text("1")).join();

      Patience.until(
          "the sender is named",
          () ->
              !proof.findUnfinishedGroups(false).isEmpty() && proof.findNewArrivals().isPresent());
    }
  }
}
