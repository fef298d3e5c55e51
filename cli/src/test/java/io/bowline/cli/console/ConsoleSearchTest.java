// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Shell;
import io.bowline.cli.TravellingOrders;
import io.bowline.cli.console.ConsoleVisit.Answer;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.net.URLEncoder;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The console's search and its view of relays, on a broker and an H2 in memory. */
final class ConsoleSearchTest {
  private static final Pattern STEP = Pattern.compile("class=\"badge\" title=\"[^\"]*\">([^<]*)<");

  private final InMemoryBroker broker = InMemoryBroker.named("search-" + UUID.randomUUID());
  private final TravellingOrders orders =
      new TravellingOrders(broker.address(), TravellingOrders.h2());
  private final JdbcOutbox outbox = JdbcOutbox.in(orders.database, "trades").scheduling();
  private final ConsoleVisit console =
      new ConsoleVisit(
          Map.of(), Shell.patient(broker.address(), "--store", orders.store, "--allow-changes"));

  @AfterEach
  void close() {
    console.close();
    orders.close();
  }

  /** The steps of the messages that a search has found. */
  static List<String> way(Answer result) {
    return STEP.matcher(result.body().substring(result.body().indexOf("<main")))
        .results()
        .map(step -> step.group(1))
        .toList();
  }

  @Test
  void eachPlaceIsFoundByIdByTextAndByKey() throws Exception {
    orders.travel();
    List<String> groups = orders.bowline.admin().groups(orders.topic);
    Map.of(
            "reminder", List.of("scheduled"),
            "unsent", List.of("in the outbox"),
            "parked", List.of("parked in the outbox"),
            "new", List.of("at the broker", "waiting"),
            "late", List.of("at the broker", "in the retry store"),
            "bad-kept", List.of("at the broker", "dead letter"),
            "bad-discarded", List.of("at the broker", "failed, then discarded"),
            "bad-replayed",
                List.of("at the broker", "failed, then replayed", "at the broker", "waiting"),
            "paid", List.of("at the broker", "applied"))
        .forEach((id, expected) -> {
          assertEquals(expected, way(console.search(id)), id);
          assertEquals(expected, way(console.search("Größe " + id + "<")), id);
        });
    Answer byKey = console.search(" anna ").says("9 messages found", TravellingOrders.body("late"));
    assertFalse(byKey.body().contains("<b>") || byKey.text().contains("Not checked"), byKey::text);
    assertEquals(groups, orders.bowline.admin().groups(orders.topic));
  }

  @Test
  void aResultLinksToTheRepairs() throws Exception {
    orders.travel();
    Answer result = console.search("anna");
    console.open(result.target("/outbox/key")).says("under review", "Retry");
    console.open(result.target("/keys/key")).says("the partner is down", "Skip");
    console.open(result.target("/dead-letters/letter")).says("bad-kept", "Replay");
  }

  @Test
  void aCorrectedMessageIsFollowedFromItsOldText() throws Exception {
    orders.travel();
    Answer letter = console.open(console.search("bad-kept").target("/dead-letters/letter"));
    console.confirm(console.submit(letter.target("/dead-letters/correct"), "body=corrected"));
    try (ReliableConsumer _ =
        orders
            .bowline
            .consumer(orders.topic, orders.billing)
            .retry(Retry.attempts(5).backoff(Duration.ofHours(1), Duration.ofHours(1)))
            .retryStore(JdbcRetryStore.in(orders.database), Duration.ofSeconds(5))
            .start(_ -> {})) {
      Patience.until(
          "the replay is stored behind the waiting key",
          () -> orders.bowline.admin().backlog(orders.topic, orders.billing).messages() == 0);
    }
    assertEquals(
        List.of("at the broker", "failed, then replayed", "at the broker", "in the retry store"),
        way(console.search("Größe bad-kept").says("corrected")));
  }

