// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static io.bowline.cli.TravellingOrders.awaitNextMillisecond;
import static io.bowline.cli.TravellingOrders.places;
import static io.bowline.cli.console.ConsoleSearchTest.way;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.TravellingOrders;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.gap.Gap;
import io.bowline.jdbc.JdbcDeadLetterRecords;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.find.JdbcMessageSearch;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.jdbc.engine.search.MessagePlace;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The command and the console show the whole way of each message that they list. */
final class WholeWayTest {
  private final InMemoryBroker broker = InMemoryBroker.named("way-" + UUID.randomUUID());
  private final TravellingOrders orders =
      new TravellingOrders(broker.address(), TravellingOrders.h2());
  private final JdbcOutbox outbox =
      JdbcOutbox.in(orders.database, "shop").keepSent(Duration.ofDays(1));
  private final JdbcGapStore gaps = JdbcGapStore.in(orders.database);
  private final ConsoleVisit console =
      new ConsoleVisit(Map.of(), Shell.patient(broker.address(), "--store", orders.store));
  private boolean hasRelay;

  @AfterEach
  void close() {
    console.close();
    orders.close();
  }

  @Test
  void eachGroupHasALineForALostMessage() throws Exception {
    addGroups("mail", "stats");
    sendByOutbox("before");
    readWithoutInbox("mail");
    applyInBilling();
    sendByOutbox("lost", "after");
    readWithoutInbox("stats");
    broker.lose(orders.topic, one -> one.messageId().equals("lost"));
    readUntilGap("mail");
    applyInBilling();

    assertEquals(
        List.of("sent", "missing", "missing", "outcome unknown"),
        way(console.search("order lost").says("mail missing", "Not checked", "group stats")));
    Result found = orders.find("--id=lost", "--json");
    assertEquals(
        List.of("- KEPT", "mail MISSING", "billing MISSING", "stats UNKNOWN"), groups(found));
    assertFalse(found.json().get("complete").asBoolean());
  }

  @Test
  void aSkippedMessageInAGapIsNotShownAsAcknowledged() throws Exception {
    sendByOutbox("before");
    readWithoutInbox(orders.billing);
    sendByOutbox("skipped");
    acknowledge(
        orders.bowline.consumer(orders.topic, orders.billing).start(_ -> {}), orders.billing);
    sendByOutbox("after");
    readUntilGap(orders.billing);
    execute("delete from bowline_outbox_sent");

    assertEquals(List.of("at the broker", "missing"), way(console.search("order skipped")));
    assertEquals(
        List.of("skipped ACKNOWLEDGED", "skipped MISSING"),
        places(orders.find("--id=skipped", "--json")));
    assertEquals(List.of("at the broker", "acknowledged"), way(console.search("order after")));
  }

  @Test
  void aRangeOfTimeHidesNoStepOfAListedMessage() throws Exception {
    append("bad");
    Instant appended = awaitNextMillisecond();
    sendByOutbox();
    Instant sent = awaitNextMillisecond();
    orders.rejectKey("anna", orders.dead);

    for (String range :
        List.of("until=" + appended, "since=" + sent, "since=" + appended + "&until=" + sent)) {
      assertEquals(
          List.of("sent", "at the broker", "dead letter"),
          way(console.search("", "&" + range)),
          range);
      String[] options = ("--json --" + range.replace("&", " --")).split(" ");
      assertEquals(
          List.of("bad KEPT", "bad ACKNOWLEDGED", "bad DEAD_LETTER"),
          places(orders.find(options)),
          range);
    }
  }

  @Test
  void aRangeOfTimeHidesNoLaterReplay() {
    orders.send("anna", "bad");
    orders.rejectKey("anna", orders.dead);
    Instant until = awaitNextMillisecond();
    orders.bowline.replay(orders.dead, orders.billing).all().run(Patience.limit());

    assertEquals(
        List.of("at the broker", "failed, then replayed", "at the broker", "waiting"),
        way(console.search("", "&until=" + until)));
  }

