// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;
import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.LoggedChanges;
import io.bowline.cli.Shell;
import io.bowline.cli.Stores;
import io.bowline.cli.StoringGroup;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.cli.console.ConsoleVisit.Answer;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.cli.terminal.Terminal;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.ReliableProducer;
import io.bowline.retrystore.StoredKey;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The console, on a broker and an H2 in memory. */
final class ConsoleTest {
  private static final String MARKUP = "</textarea><img src=x>\"'";
  private static final List<String> SECTIONS =
      List.of("/", "/dead-letters", "/keys", "/outbox", "/gaps", "/sources", "/audit");
  private static final List<String> ACTIONS =
      List.of(
          "/dead-letters/replay",
          "/dead-letters/correct",
          "/dead-letters/discard",
          "/keys/retry",
          "/keys/skip",
          "/keys/edit",
          "/outbox/retry",
          "/outbox/correct",
          "/outbox/drop",
          "/gaps/repair",
          "/gaps/close",
          "/gaps/resend",
          "/gaps/dismiss",
          "/confirm");

  private final InMemoryBroker broker = InMemoryBroker.named("console-" + UUID.randomUUID());
  private final String store = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
  private final DataSource database =
      new UrlDatabase(store, Optional.empty(), Optional.empty(), Patience.connect());
  private final JdbcOutbox outbox =
      JdbcOutbox.in(database, "trades").keySequences("trade-service").keepSent(Duration.ofDays(1));
  private final LoggedChanges log = new LoggedChanges();

  @AfterEach
  void close() {
    log.close();
  }

  private ConsoleVisit console(String... arguments) {
    return new ConsoleVisit(Map.of(), arguments);
  }

  private ConsoleVisit changing(String address) {
    JdbcSchema.of(database).create();
    return console(address, "--store", store, "--allow-changes", log.by());
  }

  private static Message letter(String id, String reason) {
    return Message.to("dead")
        .id(id)
        .text("body of " + id)
        .header(DeadLetterHeaders.TOPIC, "beans")
        .header(DeadLetterHeaders.GROUP, "service")
        .header(DeadLetterHeaders.REASON, reason);
  }

  private void send(Message... messages) {
    try (Bowline bowline = Bowline.connect(broker.address());
        ReliableProducer producer = bowline.producer("shop").open()) {
      bowline.admin().ensure(TopicSpec.of("beans").groups("service").deadLetters("dead"));
      assertTrue(producer.sendAll(List.of(messages)).join().allConfirmed());
    }
  }

  private List<String> bodies(String topic) {
    return broker.stored(topic).stream()
        .map(one -> new String(one.body(), UTF_8))
        .filter(body -> !body.isEmpty())
        .toList();
  }

  private static Answer firstLetter(ConsoleVisit console) {
    Answer list = console.open(console.open("/dead-letters").target("/dead-letters/list"));
    return console.open(list.target("/dead-letters/letter"));
  }

  @Test
  void aCauseIsShownByARealReason() {
    send(
        letter("a", "no answer within 500 ms"),
        letter("b", "no answer within 500 ms"),
        letter("c", "no user 17"),
        letter("d", "no user 18"));
    try (ConsoleVisit console = console(broker.address())) {
      console.open("/dead-letters").says("within 500 ms 2", "no user 17 (and similar) 2");
    }
  }

  @Test
  void emptyPagesSayWhatTheyWouldShow() {
    try (ConsoleVisit console = console(broker.address())) {
      List<String> texts =
          List.of(
              "No groups",
              "No dead letters",
              "No retry store",
              "No outbox",
              "No group is checked",
              "No group is compared",
              "No topics");
      for (int i = 0; i < texts.size(); i++) {
        console.open(SECTIONS.get(i)).says(texts.get(i), "read-only");
      }
      List.of("/console.css", "/console.js", "/icon.svg").forEach(console::open);
      assertEquals(404, console.send("GET /top.mustache", "", console.cookie).status());
    }
  }