  @Test
  void aCorrectionThatFailsAgainIsFollowedFromItsOldText() throws Exception {
    orders.send("anna", "a");
    failInBilling();
    Answer letter = console.open(console.search("anna").target("/dead-letters/letter"));
    console.confirm(console.submit(letter.target("/dead-letters/correct"), "body=corrected"));
    failInBilling();
    assertEquals(
        List.of("at the broker", "failed, then replayed", "at the broker", "dead letter"),
        way(console.search("Größe")));
  }

  @Test
  void notFoundIsSaidOnlyIfEverythingWasChecked() throws Exception {
    orders.travel();
    console.search("none").says("Not found No message", "kept by an outbox matches");
    try (ConsoleVisit hasty =
        new ConsoleVisit(Map.of(), broker.address(), "--store", orders.store, "--timeout=1s")) {
      broker.kill();
      hasty.search("none").says("Not checked the broker", "Not found in what was checked");
      assertEquals(List.of("in the outbox"), way(hasty.search("Größe unsent")));
    }
  }

  @Test
  void theScansOfATableDoNotGrowWithTheTopics() throws SQLException {
    int forOneTopic = countScansOfASearch();
    IntStream.range(0, 5)
        .forEach(i -> orders.bowline.admin().ensure(TopicSpec.of("topic" + i).groups("stats")));
    assertEquals(List.of(1, 1), List.of(forOneTopic, countScansOfASearch()));
  }

  private int countScansOfASearch() throws SQLException {
    try (Connection connection = orders.database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("set query_statistics false");
      statement.execute("set query_statistics true");
      console.search("none").says("Not found No message");
      try (ResultSet scans =
          statement.executeQuery(
              "select sum(execution_count) from information_schema.query_statistics"
                  + " where sql_statement like '%o.message_key from bowline_outbox_scheduled%'")) {
        assertTrue(scans.next());
        return scans.getInt(1);
      }
    }
  }

  @Test
  void aMessageForATopicThatTheBrokerLacksIsFound() throws Exception {
    outbox.inTransaction(one -> outbox.append(one, Message.to("misspelled").text("order 4711")));
    assertEquals(List.of("in the outbox"), way(console.search("4711")));
    console.search("4711", "&topic=" + orders.topic).says("Not found No message");
  }

  @Test
  void aMessageOfAnotherClientInADeadLetterTopicIsFound() {
    try (ReliableProducer other = orders.bowline.producer("other").open()) {
      other.send(Message.to(orders.dead).text("order 4711")).join();
    }
    console.search("order 4711").says("1 message found", orders.dead, "at the broker");
  }

  @Test
  void aGroupHasAppliedAMessageBeforeAnotherGroupReplayedIt() throws Exception {
    orders.bowline.admin().ensure(TopicSpec.of(orders.topic).lanes(2).groups("loyalty"));
    orders.travel();
    try (JdbcInbox inbox = JdbcInbox.in(orders.database, "loyalty").open();
        ReliableConsumer _ =
            orders.bowline.consumer(orders.topic, "loyalty").start(inbox.handler((_, _) -> {}))) {
      Patience.until(
          "loyalty has applied all",
          () -> orders.bowline.admin().backlog(orders.topic, "loyalty").messages() == 0);
    }
    orders.bowline.replay(orders.dead, orders.billing).all().run(Patience.limit());
    assertEquals(
        List.of("at the broker", "failed, then replayed", "applied", "at the broker", "waiting"),
        way(console.search("bad-kept")));
  }

  @Test
  void anOverdueMessageIsNotGreenAlthoughARelayRuns() throws Exception {
    Instant due = Instant.parse("2100-01-01T00:00:00Z");
    outbox.inTransaction(one -> outbox.schedule(one, Message.to(orders.topic).text("1"), due));
    try (Connection connection = orders.database.getConnection();
        Statement update = connection.createStatement()) {
      update.execute("update bowline_outbox_scheduled set due_at = 0, scheduled_at = 0");
    }
    outbox.beat("first", Duration.ofHours(1));
    console.open("/").says("Outbox 0 unsent waiting for");
  }

