// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static io.bowline.cli.TravellingOrders.h2;
import static io.bowline.cli.TravellingOrders.places;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.TravellingOrders;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** {@code bowline find}, on a broker and an H2 in memory. */
final class FindCommandTest {
  private final InMemoryBroker broker = InMemoryBroker.named("find-" + UUID.randomUUID());
  private final TravellingOrders orders = new TravellingOrders(broker.address(), h2());

  @AfterEach
  void close() {
    orders.close();
  }

  private static void isIncomplete(int status, String why, Result found) {
    assertEquals(status, found.status(), found::toString);
    assertFalse(found.json().get("complete").asBoolean(), found::toString);
    assertTrue(found.err().contains("NOT CHECKED: ") && found.err().contains(why), found::toString);
  }

  @Test
  void eachPlaceOfAMessageIsFound() throws Exception {
    orders.travel().areAllFound();
    assertEquals(List.of("parked OUTBOX_PARKED"), places(orders.find("--id=parked", "--json")));
    assertEquals(List.of("reminder SCHEDULED"), places(orders.find("--id=reminder", "--json")));
    assertEquals(List.of(), places(orders.find("--id=late", "--key=bert", "--json")));
  }

  @Test
  void aRemovedLetterIsNotCalledDiscardedOnceTheTopicHasLostItsMessage() throws Exception {
    orders.travel();
    broker.lose(orders.topic, message -> message.messageId().equals("bad-replayed"));
    assertEquals(
        List.of("bad-replayed REPLAYED_OR_DISCARDED"),
        places(orders.find("--id=bad-replayed", "--json")));
  }

  @Test
  void aRemovedLetterIsNotShownWithTheTimeOfItsFailure() throws Exception {
    orders.travel();
    broker.lose(orders.topic, message -> message.messageId().equals("bad-replayed"));
    assertTrue(orders.find("--id=bad-replayed", "--json").json().at("/places/0/at").isNull());
  }

  @Test
  void onlyAProcessedMessageOfADedupeStoreIsApplied() {
    DedupeStore store = JdbcDedupeStore.in(orders.database);
    var mine =
        (DedupeStore.Answer.Mine) store.claim(new DedupeKey(orders.topic, orders.billing, "a"));
    assertEquals(List.of(), places(orders.find("--id=a", "--json")));
    store.done(mine.claim());
    assertEquals(List.of("a APPLIED"), places(orders.find("--id=a", "--json")));
  }

  @Test
  void aMessageIsAppliedIfAGroupHasRecordedItsIdHeader() {
    try (ReliableProducer shop = orders.bowline.producer("shop").open();
        JdbcInbox inbox = JdbcInbox.in(orders.database, orders.billing).open();
        ReliableConsumer _ =
            orders
                .bowline
                .consumer(orders.topic, orders.billing)
                .idHeader("event")
                .start(inbox.handler((_, _) -> {}))) {
      shop.send(Message.to(orders.topic).key("anna").id("a").header("event", "17")).join();
      Patience.until(
          "it is acknowledged",
          () -> orders.bowline.admin().backlog(orders.topic, orders.billing).messages() == 0);
    }
    assertEquals(List.of("a ACKNOWLEDGED", "a APPLIED"), places(orders.find("--id=a", "--json")));
    assertEquals(
        List.of("a ACKNOWLEDGED", "a APPLIED"), places(orders.find("--key=anna", "--json")));
    broker.lose(orders.topic, _ -> true);
    assertTrue(orders.find("--id=a").out().contains("give --id HEADER=VALUE"));
    assertEquals(List.of("event=17 APPLIED"), places(orders.find("--id=event=17", "--json")));
  }

  @Test
  void withoutAGroupTheInboxIsNotCalledChecked() {
    orders.bowline.admin().ensure(TopicSpec.of("unread"));
    isIncomplete(
        ExitStatus.PROBLEMS_FOUND,
        "Give --group",
        Shell.run(
            Shell.patient(
                "find",
                broker.address(),
                "unread",
                "--store",
                orders.store,
                "--id=a",
                "--no-dead-letters",
                "--json")));
  }

  @Test
  void anUnknownIdIsNotFoundAndFails() {
    Result found = orders.find("--id=none");
    assertEquals(ExitStatus.PROBLEMS_FOUND, found.status());
    assertTrue(
        found.out().startsWith("Not found\nChecked: ") && found.err().isEmpty(), found::toString);
  }