  @Test
  void aCorrectedBodyNamesItsGroupAndIsShownWithTheOriginal() {
    addGroups("loyalty");
    orders.send("anna", "bad");
    applyWithInbox("loyalty", "nothing");
    applyInBilling();
    correct("better");
    applyInBilling();

    for (String term : List.of("better", "Größe bad")) {
      console
          .search(term)
          .says(
              "better",
              "Größe bad",
              "corrected for group " + orders.billing,
              "loyalty applied Recorded by the inbox; got the original body",
              orders.billing + " applied Recorded by the inbox; got the corrected body");
      String out = orders.find("--text=" + term, "--bodies").out();
      Stream.of("better", "Größe bad", "corrected for group " + orders.billing, "original body")
          .forEach(part -> assertTrue(out.contains(part), out));
    }
  }

  @Test
  void aBodyThatWasCorrectedInTheRetryStoreNamesItsGroup() throws Exception {
    addGroups("loyalty");
    orders.send("anna", "a");
    applyWithInbox("loyalty", "nothing");
    orders.moveToRetryStore(orders.billing);
    try (Connection connection = orders.database.getConnection();
        var update =
            connection.prepareStatement("update bowline_retry_message set edited_body = ?")) {
      update.setBytes(1, "better".getBytes(UTF_8));
      update.execute();
    }

    console
        .search("better")
        .says("corrected for group " + orders.billing, "got the original body", "Größe a");
    String out = orders.find("--text=better").out();
    assertTrue(out.contains("corrected for group " + orders.billing), out);
  }

  @Test
  void aReplayWithItsOwnBodyIsNotCalledCorrected() throws Exception {
    orders.travel();
    assertFalse(console.search("bad-replayed").text().contains("corrected for"));
  }

  @Test
  void aPieceOfAKeyOrOfAnIdIsFoundInEachPlace() throws Exception {
    Message order = Message.to(orders.topic).key("kunde-88").text("beans");
    orders.send(List.of(order.id("order-500041")));
    orders.moveToRetryStore(orders.billing);
    outbox.inTransaction(one -> outbox.append(one, order.id("order-500042")));

    for (String piece : List.of("kunde-8", "order-5000")) {
      assertEquals(
          Set.of("at the broker", "in the retry store", "in the outbox"),
          Set.copyOf(way(console.search(piece))));
      assertEquals(
          List.of("order-500041 ACKNOWLEDGED", "order-500041 RETRYING", "order-500042 OUTBOX"),
          places(orders.find("--text=" + piece, "--keys", "--json")));
    }
    assertTrue(orders.find("--key=kunde-8").out().contains("--text and --keys"));
  }

  @Test
  void aRecordedLetterIsFoundWithoutTheBrokersCopyOrAnOutbox() {
    orders.send("kunde-88", "bad");
    applyInBilling();
    broker.lose(orders.topic, _ -> true);
    broker.lose(orders.dead, _ -> true);

    for (String term : List.of("bad", "kunde-88", "größe")) {
      assertEquals(
          List.of("dead letter", "missing"), way(console.search(term).says("Größe bad")), term);
    }
    for (String option : List.of("--id=bad", "--key=kunde-88", "--text=Größe")) {
      assertEquals(
          List.of("bad DEAD_LETTER", "bad MISSING"), places(orders.find(option, "--json")), option);
    }
  }

  @Test
  void theBodyThatAGroupHasAppliedIsFoundInItsRecord() {
    orders.send("anna", "bad");
    applyInBilling();
    correct("better");
    applyInBilling();
    broker.lose(orders.topic, _ -> true);
    broker.lose(orders.dead, _ -> true);

    assertEquals(
        List.of("failed, then replayed", "applied"),
        way(console.search("better").says("corrected for group " + orders.billing)));
    assertEquals(
        List.of("bad REPLAYED", "bad APPLIED"), places(orders.find("--text=better", "--json")));
  }

  @Test
  void theDatabaseFindsAPieceOfAKeyInALargeTable() {
    orders.send("kunde-88", "bad");
    applyInBilling();
    orders.send("kunde-89", "late");
    orders.moveToRetryStore(orders.billing);

    List<String> ids = new ArrayList<>();
    for (MessagePlace table : List.of(MessagePlace.LETTER, MessagePlace.RETRYING)) {
      JdbcMessageSearch.findExactlyIfLarge(
          orders.database, table, 0, "kunde-8", _ -> true, row -> ids.add(row.found().id()));
    }
    assertEquals(List.of("bad", "late"), ids);
  }