  @Test
  void matchesByTextDoNotDisplaceAMatchById() {
    try (ReliableProducer shop = orders.bowline.producer("shop").open()) {
      Message order = Message.to(orders.topic).key("anna");
      shop.send(order.id("17").text("the wanted one")).join();
      shop.sendAll(IntStream.range(0, 30).mapToObj(_ -> order.text("17 beans")).toList()).join();
    }
    String page = console.search("17").says("Not checked", "25 messages found").text();
    int wanted = page.indexOf("the wanted one");
    assertTrue(wanted >= 0 && wanted < page.indexOf("17 beans"), page);
  }

  private void awaitAcknowledged(String group) {
    Patience.until(
        group + " has acknowledged all",
        () -> orders.bowline.admin().backlog(orders.topic, group).messages() == 0);
  }

  /** Lets billing make a dead letter of each message, and delivery store each for a retry. */
  private void failInTwoGroups() {
    orders.bowline.admin().ensure(TopicSpec.of(orders.topic).lanes(2).groups("delivery"));
    failInBilling();
    orders.moveToRetryStore("delivery");
  }

  private void failInBilling() {
    try (ReliableConsumer _ =
        orders
            .bowline
            .consumer(orders.topic, orders.billing)
            .deadLetters(orders.dead)
            .start(_ -> {
              throw new Unprocessable("no such user");
            })) {
      awaitAcknowledged(orders.billing);
    }
  }

  @Test
  void eachShownMessageOfABusyKeyHasItsFailures() {
    orders.send("anna", IntStream.range(0, 80).mapToObj(i -> "m" + i).toArray(String[]::new));
    failInTwoGroups();
    List<String> steps = way(console.search("anna").says("m79"));
    assertEquals(Set.of("at the broker", "dead letter", "in the retry store"), Set.copyOf(steps));
    assertEquals(25, Collections.frequency(steps, "at the broker"));
  }

  @Test
  void aMessageInARangeOfTimeHasItsLaterFailures() {
    orders.send("anna", "early");
    Instant until = TravellingOrders.awaitNextMillisecond();
    orders.send("anna", "late");
    failInTwoGroups();
    Answer result = console.search("", "&until=" + until + "&zone=Asia/Tokyo");
    assertEquals(
        Set.of("at the broker", "dead letter", "in the retry store"),
        Set.copyOf(way(result.says("1 message found until", "(Asia/Tokyo)", "early"))));
    Answer refused = console.send("GET /search/start?q=a&since=noon", "", console.cookie);
    assertEquals(400, refused.says("write it like 2030-01-31 14:00").status());
  }

  @Test
  void aMessageThatReusesAnIdIsNotCalledApplied() {
    try (ReliableProducer shop = orders.bowline.producer("shop").open()) {
      Message payment = Message.to(orders.topic).key("anna").id("payment");
      shop.send(payment.text("requested")).join();
      shop.send(payment.text("cancelled")).join();
    }
    try (JdbcInbox inbox = JdbcInbox.in(orders.database, orders.billing).open();
        ReliableConsumer _ =
            orders
                .bowline
                .consumer(orders.topic, orders.billing)
                .start(inbox.handler((_, _) -> {}))) {
      awaitAcknowledged(orders.billing);
    }
    assertEquals(List.of("at the broker", "applied"), way(console.search("requested")));
    assertEquals(
        List.of("at the broker", "id recorded", "possibly skipped"),
        way(console.search("cancelled")));
  }

  @Test
  void aConsoleForNamedTopicsReadsOtherDeadLetterTopics() {
    orders.aLetterInASecondTopicIsFound();
    try (ConsoleVisit named =
        new ConsoleVisit(
            Map.of(),
            Shell.patient(broker.address(), orders.topic, "--dead-letters", orders.dead))) {
      named.search("bad-second").says("dead letter no such user");
    }
  }

