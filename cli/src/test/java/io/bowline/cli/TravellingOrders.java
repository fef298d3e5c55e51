// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.bowline.Bowline;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.cli.console.ConsoleVisit;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcDeadLetterRecords;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.OutboxKeys;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.scenario.TopicGrowthScenario;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;

/** Orders of the key anna in every place that {@code bowline find} knows, and one of bert. */
public final class TravellingOrders implements AutoCloseable {
  public final String topic = "orders-" + UUID.randomUUID();
  public final String dead = topic + "-dead";
  public final String billing = topic + "-billing";
  public final String store;
  public final Bowline bowline;
  public final DataSource database;

  private final String broker;
  private final TopicSpec spec = TopicSpec.of(topic).lanes(2).groups(billing).deadLetters(dead);

  public TravellingOrders(String broker, String store) {
    this.broker = broker;
    this.store = store;
    database = new UrlDatabase(store, Optional.empty(), Optional.empty(), Patience.connect());
    JdbcSchema.of(database).create();
    bowline = Patience.connect(broker);
    // With a retention of its own, Kafka keeps the letters that were replayed or discarded.
    bowline.admin().ensure(spec, TopicStorage.defaults().deadLetterRetention(Duration.ofDays(7)));
  }

  public static String h2() {
    return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
  }

  /** The body of the order with this id, with markup and a letter that takes two bytes. */
  public static String body(String id) {
    return "<b>Größe " + id + "</b>";
  }

  public void send(String key, String... ids) {
    try (ReliableProducer shop = bowline.producer("shop").open()) {
      Stream.of(ids)
          .forEach(id -> shop.send(Message.to(topic).key(key).id(id).text(body(id))).join());
    }
  }

  public void send(List<Message> messages) {
    try (ReliableProducer shop = bowline.producer("shop").open()) {
      assertTrue(shop.sendAll(messages).join().allConfirmed());
    }
  }

  /** Starts a console for the topic, its dead letters and the store. */
  public ConsoleVisit openConsole(String... furtherTopics) {
    List<String> words = new ArrayList<>(List.of(broker, topic));
    words.addAll(List.of(furtherTopics));
    words.addAll(List.of("--dead-letters", dead, "--store", store));
    return new ConsoleVisit(Map.of(), Shell.patient(words.toArray(String[]::new)));
  }

  /** Sends three messages of a key, each to another lane as the topic grows; returns the key. */
  public String sendWhileGrowing() {
    String key = TopicGrowthScenario.SLOW_KEY;
    send(key, "first");
    bowline.admin().grow(topic, 4, Duration.ZERO, (_, _) -> {});
    send(key, "second");
    bowline.admin().grow(topic, 8, Duration.ZERO, (_, _) -> {});
    send(key, "third");
    return key;
  }

  /** Lets billing process some orders, and then stops it. */
  public TravellingOrders travel() throws Exception {
    send("bert", "other");
    send("anna", "paid", "bad-kept", "bad-replayed", "bad-discarded", "late");
    JdbcRetryStore retries = JdbcRetryStore.in(database);
    try (JdbcInbox inbox = JdbcInbox.in(database, billing).open();
        ReliableConsumer _ =
            bowline
                .consumer(spec, billing)
                .retry(Retry.attempts(5).backoff(Duration.ofHours(1), Duration.ofHours(1)))
                .retryStore(retries, Duration.ofSeconds(5))
                .start(inbox.handler((order, _) -> bill(order)))) {
      Patience.until("the last is stored", () -> retries.keys(topic, billing).summary().keys() > 0);
      Patience.until("all are acknowledged", () -> backlog(topic, billing) == 0);
    }
    Patience.until("the letters are counted", () -> backlog(dead, billing + ".replay") == 3);
    assertEquals(
        1,
        bowline
            .replay(dead, billing)
            .ids(Set.of("bad-replayed"))
            .onlyToGroup()
            .run(Patience.limit())
            .replayed());
    assertEquals(
        1,
        bowline
            .replay(dead, billing)
            .ids(Set.of("bad-discarded"))
            .recordedIn(JdbcDeadLetterRecords.in(database))
            .discard(Patience.limit())
            .discarded());
    send("anna", "new");
    Patience.until("the new ones are counted", () -> backlog(topic, billing) == 2);
    Message order = Message.to(topic).key("anna");
    JdbcOutbox outbox = JdbcOutbox.in(database, topic).scheduling();
    outbox.inTransaction(
        connection -> outbox.append(connection, order.id("unsent").text(body("unsent"))));
    outbox.inTransaction(connection ->
        outbox.schedule(
            connection,
            order.id("reminder").text(body("reminder")),
            Instant.now().plusSeconds(86_400)));
    JdbcOutbox held = JdbcOutbox.in(database, topic + "-held");
    held.inTransaction(
        connection -> held.append(connection, order.id("parked").text(body("parked"))));
    OutboxKeys.in(database, held.name()).park(topic, "anna", "under review");
    return this;
  }