  @Test
  void theOverviewCountsBacklogsAndSaysWhenItIsCutOff() {
    send(Message.to("beans").text("1"), Message.to("beans").text("2"), letter("a", "no account"));
    try (ConsoleVisit console = console(broker.address(), "--timeout=1s")) {
      Answer overview =
          console.open("/").says("service beans 2", "Dead letters 1 1 cause", "connected");
      assertTrue(overview.body().contains("class=\"line\" d=\"M0.0 80.0"), overview::body);
      console.open("/audit").says("beans", "Unverified");
      broker.kill();
      console.open("/", "Cut off from", "service beans –");
      broker.start();
      console.open("/", "connected", "service beans 2");
    }
  }

  @Test
  void aPageThatHasWaitedForTheFirstCountSaysThatItIsConnected() {
    send(Message.to("beans").text("1"));
    ConsoleSettings.Named none = new ConsoleSettings.Named(List.of(), List.of(), List.of(), "");
    Supplier<Bowline> connectWhileAPageWaits =
        () -> {
          Patience.until(
              "a page waits for the first count",
              () ->
                  Thread.getAllStackTraces().values().stream()
                      .flatMap(Stream::of)
                      .anyMatch(frame -> frame.getMethodName().equals("awaitTopology")));
          return Bowline.connect(broker.address());
        };
    try (Console console =
        Console.start(
            new ConsoleSettings(
                broker.address(),
                connectWhileAPageWaits,
                List.of(),
                none,
                0,
                Patience.limit(),
                Optional.empty(),
                text -> text))) {
      URI link = URI.create(console.link());
      Answer admitted = RunningConsole.send(link.getPort(), "GET /?" + link.getQuery(), "");
      String cookie = "Cookie: " + admitted.header("Set-Cookie").split(";", -1)[0];
      Patience.until(
          "the backlog is shown",
          () -> {
            String page =
                RunningConsole.send(
                        link.getPort(), "GET " + admitted.header("Location"), "", cookie)
                    .text();
            assertFalse(page.contains("service beans 1") && page.contains("connecting"), page);
            return page.contains("service beans 1");
          });
    }
  }

  @Test
  void theOutboxTileGivesEachOutboxItsOwnNumbers() throws Exception {
    JdbcSchema.of(database).create();
    Stores.parkOne(outbox);
    outbox.beat("relay", Patience.limit());
    JdbcOutbox refunds = JdbcOutbox.in(database, "refunds");
    refunds.inTransaction(connection -> refunds.append(connection, Message.to("beans").text("1")));
    try (ConsoleVisit console = changing(broker.address())) {
      console.open("/").says("No relay for outbox refunds; 1 unsent; 1 parked in outbox trades");
    }
  }

  @Test
  void aMessageThatIsTooLargeIsParkedAgainUntilItsBodyIsReplaced() throws Exception {
    send(letter("a", "why"));
    JdbcSchema.of(database).create();
    broker.limitMessages(50_000);
    Message large = Message.to("beans").key("anna").header("note", "old").text("x".repeat(100_000));
    outbox.inTransaction(connection -> outbox.append(connection, large));
    try (ConsoleVisit console = changing(broker.address());
        Bowline bowline = Bowline.connect(broker.address());
        var _ = OutboxRelay.of(outbox, bowline.producer("trade-service")).start()) {
      Answer key = console.open(console.open("/outbox", "Parked key").target("/outbox/key"));

      Answer retried = console.confirm(console.submit(key.target("/outbox/retry"), ""));
      assertFalse(retried.says("Parked again").text().contains("Done"), retried::text);
      String correct = key.target("/outbox/correct");
      console.submit(correct, "body=&without=other").says("has no header other");
      console
          .confirm(console.submit(correct, "body=&header=note%3Dnew").says("with its own body"))
          .says("Parked again");
      console
          .confirm(console.submit(correct, "body=small&header=&without="))
          .says("Done", "The broker has confirmed");

      assertEquals(List.of("small"), bodies("beans"));
      assertTrue(
          broker.stored("beans").stream().anyMatch(one -> "new".equals(one.headers().get("note"))));
    }
  }