  @Test
  void aPartThatCannotBeCheckedIsNamedAndTheOthersAnswer() {
    orders.send("anna", "a", "b", "c");
    Result limited = orders.find("--key=anna", "--limit=2", "--json");
    isIncomplete(ExitStatus.PROBLEMS_FOUND, "only the newest 2", limited);
    assertEquals(List.of("b WAITING", "c WAITING"), places(limited));
    isIncomplete(
        ExitStatus.PROBLEMS_FOUND,
        "group biling",
        orders.find("--id=a", "--group=biling", "--json"));
    isIncomplete(
        ExitStatus.PROBLEMS_FOUND,
        "letters in typo",
        orders.find("--id=a", "--dead-letters=typo", "--json"));
    isIncomplete(
        ExitStatus.PROBLEMS_FOUND,
        "store 2: it has none",
        orders.find("--id=a", "--store", h2(), "--json"));
    String absent = h2() + ";IFEXISTS=TRUE;PASSWORD=Sekr3t9";
    Result away = orders.find("--id=a", "--store", absent, "--json");
    assertEquals(List.of("a WAITING"), places(away));
    assertTrue(
        away.status() != ExitStatus.OK && !away.toString().contains("Sekr3t9"), away::toString);
  }

  @Test
  void aTopicWithoutAKnownDeadLetterTopicNeedsAnOption() {
    orders.bowline.admin().ensure(TopicSpec.of("plain").groups("stats"));
    Shell.run("send", broker.address(), "plain", "1", "--id=a");
    isIncomplete(
        ExitStatus.PROBLEMS_FOUND,
        "--no-dead-letters",
        Shell.run("find", broker.address(), "plain", "--id=a", "--json"));
    assertEquals(
        ExitStatus.OK,
        Shell.run("find", broker.address(), "plain", "--id=a", "--no-dead-letters").status());
  }

  @Test
  void theStoresAnswerWhileTheBrokerIsDown() throws Exception {
    orders.travel();
    broker.kill();
    Result found =
        Shell.run(
            "find",
            broker.address(),
            orders.topic,
            "--id=unsent",
            "--store",
            orders.store,
            "--timeout=100ms",
            "--json");
    isIncomplete(ExitStatus.UNREACHABLE, "the broker", found);
    assertEquals(List.of("unsent OUTBOX"), places(found));
  }

  @Test
  void progressIsShownOnATerminalAndIdsStayText() {
    orders.send("-", "a\u001b[2J");
    String live = new Shell().onTerminal().execute(orders.words("--key=-")).out();
    assertTrue(live.startsWith("\u001b[Ksearching " + orders.topic + " 1 of 1\r"), live);
    assertTrue(live.contains("a\\x1b[2J  \"-\""), live);
  }

  @Test
  void aSearchByTextNamesTheOlderMessagesThatItLeftOut() {
    orders.send("anna", "a", "b", "c");
    Result newest = orders.find("--text=Größe", "--last=2", "--json");
    assertEquals(List.of("b WAITING", "c WAITING"), places(newest));
    isIncomplete(ExitStatus.PROBLEMS_FOUND, "up to 1 older messages", newest);
    assertEquals(ExitStatus.OK, orders.find("--text=Größe", "--last=3").status());
    assertEquals(List.of(), places(orders.find("--text=Größe", "--key=bert", "--json")));
  }

  @Test
  void bodiesAreShownOnlyOnRequestAndStayText() {
    try (ReliableProducer shop = orders.bowline.producer("shop").open()) {
      shop.send(
              Message.to(orders.topic).id("text").key("\u202e1").text("order 4711\n\u202eof anna"))
          .join();
      shop.send(Message.to(orders.topic).id("binary").text("\u001b[2J4711")).join();
    }
    assertFalse(orders.find("--text=4711").out().contains("order 4711"));
    assertFalse(orders.find("--text=4711", "--json").out().contains("order 4711"));
    String shown = orders.find("--text=4711", "--bodies").out();
    assertTrue(shown.contains("  order 4711\n") && shown.contains("  1b5b324a34373131\n"), shown);
    assertFalse(shown.contains("\u001b") || shown.contains("\u202e"), shown);
    Result cut = orders.find("--id=text", "--bodies", "--bytes=5", "--json");
    assertEquals("order", cut.json().at("/places/0/body").asText());
    assertTrue(cut.json().at("/places/0/cut").asBoolean());
  }