  @Test
  void aTopicWithoutAGroupOrAMatchNeedsNoInbox() {
    orders.bowline.admin().ensure(TopicSpec.of("archive.dead"));
    orders.send("anna", "a");
    Answer result = console.search("Größe").says("1 message found");
    assertFalse(result.text().contains("inboxes and dedupe stores"), result::text);
  }

  @Test
  void whatPeopleTypeIsFoundInEachPlace() throws Exception {
    Message order =
        Message.to(orders.topic)
            .key("anna")
            .type("order.placed")
            .header("trace", "Trace-17")
            .text("{\"name\":\"Müller\",\"city\":\"K\\u00f6ln\",\"item\":\"27\\\" screen\"}");
    try (ReliableProducer shop = orders.bowline.producer("shop").open()) {
      shop.send(order).join();
    }
    failInTwoGroups();
    outbox.inTransaction(one -> outbox.append(one, order));
    outbox.inTransaction(one -> outbox.schedule(one, order, Instant.parse("2100-01-01T00:00:00Z")));
    for (String term : List.of("müller", "köln", "27\" screen", "trace-17", "ANNA")) {
      assertEquals(
          Set.of(
              "scheduled", "in the outbox", "at the broker", "dead letter", "in the retry store"),
          Set.copyOf(way(console.search(term).says("3 messages found", "type order.placed"))),
          term);
    }
    assertTrue(console.search("köln").body().contains("<mark>K\\u00f6ln</mark>"));
    console.search("no such user").says("Not found");
  }

  @Test
  void eachShownLineFindsItsMessageAgain() {
    Message order = Message.to(orders.topic).key("anna");
    orders.send(
        List.of(
            order
                .id("json")
                .header("app:tenant", "north\tgate")
                .text("{\"customerId\":42,\"tags\" : [ ],\"note\":\"a: \\\"b\\\", \u202ec\"}"),
            order.id("long").text("y".repeat(5_000) + " lost " + "z".repeat(5_000)),
            order.id("binary").body(new byte[] {0, 1, 2, 3, 4, 5, 6, 7, -1})));
    Answer shown = console.search("anna");
    for (String line :
        List.of(
            "\"customerId\": 42,",
            "\"tags\": [],",
            "{ \"customerId\": 42, \"tags\"",
            "\"note\": \"a: \\\"b\\\", \\u202ec\"",
            "app:tenant: north\\x09gate",
            "yyy…",
            "0001020304050607ff")) {
      shown.says(line);
      console.search(line).says("1 message found");
    }
    console.search("\"customerId\": 4 2").says("Not found");
    console.search("TENANT: north").says("1 message found");
    console.search("001020304050607ff").says("1 message found");
    console.search("app:tenant").says("Not found");
  }

  @Test
  void aFoundMessageShowsItsHeadersAndMoreOfItsBody() {
    orders.aLetterIsFoundAsItIsShown();
  }

  @Test
  void matchesInHeadersComeLastAlsoIfTheyFailedOrFillOtherTopics() {
    orders.send(List.of(Message.to(orders.topic).key("anna").text("order 4711")));
    for (int i = 0; i < 9; i++) {
      String topic = i == 0 ? orders.topic : "earlier-" + i;
      orders.bowline.admin().ensure(TopicSpec.of(topic).lanes(2).groups(orders.billing));
      orders.send(Collections.nCopies(30, Message.to(topic).key("bert").header("trace", "a4711f")));
    }
    orders.rejectKey("bert", orders.dead);
    String page = console.search("4711").says("order 4711", "further matches in headers").text();
    assertTrue(page.indexOf("order 4711") < page.indexOf("a4711f"), page);
  }