  @Test
  void aTypedKeyFindsTheOneThatLooksLikeIt() {
    send(
        letter("blank", "why").key("anna "),
        letter("plain", "why").key("bert"),
        letter("marks", "why").key("carl").text("Mu\u0308ller"),
        letter("letter", "why").key("dora").text("M\u00fcller"));
    try (ConsoleVisit console = changing(broker.address())) {
      String list = "/dead-letters/list?topic=dead&group=service&key=";
      console.open(list + "anna").says("blank", "1 to 1 of 1");
      Answer ofBert = console.open(list + "bert%20").says("plain", "1 to 1 of 1");
      console.submit(ofBert.target("/dead-letters/discard"), "").says("Discard 1 message?");
      console.open(list + "emil").says("No dead letters match");

      console.search("anna").says("1 message found");
      console.search("Mu\u0308ller").says("2 messages found");
      console.search("m\u00fcller").says("2 messages found");
    }
  }

  @Test
  void aPagePastTheEndShowsTheLastOne() {
    send(IntStream.range(0, 60).mapToObj(i -> letter("m" + i, "why")).toArray(Message[]::new));
    try (ConsoleVisit console = console(broker.address())) {
      console.open("/dead-letters/list?topic=dead&group=service&page=7").says("51 to 60 of 60");
    }
  }

  @Test
  void theAuditSaysWhenItLacksTopicsOrCannotBeDone() {
    send(letter("a", "why"));
    try (ConsoleVisit console = console(broker.address(), "beans")) {
      console.open("/").says("Audit Unverified", "not all topics");
      console.open("/audit").says("not all topics");
    }
    broker.kill();
    try (ConsoleVisit console = console(broker.address(), "beans", "--timeout=1s")) {
      console.open("/", "Cut off", "Audit – not known");
    }
  }

  @Test
  void aConfirmationChangesOnlyTheCountedLettersAndOnlyOnce() {
    send(letter("a", "no account"), letter("b", "no account"), letter("c", "timeout"));
    try (ConsoleVisit console = changing(broker.address())) {
      Answer causes =
          console.open("/dead-letters").says("3 dead letters", "no account 2", "timeout 1");
      Answer question =
          console
              .submit(causes.target("/dead-letters/replay"), "")
              .says("Replay 2 messages?", "such as: no account");
      assertEquals(List.of(), bodies("beans"));
      send(letter("late", "no account"));

      console.confirm(question).says("2 messages replayed");
      console.confirm(question).says("2 messages replayed");

      assertEquals(List.of("body of a", "body of b"), bodies("beans").stream().sorted().toList());
      assertTrue(
          broker.stored("beans").stream()
              .filter(one -> one.body().length > 0)
              .allMatch(one -> one.headers().containsKey(DeadLetterHeaders.REPLAY_FOR)));
      assertFalse(console.open("/dead-letters").says("2 dead letters").text().contains("settled"));
      assertEquals(1, log.all().stream().filter(line -> line.endsWith("started")).count());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"replay", "discard"})
  void aConfirmationLeavesALetterThatHasFailedAgain(String action) {
    send(letter("a", "no account"));
    try (ConsoleVisit console = changing(broker.address())) {
      Answer causes = console.open("/dead-letters");
      Answer stale =
          console.submit(causes.target("/dead-letters/" + action), "").says("1 message?");
      console
          .confirm(console.submit(causes.target("/dead-letters/replay"), ""))
          .says("1 message replayed");
      send(letter("a", "no account").header(DeadLetterHeaders.REPLAYS, "1"));
      console.confirm(stale).says("0 messages", "You confirmed 1 message");
      assertEquals(List.of("body of a"), bodies("beans"));
      console.open("/dead-letters").says("1 dead letter");
    }
  }