  @Test
  void aTextIsFoundInALargeBinaryBodyOfAnOutbox() throws Exception {
    byte[] body = new byte[2 << 20];
    Arrays.fill(body, (byte) 0xe2);
    System.arraycopy("Größe".getBytes(UTF_8), 0, body, body.length - 100, 7);
    JdbcOutbox outbox = JdbcOutbox.in(orders.database, "shop");
    outbox.inTransaction(one -> outbox.append(one, Message.to(orders.topic).id("a").body(body)));
    assertEquals(List.of("a OUTBOX"), places(orders.find("--text=Größe", "--json")));
  }

  @Test
  void aLetterInATopicThatIsNamedAfterItsGroupIsFound() {
    orders.aLetterInASecondTopicIsFound();
  }

  @Test
  void aRangeOfTimeSelectsMessages() {
    orders.onlyARangeOfTimeIsFound();
    String out = orders.find("--since=2020-06-01T14:00", "--zone=Europe/Berlin").out();
    assertTrue(out.contains("from 2020-06-01 14:00:00 (Europe/Berlin)"), out);
    assertTrue(out.contains("before"), out);
    assertTrue(orders.find("--since=yesterday").err().contains("write it like 2030-01-31 14:00"));
  }

  @Test
  void aRangeOfTimeSelectsTheRowsOfATable() throws Exception {
    JdbcOutbox outbox = JdbcOutbox.in(orders.database, "shop");
    outbox.inTransaction(one -> outbox.append(one, Message.to(orders.topic).id("a")));
    assertEquals(List.of("a OUTBOX"), places(orders.find("--since=1h", "--json")));
    assertEquals(List.of(), places(orders.find("--until=1h", "--json")));
  }

  @Test
  void aTableIsScannedToItsEnd() throws Exception {
    orders.eachPageOfATableIsScanned();
  }

  @Test
  void eachLeniencyNeedsItsOption() {
    try (ReliableProducer shop = orders.bowline.producer("shop").open()) {
      Message order = Message.to(orders.topic).id("a").type("order.placed").header("trace", "t-17");
      shop.send(order.text("{\"name\":\"Müller\",\"city\":\"K\\u00f6ln\",\"sum\":1.10}")).join();
    }
    Map.of("müller", "--ignore-case", "Köln", "--json-escapes", "t-17", "--headers")
        .forEach((text, option) -> {
          assertEquals(List.of(), places(orders.find("--text=" + text, "--json")));
          assertEquals(
              List.of("a WAITING"), places(orders.find("--text=" + text, option, "--json")));
        });
    String out = orders.find("--text=t-17", "--headers", "--bodies", "--pretty").out();
    Stream.of("order.placed", "header trace: t-17", "\n    \"sum\": 1.10\n")
        .forEach(part -> assertTrue(out.contains(part), out));
    assertEquals(
        "order.placed", orders.find("--id=a", "--json").json().at("/places/0/type").asText());
  }

  @Test
  void unclearArgumentsAreRefused() {
    Stream.of(
            orders.find(),
            orders.find("--id= "),
            orders.find("--text="),
            orders.find("--id=a", "--ignore-case"),
            orders.find("--id=a", "--pretty"),
            orders.find("--id=a", "--zone=UTC"),
            orders.find("--since=2030-02-30"),
            orders.find("--since=1h", "--until=2h"),
            orders.find("--since=1h", "--zone=Berlin"),
            orders.find("--text=a", "--last=0"),
            orders.find("--text=a", "--bytes=9"),
            orders.find("--text=a", "--bodies", "--bytes=999999"),
            orders.find("--id=a", "--limit=0"),
            orders.find("--id=a", "--store=nonsense"),
            orders.find("--id=a", "--store-user=me", "--store-user=you"),
            orders.find("--id=a", "--no-dead-letters", "--dead-letters=dead"))
        .forEach(wrong -> assertEquals(ExitStatus.WRONG_USAGE, wrong.status(), wrong::toString));
  }
}