  private long backlog(String of, String group) {
    return bowline.admin().backlog(of, group).messages();
  }

  private static void bill(Received order) {
    if (order.id().startsWith("bad")) {
      throw new Unprocessable("no such user");
    }
    if (order.id().equals("late")) {
      throw new IllegalStateException("the partner is down");
    }
  }

  public Result find(String... options) {
    return Shell.run(words(options));
  }

  public String[] words(String... options) {
    List<String> words = new ArrayList<>(List.of("find", broker, topic, "--store", store));
    words.addAll(List.of(options));
    if (!broker.startsWith("memory:")) {
      words.add("--dead-letters=" + dead); // a shared server has those of other tests too
    }
    return Shell.patient(words.toArray(String[]::new));
  }

  /** Lets another group fail on an order, with a dead-letter topic that is not named after ours. */
  public void aLetterInASecondTopicIsFound(String... options) {
    String ledger = "ledger-" + UUID.randomUUID();
    TopicSpec ofLedger = TopicSpec.of(topic).lanes(2).groups(ledger).deadLetters(ledger + ".dead");
    bowline.admin().ensure(ofLedger);
    send("carl", "bad-second");
    try (ReliableConsumer _ = bowline.consumer(ofLedger, ledger).start(TravellingOrders::bill)) {
      Patience.until("it is dead", () -> backlog(ledger + ".dead", ledger + ".replay") == 1);
    }
    Result found =
        Shell.run(
            Shell.patient(
                Stream.concat(
                        Stream.of("find", broker, topic, "--id=bad-second", "--json"),
                        Stream.of(options))
                    .toArray(String[]::new)));
    assertTrue(places(found).contains("bad-second DEAD_LETTER"), found::toString);
  }

  /** Fills each table with more rows than a scan reads at once, and finds all by their text. */
  public void eachPageOfATableIsScanned() throws Exception {
    List<Message> messages =
        IntStream.range(0, 1_100)
            .mapToObj(i ->
                Message.to(topic)
                    .key("user-" + i % 2)
                    .id("page-" + i)
                    .text(i % 100 == 99 ? "x".repeat(i * 10) + "Müller" : "Meier"))
            .toList();
    send(messages);
    moveToRetryStore(billing);
    JdbcOutbox outbox = JdbcOutbox.in(database, topic).scheduling();
    outbox.inTransaction(connection -> outbox.append(connection, messages));
    outbox.inTransaction(connection -> {
      for (Message one : messages) {
        outbox.schedule(connection, one, Instant.parse("2100-01-01T00:00:00Z"));
      }
      return messages;
    });
    Result found = find("--text=MÜLLER", "--ignore-case", "--json");
    for (String state : List.of("SCHEDULED", "OUTBOX", "RETRYING")) {
      assertEquals(
          11, places(found).stream().filter(one -> one.endsWith(state)).count(), found::toString);
    }
  }

  /** Lets a group move every message to the retry store. */
  public void moveToRetryStore(String group) {
    try (ReliableConsumer _ =
        bowline
            .consumer(topic, group)
            .retry(Retry.attempts(5).backoff(Duration.ofHours(1), Duration.ofHours(1)))
            .retryStore(JdbcRetryStore.in(database), Duration.ofSeconds(5))
            .start(_ -> {
              throw new IllegalStateException("the partner is down");
            })) {
      Patience.until("all are in the retry store", () -> backlog(topic, group) == 0);
    }
  }

  /** Lets billing make dead letters of the orders of a key, and process all others. */
  public void rejectKey(String key, String deadLetterTopic) {
    try (ReliableConsumer _ =
        bowline
            .consumer(topic, billing)
            .deadLetters(deadLetterTopic)
            .start(order -> {
              if (order.key().equals(Optional.of(key))) {
                throw new Unprocessable("no such user");
              }
            })) {
      Patience.until("all are acknowledged", () -> backlog(topic, billing) == 0);
    }
  }