  @Test
  void aConfirmationLeavesAStoredKeyThatHasChanged() {
    try (StoringGroup group = new StoringGroup(store)) {
      group.store("anna", "bad", "bad too");
      try (ConsoleVisit console = changing(InMemoryBroker.named(group.topic).address())) {
        String retry = "/keys/retry?group=billing&key=anna&topic=" + group.topic;
        Answer stale = console.submit(retry, "").says("Retry 2 messages?");
        assertTrue(group.keys.skip("anna", "anna-1"));
        awaitParked(group, key -> key.messageId().equals("anna-2"));
        console.confirm(stale).says("Nothing was changed", "waits for another message");

        stale = console.submit(retry, "").says("Retry 1 message?");
        group.reason = "another reason";
        assertTrue(group.keys.retry("anna"));
        awaitParked(group, key -> key.reason().contains("another reason"));
        console.confirm(stale).says("Nothing was changed", "was tried again");
        assertEquals(List.of(), log.all());
      }
    }
  }

  private static void awaitParked(StoringGroup group, Predicate<StoredKey> as) {
    Patience.until(
        "the key is parked again",
        () -> group.keys.find("anna").filter(StoredKey::isParked).filter(as).isPresent());
  }

  @ParameterizedTest
  @ValueSource(strings = {"retry", "correct", "drop"})
  void aConfirmationLeavesAKeyOfAnOutboxThatWasParkedAgain(String action) throws Exception {
    JdbcSchema.of(database).create();
    Stores.parkOne(outbox);
    try (ConsoleVisit console = changing(broker.address())) {
      Answer key = console.open(console.open("/outbox").target("/outbox/key"));
      Answer stale = console.submit(key.target("/outbox/" + action), "source=trade-service&body=7");
      assertTrue(outbox.unpark(outbox.parked(1).getFirst().token()));
      Stores.parkAll(outbox, "still too large");
      console.confirm(stale).says("has changed since the dry run");
      assertEquals(2, outbox.parked(9).size());
    }
  }

  @Test
  void lettersAreCorrectedAndDiscarded() {
    send(letter("a", "no account"), letter("b", "no account"), letter("c", "no account"));
    try (ConsoleVisit console = changing(broker.address())) {
      Answer question =
          console.submit(
              firstLetter(console).target("/dead-letters/correct"), "body=good%0D%0Aone");
      console.confirm(question.says("Correct and replay 1 message?")).says("1 message replayed");
      question = console.submit(console.open("/dead-letters").target("/dead-letters/discard"), "");
      console
          .confirm(question.says("Discard 2 messages?", "cannot be undone"))
          .says("2 messages discarded");

      console.open("/dead-letters").says("no dead letters");
      assertEquals(List.of("good\none"), bodies("beans"));
    }
  }

