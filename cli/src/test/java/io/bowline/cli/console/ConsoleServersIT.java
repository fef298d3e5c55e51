// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.Bowline;
import io.bowline.cli.KafkaTools;
import io.bowline.cli.Shell;
import io.bowline.cli.Stores;
import io.bowline.cli.TravellingOrders;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.cli.console.ConsoleVisit.Answer;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.redis.RedisAccess;
import io.bowline.redis.RedisGapStore;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The console on the servers that differ most from those in memory. */
@Tag("long")
final class ConsoleServersIT {
  private final String name = "console-" + UUID.randomUUID();

  @Test
  void outboxesAreFoundInPostgres() throws Exception {
    outboxIsFound(Servers.postgres().address());
  }

  @Test
  void outboxesAreFoundInMariaDb() throws Exception {
    outboxIsFound(Servers.mariaDb().address());
  }

  private void outboxIsFound(String store) throws Exception {
    DataSource database =
        new UrlDatabase(store, Optional.empty(), Optional.empty(), Patience.connect());
    JdbcSchema.of(database).create();
    Stores.parkOne(JdbcOutbox.in(database, name + "-a"));
    Stores.parkOne(JdbcOutbox.in(database, name + "-b"));
    try (ConsoleVisit console =
        new ConsoleVisit(Map.of(), InMemoryBroker.named(name).address(), "--store", store)) {
      console.open("/outbox").says(name + "-a", name + "-b", "too large");
    }
  }

  @Test
  void verdictsThatWaitForAHangingDatabaseDoNotBlameTheBroker() throws Exception {
    String broker = InMemoryBroker.named(name).address();
    String store = TravellingOrders.h2();
    try (BrokerServer other = LocalPostgres.startNew();
        var _ = new LostOrders(broker, store)) {
      other.pause();
      try (ConsoleVisit console =
          new ConsoleVisit(
              Map.of(), broker, "--store", store, "--store", other.address(), "--timeout=1h")) {
        Supplier<String> page = () -> console.send("GET /gaps", "", console.cookie).text();
        Patience.until(
            "the verdicts are overdue",
            () -> page.get().matches(".*Still waiting for (?!jdbc:).*"),
            page);
        assertFalse(page.get().contains("Still waiting for " + broker), page);
      } finally {
        other.resume();
      }
    }
  }

  @Test
  void lettersOnRabbitMqAreReadOnlyOnRequest() {
    String address = Servers.rabbitmq().address();
    String dead = name + "-dead";
    try (Bowline bowline = Patience.connect(address);
        ReliableProducer producer = bowline.producer("shop").open()) {
      bowline.admin().ensure(TopicSpec.of(name).lanes(1).groups("service").deadLetters(dead));
      producer
          .send(
              Message.to(dead)
                  .text("1")
                  .header(DeadLetterHeaders.TOPIC, name)
                  .header(DeadLetterHeaders.REASON, "no account"))
          .join();
      String[] arguments =
          Shell.patient(
              address, name, "--group=service", "--dead-letters=" + dead, "--allow-changes");
      try (ConsoleVisit console = new ConsoleVisit(Map.of(), arguments)) {
        Answer index =
            console
                .open("/dead-letters")
                .says("The broker counts 1 message", "counts as a delivery");
        Answer causes = console.open(index.target("/dead-letters/causes")).says("no account 1");

        Answer question = console.submit(causes.target("/dead-letters/replay"), "");
        console.confirm(question.says("Replay 1 message?")).says("1 message replayed");

        console.open("/", "service " + name + " ≥ 1");
      }
    }
  }

  @Test
  void aSearchOnRabbitMqReadsNoQueueUnlessAsked() throws Exception {
    String address = Servers.rabbitmq().address();
    try (TravellingOrders orders = new TravellingOrders(address, TravellingOrders.h2());
        ConsoleVisit console =
            new ConsoleVisit(
                Map.of(),
                Shell.patient(
                    address,
                    orders.topic,
                    "--group=" + orders.billing,
                    "--dead-letters=" + orders.dead,
                    "--store=" + orders.store))) {
      orders.travel();
      Answer unread =
          console
              .search("Größe bad-kept")
              .says("2 messages wait", "counts as a delivery", "In the recorded letters");
      console
          .submit(unread.target("/search/join"), "")
          .says("2 messages wait", "dead letter no such user", "1 message found");
      console.search("paid").says("applied", "None of these places stores the body");
    }
  }

  @Test
  void aSearchOnKafkaFindsTheLettersOfATopicThatWasNotNamed() {
    Message letter = letter("billing", "4711");
    Message ofNamed = letter("billing", "a").header(DeadLetterHeaders.TOPIC, name + "-other");
    searchOnKafka(List.of(letter, ofNamed), name + "-other", "--dead-letters=" + name + "-dead")
        .says("1 message found", "billing dead letter");
  }

  @Test
  void aSearchOnKafkaFindsALetterBehindAMessageOfAnotherClient() {
    Message foreign = Message.to(name + "-dead").text("of another framework");
    searchOnKafka(List.of(foreign, letter("billing", "4711")), name, name + "-dead")
        .says("1 message found", "billing dead letter");
  }