  /** Finds a dead letter by a line of its layout, and opens the rest of its body. */
  public void aLetterIsFoundAsItIsShown() {
    send(
        List.of(
            Message.to(topic)
                .key("emil")
                .header("tenant", "north")
                .text("{\"customerId\":42,\"note\":\"" + "x".repeat(9_000) + " the end\"}")));
    Patience.until("it is counted", () -> backlog(topic, billing) > 0);
    rejectKey("emil", dead);
    Patience.until("its letter is counted", () -> backlog(dead, billing + ".replay") > 0);
    try (ConsoleVisit console = openConsole()) {
      ConsoleVisit.Answer found = console.search("\"customerId\": 42,");
      if (found.text().contains("Read the dead letters too")) {
        found = console.submit(found.target("/search/join"), "");
      }
      found.says("1 message found", "no such user", "tenant: north", "a part");
      console.submit(found.target("/search/message"), "").says("1 message found", "x the end");
    }
  }

  /** For a broker that stores times. Its clock is that of this machine. */
  public void onlyARangeOfTimeIsFound() {
    send("dora", "before");
    Instant since = awaitNextMillisecond();
    send("dora", "within");
    Instant until = awaitNextMillisecond();
    send("dora", "after");
    Result found = find("--key=dora", "--since=" + since, "--until=" + until, "--json");
    assertEquals(List.of("within WAITING"), places(found), found::toString);
    Instant shown = Instant.parse(found.json().at("/places/0/storedAt").asText());
    assertTrue(!shown.isBefore(since) && shown.isBefore(until), found::toString);
  }

  public static Instant awaitNextMillisecond() {
    Instant next = Instant.ofEpochMilli(System.currentTimeMillis() + 1);
    Patience.until("the clock has advanced", () -> !Instant.now().isBefore(next));
    return next;
  }

  /** The ids and states of an answer in JSON. */
  public static List<String> places(Result found) {
    List<String> places = new ArrayList<>();
    for (JsonNode place : found.json().get("places")) {
      places.add(place.get("id").asText() + " " + place.get("state").asText());
    }
    return places;
  }

  /** For a broker that retains acknowledged messages. */
  public void areAllFound() {
    List<String> groups = bowline.admin().groups(topic);
    Result byKey = find("--key=anna", "--json");
    assertEquals(
        List.of(
            "paid ACKNOWLEDGED",
            "paid APPLIED",
            "bad-kept ACKNOWLEDGED",
            "bad-kept DEAD_LETTER",
            "bad-replayed WAITING",
            "bad-replayed ACKNOWLEDGED",
            "bad-replayed REPLAYED",
            "bad-discarded ACKNOWLEDGED",
            "bad-discarded DISCARDED",
            "late ACKNOWLEDGED",
            "late RETRYING",
            "new WAITING",
            "reminder SCHEDULED",
            "unsent OUTBOX",
            "parked OUTBOX_PARKED"),
        places(byKey),
        byKey::toString);
    assertEquals(ExitStatus.OK, byKey.status(), byKey::toString);
    assertEquals(
        List.of("late ACKNOWLEDGED", "late RETRYING"), places(find("--id=late", "--json")));
    List<String> ofAnna = new ArrayList<>(places(find("--text=Größe", "--json")));
    assertTrue(ofAnna.removeIf(place -> place.startsWith("other ")), ofAnna::toString);
    assertEquals(Set.copyOf(places(byKey)), Set.copyOf(ofAnna));
    for (JsonNode place : find("--key=anna", "--bodies", "--json").json().get("places")) {
      boolean stored = !place.get("state").asText().equals("APPLIED");
      assertEquals(stored ? body(place.get("id").asText()) : "", place.path("body").asText());
    }
    assertEquals(List.of("unsent OUTBOX"), places(find("--text=e unsent", "--json")));
    assertEquals(List.of(), places(find("--text=GRÖßE", "--json")));
    List<String> inAnyCase =
        new ArrayList<>(places(find("--text=GRÖßE", "--ignore-case", "--json")));
    inAnyCase.removeIf(place -> place.startsWith("other "));
    assertEquals(Set.copyOf(ofAnna), Set.copyOf(inAnyCase));
    assertEquals(List.of(), places(find("--text=anna", "--json")), "a key is no part of the body");
    assertEquals(groups, bowline.admin().groups(topic));
    assertEquals(2, backlog(topic, billing));
  }

  @Override
  public void close() {
    bowline.close();
  }
}