  @Test
  void parkedKeysAreCorrectedSkippedAndRetried() {
    try (StoringGroup group = new StoringGroup(store)) {
      group.store("anna", "bad").store("bert", "bad", "second").store("carl", "bad code", "last");
      try (ConsoleVisit console = changing(InMemoryBroker.named(group.topic).address())) {
        console.open("/keys").says("3 keys with 5 messages, 3 parked");
        String key = "/keys/key?group=billing&topic=" + group.topic + "&key=";

        console.confirm(
            console
                .submit(console.open(key + "anna").target("/keys/edit"), "body=good")
                .says("Correct and retry 1 message?"));
        group.awaitHandled("good");
        console.confirm(
            console
                .submit(console.open(key + "bert").target("/keys/skip"), "")
                .says("Skip 1 message?"));
        group.awaitHandled("good", "second");
        group.repaired = true;
        console.confirm(
            console
                .submit(console.open(key + "carl").target("/keys/retry"), "")
                .says("Retry 2 messages?"));
        group.awaitHandled("good", "second", "bad code", "last");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"retry, Retry, 2", "correct, Correct and send, 2", "drop, Drop, 1"})
  void aParkedKeyOfAnOutboxIsReleased(String action, String verb, long left) throws Exception {
    JdbcSchema.of(database).create();
    Stores.parkOne(outbox);
    try (ConsoleVisit console = changing(broker.address())) {
      Answer key =
          console.open(
              console.open("/outbox").says("trades", "user-7", "too large").target("/outbox/key"));
      Answer question = console.submit(key.target("/outbox/" + action), "source=&body=7");
      assertEquals(1, outbox.parked(9).size());

      console.confirm(question.says(verb + " 1 message?")).says("Done");

      assertFalse(console.open("/outbox").says("trades").text().contains("Parked key"));
      assertEquals(left, outbox.pending().rows());
      assertEquals(1, log.all().size());
    }
  }

  @Test
  void aGapIsResentAndDismissed() throws Exception {
    send(letter("a", "why"));
    JdbcSchema.of(database).create();
    Message message = Message.to("beans").key("user-7").text("1");
    outbox.inTransaction(connection -> outbox.append(connection, Collections.nCopies(7, message)));
    for (LaneLease lease : outbox.take("relay", outbox.lanes(), Patience.limit())) {
      deleteRows(outbox, lease, readLane(outbox, lease, 100, 1_000));
    }
    GapStore gaps = JdbcGapStore.in(database);
    Stores.miss(gaps, "beans", "service", true, 6);
    try (ConsoleVisit console = changing(broker.address())) {
      Answer page = console.open("/gaps").says("lost 3 messages", "17 to 19");
      long waiting = broker.unaccepted("beans", "service");

      console.confirm(
          console
              .submit(page.target("/gaps/resend"), "outbox=0:trades")
              .says("Resend 3 messages?"));
      assertEquals(0, outbox.pending().rows(), "a relay would send them to every group");
      assertEquals(waiting + 3, broker.unaccepted("beans", "service"));
      console.open("/gaps").says("Dismiss it once its messages are processed");
      console.submit(page.target("/gaps/resend"), "outbox=0:trades").says("already resent at");
      console.confirm(
          console.submit(page.target("/gaps/dismiss"), "reason=resent").says("gap of 3 messages?"));
      assertEquals(List.of(), gaps.gaps("beans", "service"));
    }
  }

  @Test
  void aResendFromAnOutboxThatHasKeptNothingSaysSo() throws Exception {
    send(letter("a", "why"));
    JdbcSchema.of(database).create();
    Stores.parkOne(outbox);
    Stores.missWithoutKeys(JdbcGapStore.in(database), "beans", "service");
    try (ConsoleVisit console = changing(broker.address())) {
      Answer refusal =
          console
              .submit(console.open("/gaps").target("/gaps/resend"), "outbox=0:trades")
              .says("has kept no sent messages", "apply the missing effects by hand");
      assertFalse(refusal.text().contains("Gap["), refusal::text);
    }
  }

  @Test
  void theOutboxThatHasTheMessagesOfAGapIsPreselected() throws Exception {
    send(letter("a", "why"));
    JdbcSchema.of(database).create();
    Stores.parkOne(JdbcOutbox.in(database, "other"));
    Message message = Message.to("beans").key("user-7").text("1");
    outbox.inTransaction(connection -> outbox.append(connection, Collections.nCopies(7, message)));
    outbox.beat("relay", Patience.limit());
    for (LaneLease lease : outbox.take("relay", outbox.lanes(), Patience.limit())) {
      deleteRows(outbox, lease, readLane(outbox, lease, 100, 1_000));
    }
    Stores.miss(JdbcGapStore.in(database), "beans", "service", true, 6);
    try (ConsoleVisit console = changing(broker.address())) {
      Answer page = console.open("/gaps");
      assertTrue(page.body().contains("\"0:trades\" selected>"), page::body);
      assertTrue(page.body().contains("\"0:other\">"), page::body);

      String refusal =
          console
              .submit(page.target("/gaps/resend"), "outbox=0:other")
              .says("Outbox other does not have", "choose trades in")
              .text();
      assertFalse(refusal.contains("by hand") || refusal.contains("Gap["), refusal);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 120})
  void aListOfLettersAndItsButtonsSayHowManyTheyCover(int letters) {
    send(
        Stream.concat(
                IntStream.range(0, letters).mapToObj(i -> letter("m" + i, "why").key("anna")),
                Stream.of(letter("of another key", "why").key("ben")))
            .toArray(Message[]::new));
    try (ConsoleVisit console = changing(broker.address())) {
      String path = "/dead-letters/list?topic=dead&group=service&key=anna";
      if (letters > 50) { // it is not known yet whether reading them counts as their delivery
        console.open(path).says("1 to 50 of at least 51", "Discard all (at least 51)");
      }
      console.open("/dead-letters").says(letters + 1 + " dead letters");
      Answer list = console.open(path);
      list.says("1 to %d of %d".formatted(Math.min(50, letters), letters));
      list.says("Replay all " + letters, "Discard all " + letters);
      console
          .submit(list.target("/dead-letters/discard"), "")
          .says("Discard " + letters + " messages?");
    }
  }

  @Test
  void aDatabaseWithoutTablesIsNamedAndNotAFailure() {
    send(letter("a", "why").header(DeadLetterHeaders.STACK, "Failure\n\tat Handler"));
    try (ConsoleVisit console = console(broker.address(), "--store", store)) {
      assertFalse(
          console.open("/").says("no outbox", "bowline_outbox").text().contains("Cannot read"));
      firstLetter(console).says("Failure at Handler");
    }
  }

  @Test
  void changesAreNeitherOfferedNorAcceptedByDefault() throws Exception {
    send(letter("a", "why"));
    JdbcSchema.of(database).create();
    Stores.parkOne(outbox);
    Stores.miss(JdbcGapStore.in(database), "beans", "service", true);
    try (ConsoleVisit console = console(broker.address(), "--store", store)) {
      Stream.concat(
              SECTIONS.stream().map(console::open),
              Stream.of(
                  firstLetter(console),
                  console.open(console.open("/outbox").target("/outbox/key"))))
          .forEach(page -> assertFalse(page.body().contains("method=\"post\""), page::body));
      for (String action : ACTIONS) {
        Answer refused =
            console.send(
                "POST " + action, "topic=dead&group=service", console.cookie, console.origin);
        assertEquals(403, refused.says("--allow-changes").status());
      }
    }
  }

  @Test
  void requestsNeedTheTokenTheHostAndTheOrigin() {
    try (ConsoleVisit console = console(broker.address(), "--allow-changes")) {
      String replay = "POST /dead-letters/replay?topic=dead&group=service";
      assertEquals("127.0.0.1", console.link.getHost());
      Stream.of(
              console.send("GET /", ""),
              console.sendVerbatim("GET /?token=0", ""),
              console.sendVerbatim("GET /", "", console.cookie),
              console.send("GET /", "", console.cookie + "0"),
              console.send(
                  "GET /", "", console.cookie, "Host: other.example:" + console.link.getPort()),
              console.send("GET /", "", console.cookie, "Sec-Fetch-Site: same-site"),
              console.send(replay, "", console.origin),
              console.send(replay, "", console.cookie),
              console.send(replay, "", console.cookie, "Origin: http://other.example"))
          .forEach(refused -> assertEquals(403, refused.status(), refused::toString));
      ACTIONS.forEach(
          action -> assertEquals(405, console.send("GET " + action, "", console.cookie).status()));
      assertEquals(303, console.send(replay, "", console.cookie, console.origin).status());

      String policy = console.open("/").header("Content-Security-Policy");
      assertTrue(policy.startsWith("default-src 'none'") && !policy.contains("unsafe"), policy);
    }
  }

  @Test
  void aForwardedPortWorksAndIsAnOriginOfItsOwn() {
    try (ConsoleVisit console = console(broker.address(), "--allow-changes")) {
      String replay = "POST /dead-letters/replay?topic=dead&group=service";
      String host = "Host: localhost:9";
      assertEquals(
          303, console.sendVerbatim("GET /?" + console.link.getQuery(), "", host).status());
      assertEquals(
          303,
          console.send(replay, "", console.cookie, host, "Origin: http://localhost:9").status());
      assertEquals(
          403,
          console.send(replay, "", console.cookie, host, "Origin: http://localhost:8").status());
      assertEquals(
          403, console.send("GET /", "", console.cookie, "Host: localhost.example:9").status());
      assertEquals(403, console.sendVerbatim("GET /health", "").status());
    }
  }

  @Test
  void theCookieAndAllLinksStayBelowARandomPath() {
    send(letter("a", "why"));
    try (ConsoleVisit console = changing(broker.address());
        ConsoleVisit other = console(broker.address())) {
      String path = console.setCookie.replaceFirst(".*; Path=([^;]*).*", "$1");
      assertTrue(path.matches("/[0-9a-f]{24}/") && !other.setCookie.contains(path), path);
      Pattern elsewhere = Pattern.compile("(href|src|action)=\"(?!#|" + path + ")");
      Stream.concat(SECTIONS.stream().map(console::open), Stream.of(firstLetter(console)))
          .forEach(page -> assertFalse(elsewhere.matcher(page.body()).find(), page::body));
    }
  }

  @Test
  void markupStaysTextAndSecretsAreHidden() {
    String secret = "s3cret-of-the-store";
    send(
        letter("id" + MARKUP, "reason" + MARKUP + secret)
            .key("key" + MARKUP)
            .text("body" + MARKUP)
            .header("note", "header" + MARKUP + secret));
    JdbcSchema.of(database).create();
    try (ConsoleVisit console =
        new ConsoleVisit(
            Map.of(Terminal.STORE_PASSWORD_VARIABLE, secret),
            broker.address(),
            "--allow-changes",
            "--store",
            store + ";USER=other")) {
      Answer letter = firstLetter(console);
      Stream.of("id", "reason", "key", "body", "header")
          .forEach(part -> letter.says(part + MARKUP));
      String typed = URLEncoder.encode(MARKUP, UTF_8);
      List<Answer> pages = new ArrayList<>(SECTIONS.stream().map(console::open).toList());
      pages.add(letter);
      pages.add(console.open("/dead-letters/list?topic=dead&group=service&key=key" + typed));
      pages.add(
          console.submit(letter.target("/dead-letters/correct"), "body=" + typed).says(MARKUP));
      pages.add(console.open("/outbox").says("Cannot read from", "Not known"));

      for (Answer page : pages) {
        Stream.of(
                "<img src=x", "\"'", secret, console.link.getQuery(), "style=", "<script>", "http:")
            .forEach(
                part -> assertFalse(page.body().contains(part), () -> part + " in " + page.body()));
      }
    }
  }

  @Test
  void wrongArgumentsEndTheCommand() {
    try (ConsoleVisit running = console(broker.address())) {
      Stream.of(
              "--port=70000",
              "--port=" + running.link.getPort(),
              "--store=nothing",
              "--by=me",
              "--every=0s")
          .map(wrong -> Shell.run("console", broker.address(), wrong))
          .forEach(
              result -> assertEquals(ExitStatus.WRONG_USAGE, result.status(), result::toString));
      assertEquals(ExitStatus.WRONG_USAGE, Shell.run("console", "nothing://").status());
    }
  }
}