  /** Sends messages, and searches for 4711 in a console with these arguments. */
  private Answer searchOnKafka(List<Message> messages, String first, String second) {
    String address = Servers.kafka().address();
    try (Bowline bowline = Patience.connect(address);
        ReliableProducer shop = bowline.producer("shop").open()) {
      for (String topic : List.of(name, name + "-dead", name + "-other")) {
        bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
      }
      messages.forEach(message -> shop.send(message).join());
    }
    try (ConsoleVisit console = new ConsoleVisit(Map.of(), Shell.patient(address, first, second))) {
      return console.search("4711");
    }
  }

  private Message letter(String group, String id) {
    return Message.to(name + "-dead")
        .id(id)
        .text("1")
        .header(DeadLetterHeaders.TOPIC, name)
        .header(DeadLetterHeaders.GROUP, group)
        .header(DeadLetterHeaders.REASON, "no account");
  }

  @Test
  void aGroupIsFoundAlthoughRetentionHasKeptTheSizeOfItsTopic() throws Exception {
    String address = Servers.kafka().address();
    String dead = name + "-dead";
    try (Bowline bowline = Patience.connect(address);
        ReliableProducer producer = bowline.producer("shop").open()) {
      bowline.admin().ensure(TopicSpec.of(dead).lanes(1));
      producer.send(letter("billing", "a")).join();
      try (ConsoleVisit console = new ConsoleVisit(Map.of(), Shell.patient(address, dead))) {
        console.open("/dead-letters", "billing", "1 dead letter");
        producer.send(letter("mailer", "b")).join();
        KafkaTools.deleteBefore(address, dead, 1);
        console.open("/dead-letters", "mailer " + dead + " 1 dead letter");
      }
    }
  }

  @Test
  void theMarkOfADiscardedLetterIsNeitherALetterNorAGroup() {
    String address = Servers.kafka().address();
    String dead = name + "-dead";
    try (Bowline bowline = Patience.connect(address);
        ReliableProducer producer = bowline.producer("shop").open()) {
      bowline.admin().ensure(TopicSpec.of(dead).lanes(1));
      producer
          .sendAll(IntStream.range(0, 1_010).mapToObj(i -> letter("billing", "m" + i)).toList())
          .join();
      assertEquals(
          1,
          bowline.replay(dead, "billing").ids(Set.of("m7")).discard(Patience.limit()).discarded());
      assertEquals(1_011, bowline.admin().backlog(dead, "billing.replay").messages());
    }
    try (ConsoleVisit console = new ConsoleVisit(Map.of(), Shell.patient(address, dead))) {
      Answer index = console.open("/dead-letters", "1,009 dead letters");
      assertFalse(index.text().contains("settled"), index::text);
    }
  }

  /**
   * The overview counts the letters of all topics, so this test shares its broker with no other.
   */
  @Test
  void lettersOnRocketMqAreCountedAndReplayed() {
    try (LocalRocket broker = LocalRocket.startNew();
        Bowline bowline = Patience.connect(broker.address());
        ReliableProducer producer = bowline.producer("shop").open()) {
      String group = name + "-billing";
      bowline.admin().ensure(TopicSpec.of(name).lanes(1).groups(group).deadLetters(name + "-dead"));
      producer.sendAll(List.of(letter(group, "a"), letter(group, "b"))).join();
      try (ConsoleVisit console =
          new ConsoleVisit(Map.of(), Shell.patient(broker.address(), "--allow-changes"))) {
        Answer overview = console.open("/", group + " " + name + " 0", "Dead letters 2 1 cause");
        assertFalse(overview.text().matches(".*(Cannot read|Incomplete).*"), overview::text);
        console.open("/audit").says(name);
        Answer causes = console.open("/dead-letters").says("2 dead letters", "no account 2");
        Answer question = console.submit(causes.target("/dead-letters/replay"), "");
        console.confirm(question.says("Replay 2 messages?")).says("2 messages replayed");
        console.open("/dead-letters", "no dead letters");
        console.open("/", group + " " + name + " ≤ 2");
      }
    }
  }

  @Test
  void aGapInRedisIsShownAndDismissed() {
    String broker = InMemoryBroker.named(name).address();
    String store = Servers.redis().address();
    try (Bowline bowline = Patience.connect(broker);
        RedisAccess redis = RedisAccess.connect(store)) {
      bowline.admin().ensure(TopicSpec.of(name).groups("service"));
      GapStore gaps = RedisGapStore.in(redis);
      Stores.missWithoutKeys(gaps, name, "service");
      try (ConsoleVisit console =
          new ConsoleVisit(Map.of(), broker, "--store", store, "--allow-changes")) {
        console.open("/").says("Gaps 1 1 group checked", "no retry store", "no outbox");
        Answer page =
            console.open("/gaps").says("lost 3 messages", "Not all are known", "by their numbers");
        console
            .confirm(console.submit(page.target("/gaps/dismiss"), "reason=accepted"))
            .says("Done");
        assertEquals(List.of(), gaps.gaps(name, "service"));
        console.open("/gaps").says("no gaps");
      }
    }
  }
}