  @Test
  void aShownTimeIsInTheChosenZoneAndFindsItsMessage() {
    orders.send("anna", "a");
    String page = console.search("anna", "&zone=Asia/Tokyo").text();
    String time =
        Pattern.compile("\\S+ \\S+\\+09:00")
            .matcher(page)
            .results()
            .findFirst()
            .orElseThrow()
            .group();
    TravellingOrders.awaitNextMillisecond();
    console
        .search("", "&until=now&since=" + URLEncoder.encode(time, UTF_8))
        .says("1 message found");
  }

  @Test
  void aLetterIsLaidOutAndItsCorrectionIsStoredAsTyped() {
    orders.send(List.of(Message.to(orders.topic).key("anna").text("{\"sum\":1.10}")));
    failInBilling();
    Answer letter = console.open(console.search("anna").target("/dead-letters/letter"));
    letter.says("{ \"sum\": 1.10 }", "Corrected body {\"sum\":1.10}");
    String typed = "{\"sum\" :\n 2.50}";
    console.confirm(
        console.submit(
            letter.target("/dead-letters/correct"), "body=" + URLEncoder.encode(typed, UTF_8)));
    assertEquals(
        typed, orders.find("--text=2.50", "--bodies", "--json").json().findValue("body").asText());
  }

  @Test
  void badInputShowsItsFormAgain() throws Exception {
    orders.travel();
    Answer search =
        console.send("GET /search/start?q=%3Cb%3E&until=noon&range=1", "", console.cookie);
    assertHasMarkup(
        search.says("2030-01-31"), "value=\"&lt;b&gt;\"", "value=\"noon\"", "\"1\" selected");
    assertHasMarkup(
        console.search("anna", "&zone=Berlin").says("like Europe/Berlin"), "value=\"Berlin\"");
    Answer group = console.send("GET /dead-letters/causes?topic=typed&group=+", "", console.cookie);
    assertHasMarkup(group.says("such as billing"), "name=\"topic\" value=\"typed\"");
    console.open("/dead-letters/causes?topic=missing&group=g").says("such as orders.dead");
    console.open("/keys/key?topic=t&group=g&key=missing").says("such as customer-42");
    for (String path : List.of("/gaps/dismiss", "/keys/edit", "/outbox/correct")) {
      Answer refused =
          console.send(
              "POST " + path + "?topic=t&group=g&gap=1&key=k&id=1&outbox=o&parked=p",
              "reason=+&body=+",
              console.cookie,
              console.origin);
      assertEquals(400, refused.says("must not be empty", "such as").status());
    }
    Answer failed =
        console.submit("/outbox/correct?outbox=trades&parked=00&id=1", "body=%3Cb%3E&source=typed");
    assertHasMarkup(failed.says("Nothing was changed"), "&lt;b&gt;</textarea>", "value=\"typed\"");

    String correct = "/dead-letters/correct";
    Answer letter = console.open(console.search("bad-kept").target("/dead-letters/letter"));
    Answer blank =
        console.send("POST " + letter.target(correct), "body=+", console.cookie, console.origin);
    console.confirm(console.submit(blank.target(correct), "body=1")).says("1 message replayed");
    console
        .submit(blank.target(correct), "body=too+late")
        .says("Nothing to change", "100} too late");
  }

  private static void assertHasMarkup(Answer page, String... parts) {
    for (String part : parts) {
      assertTrue(page.body().contains(part), () -> "No " + part + " in: " + page.body());
    }
  }

  @Test
  void aControlOfTheTextDirectionIsShownAsAnEscape() {
    try (ReliableProducer shop = orders.bowline.producer("shop").open()) {
      shop.send(Message.to(orders.topic).key("\u202e12").text("sum \u202e1000")).join();
    }
    failInBilling();
    Answer result = console.search("sum");
    for (Answer page : List.of(result, console.open(result.target("/dead-letters/letter")))) {
      assertFalse(page.says("\\u202e1000").text().contains("\u202e"), page::text);
    }
  }