  @Test
  void anInboxWithAnotherNameAnswersForItsGroup() {
    orders.send("anna", "a");
    try (JdbcInbox inbox = JdbcInbox.in(orders.database, "invoices").open()) {
      ReliableConsumer member =
          orders
              .bowline
              .consumer(orders.topic, orders.billing)
              .gapStore(gaps)
              .start(inbox.handler((_, _) -> {}));
      Patience.until("the group is recorded", () -> hasRecordedInbox(orders.billing));
      acknowledge(member, orders.billing);
    }
    broker.lose(orders.topic, _ -> true);

    assertEquals(List.of("billing APPLIED"), groups(orders.find("--id=a", "--json")));
  }

  @Test
  void findDoesNotSayThatItLeavesOutKeptCopies() throws Exception {
    sendByOutbox("a");
    String out = orders.find("--id=a").out();
    assertTrue(out.contains("KEPT") && !out.contains("not searched"), out);
  }

  @Test
  void theClocksDoNotJudgeAKeptMessage() throws Exception {
    sendByOutbox("a");
    applyInBilling();
    execute("update bowline_inbox set done_at = done_at - 3600000");

    assertEquals(List.of("sent", "at the broker", "applied"), way(console.search("order a")));
    assertFalse(orders.find("--id=a").out().contains("possibly skipped"));
  }

  private boolean hasRecordedInbox(String group) {
    var receiver = JdbcRepair.openReceiver(orders.database, orders.topic, group);
    return receiver.effects().hasInbox(orders.topic, group);
  }

  private List<String> groups(Result found) {
    List<String> lines = new ArrayList<>();
    found
        .json()
        .get("places")
        .forEach(place ->
            lines.add(
                place.get("group").asText("-").replace(orders.billing, "billing")
                    + " "
                    + place.get("state").asText()));
    return lines;
  }

  private void addGroups(String... groups) {
    orders.bowline.admin().ensure(TopicSpec.of(orders.topic).lanes(2).groups(groups));
  }

  private void append(String... ids) throws Exception {
    for (String id : ids) {
      Message order = Message.to(orders.topic).key("anna").id(id).text("order " + id);
      outbox.inTransaction(connection -> outbox.append(connection, order));
    }
  }

  private void sendByOutbox(String... ids) throws Exception {
    append(ids);
    if (!hasRelay) {
      hasRelay = true;
      OutboxRelay.of(outbox, orders.bowline.producer("shop")).start();
    }
    Patience.until("the orders are sent", () -> outbox.pending().rows() == 0);
  }

  private ReliableConsumer startWithoutInbox(String group) {
    return orders.bowline.consumer(orders.topic, group).gapStore(gaps).start(_ -> {});
  }

  private void readWithoutInbox(String group) {
    acknowledge(startWithoutInbox(group), group);
  }

  private void readUntilGap(String group) {
    ReliableConsumer member = startWithoutInbox(group);
    Patience.until(
        group + " reports the gap",
        () ->
            gaps.gaps(orders.topic, group).stream().anyMatch(gap -> gap.state() == Gap.State.GAP));
    acknowledge(member, group);
  }

  private void applyInBilling() {
    applyWithInbox(orders.billing, "Größe bad");
  }

  private void applyWithInbox(String group, String rejectedText) {
    try (JdbcInbox inbox = JdbcInbox.in(orders.database, group).open()) {
      ReliableConsumer member =
          orders
              .bowline
              .consumer(orders.topic, group)
              .gapStore(gaps)
              .deadLetters(orders.dead)
              .start(
                  inbox.handler((order, _) -> {
                    if (order.text().contains(rejectedText)) {
                      throw new Unprocessable("no such user");
                    }
                  }));
      Patience.until("the group is recorded", () -> hasRecordedInbox(group));
      acknowledge(member, group);
    }
  }

  private void acknowledge(ReliableConsumer member, String group) {
    Patience.until(
        group + " has acknowledged all",
        () -> orders.bowline.admin().backlog(orders.topic, group).messages() == 0);
    member.close(Patience.limit());
  }

  private void correct(String body) {
    orders
        .bowline
        .replay(orders.dead, orders.billing)
        .ids(Set.of("bad"))
        .recordedIn(JdbcDeadLetterRecords.in(orders.database))
        .body(body.getBytes(UTF_8))
        .run(Patience.limit());
  }

  private void execute(String sql) throws Exception {
    try (Connection connection = orders.database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