  @Test
  void aRunningSearchShowsItsProgressAndCanBeCancelled() {
    orders.send("anna", "a");
    try (ConsoleVisit patient = new ConsoleVisit(Map.of(), Shell.patient(broker.address()))) {
      patient.open("/");
      broker.pause();
      String result =
          patient.send("GET /search/start?q=anna", "", patient.cookie).header("Location");
      Answer running =
          patient.sendVerbatim("GET " + result, "", patient.cookie).says("Listing the topics");
      String cancel = running.target("/search/cancel");
      assertEquals(405, patient.send("GET " + cancel, "", patient.cookie).status());
      assertEquals(
          303, patient.send("POST " + cancel, "", patient.cookie, patient.origin).status());
      broker.resume();
      patient
          .open(cancel.replace("/cancel", ""))
          .says(orders.topic + " : the search was cancelled", "Not found in what was checked");
    }
  }

  @Test
  void aSearchNeedsTheAccessOfEveryOtherPageAndATerm() {
    assertEquals(
        console.send("GET /dead-letters", "").status(),
        console.send("GET /search/start?q=anna", "").status());
    for (String query : List.of("q=+", "q=" + "x".repeat(1_001), "topic=a")) {
      assertEquals(400, console.send("GET /search/start?" + query, "", console.cookie).status());
    }
    assertEquals(404, console.send("GET /search?run=1", "", console.cookie).status());
  }

  @Test
  void anOutboxWithWaitingMessagesAndNoRelayIsNeverGreen() throws Exception {
    outbox.inTransaction(one -> outbox.append(one, Message.to(orders.topic).text("1")));
    outbox.beat("crashed", Duration.ofMillis(1));
    Answer page = console.open("/outbox", "No relay is running", "crashed silent none about");
    assertFalse(page.body().replaceFirst("(?s).*<main", "").contains("good"), page::body);
    console.open("/", "Outbox No relay for outbox trades; 1 unsent");
    String line = new Shell().onTerminal().execute("outbox", "list", orders.store, "trades").out();
    assertTrue(line.startsWith("\u001b[31m") && line.contains("no relay is running"), line);
  }

  @Test
  void aRunningRelayIsShownWithItsLanes() throws Exception {
    outbox.inTransaction(one -> outbox.append(one, Message.to(orders.topic).text("1")));
    outbox.beat("first", Duration.ofHours(1));
    outbox.take("first", 3, Duration.ofHours(1));
    console.open("/outbox", "first running 0–2 about", "lanes have no relay");
    Shell.Result listed = Shell.run("outbox", "list", orders.store, "trades", "--json");
    assertEquals("[0,1,2]", listed.json().at("/relays/0/lanes").toString());
    assertFalse(Shell.run("outbox", "list", orders.store, "trades").out().contains("no relay"));
  }

  @Test
  void anOutboxWithOnlyScheduledMessagesShowsThatItHasNoRelay() throws Exception {
    Instant due = Instant.parse("2100-01-01T00:00:00Z");
    outbox.inTransaction(one -> outbox.schedule(one, Message.to(orders.topic).text("1"), due));
    console.open("/outbox", "trades", "No relay is running");
    console.open("/", "Outbox 0 unsent no relay in outbox trades");
    String line =
        new Shell().onTerminal().execute("outbox", "scheduled", orders.store, "trades").out();
    assertTrue(line.contains("\u001b[33m") && line.contains("no relay is running"), line);
  }

  @Test
  void credentialsInHeadersAreMaskedAlsoIfTheyMatch() {
    Map<String, String> headers =
        Map.of(
            "Authorization",
            "Bearer hidden-4711",
            "X-Api-Key",
            "hidden",
            "cookie",
            "hidden",
            "author",
            "Bert");
    orders.send(List.of(Message.to(orders.topic).key("anna").headers(headers).text("order")));
    for (String term : List.of("anna", "4711")) {
      String page = console.search(term).says("Authorization: ***", "author: Bert").text();
      assertFalse(page.contains("hidden"), page);
    }
  }
}
