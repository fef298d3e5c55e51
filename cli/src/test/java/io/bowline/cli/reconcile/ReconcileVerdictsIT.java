// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.TestDatabase.Kind.MARIADB;
import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static io.bowline.cli.terminal.ExitStatus.INCONCLUSIVE;
import static io.bowline.cli.terminal.ExitStatus.OK;
import static io.bowline.cli.terminal.ExitStatus.PROBLEMS_FOUND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.Stores;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each verdict of {@code bowline reconcile}, on real databases. */
final class ReconcileVerdictsIT {
  static void assertHas(String text, String part) {
    assertTrue(text.contains(part), text);
  }

  @ParameterizedTest
  @EnumSource
  void lostOrdersAreMissingUntilTheSuggestedCommandsHaveRepairedThem(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      shop.startBilling().bill("a").expect(OK, Map.of("applied", 1));
      shop.lose("b", "c").startBilling().bill("d").awaitGap().lose("e").startBilling();

      Result found = shop.expect(PROBLEMS_FOUND, Map.of("applied", 2, "missing", 3));
      assertEquals(List.of("b", "c", "e"), found.json().path("messages").findValuesAsText("id"));
      assertEquals("anna", found.json().at("/messages/0/key").textValue());
      Result dryRun = shop.reconcile("--resend", "--dry-run");
      assertHas(dryRun.out(), "3 messages would be resent");
      assertHas(dryRun.out(), "after newer messages of their keys");
      shop.expect(PROBLEMS_FOUND, Map.of("applied", 2, "missing", 3));

      assertEquals(OK, shop.runSuggested(found, "--resend").status());
      Result repaired = shop.expect(OK, Map.of("applied", 5));
      assertEquals(OK, shop.runSuggested(repaired, "gap dismiss").status());
      assertEquals(0, shop.expectResend(0).json().path("gaps").size());
      assertEquals(List.of("a", "b", "c", "d", "e"), shop.invoices());
    }
  }

  @Test
  void theSenderMayHaveADatabaseOfItsOwnAndBeDeployedDuringTheLoss() {
    try (Shop shop =
        new Shop(Shop.newMemoryBroker(), new TestDatabase(MARIADB), new TestDatabase(POSTGRESQL))) {
      shop.open().startBilling().bill("a").deploySender().lose("b");
      shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "missing", 1));

      shop.startBilling().bill("c");
      Result found = shop.expect(INCONCLUSIVE, Map.of("applied", 2, "undecided", 1));
      assertEquals(OK, shop.runSuggested(found, "--resend").status());
      shop.expect(OK, Map.of("applied", 3));
      assertEquals(List.of("a", "b", "c"), shop.invoices());
    }
  }

  @ParameterizedTest
  @EnumSource
  void waitingOrdersAndDeadLettersAreAccountedFor(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      shop.startBilling(
          member ->
              member
                  .retry(Retry.attempts(5).backoff(Duration.ofHours(1), Duration.ofHours(1)))
                  .retryStore(JdbcRetryStore.in(shop.receiver.pool), Duration.ZERO));
      shop.bill("a").send("bad", "late");
      Patience.until("a stored retry", () -> shop.receiver.count("bowline_retry_message") == 1);
      shop.stopBilling().send("waiting");

      shop.expect(OK, Map.of("applied", 1, "setAside", 1, "onItsWay", 2));
      shop.expectResend(0, "--include-passed");
    }
  }

  @Test
  void aDeadLetterFromTheRetryStoreIsNeverMissing() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling(
          member ->
              member
                  .retry(Retry.attempts(2).backoff(Duration.ofMillis(50), Duration.ofMillis(50)))
                  .retryStore(JdbcRetryStore.in(shop.receiver.pool), Duration.ZERO));
      shop.bill("a").send("late");

      Result found = shop.expect(INCONCLUSIVE, Map.of("applied", 1, "passed", 1));
      assertHas(found.out(), "left a retry store as a dead letter");
    }
  }

  @Test
  void aDismissedGapIsNoLongerMissing() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").lose("b").startBilling().bill("c").awaitGap().stopBilling();
      Shell.run(
          "gap", "dismiss", shop.receiver.address, shop.topic, shop.group, "--all", "--reason=x");
      shop.expect(OK, Map.of("applied", 2, "dismissed", 1));

      JdbcGapStore store = JdbcGapStore.in(shop.receiver.pool);
      shop.startBilling();
      Patience.until(
          "the member has closed the gap",
          () ->
              store.read(shop.topic, shop.group).values().stream()
                  .flatMap(List::stream)
                  .allMatch(chain -> chain.missing().isEmpty()));
      shop.expect(OK, Map.of("applied", 2, "dismissed", 1));
    }
  }

  @Test
  void aPassedOrderIsCleanOnlyIfTheUserSaysThatTheGroupFilters() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling(member -> member.filter(order -> !order.id().equals("b")));
      shop.bill("a").send("b").bill("c");

      assertHas(shop.expect(INCONCLUSIVE, Map.of("applied", 2, "passed", 1)).out(), "--filtered");
      shop.expect(OK, Map.of("applied", 2, "passed", 1), "--filtered");
      shop.expectResend(0);
    }
  }

  @Test
  void ordersFromBeforeTheGroupBeganAreTooOldAndTheSuggestedSpanLeavesThemOut() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.lose("a", "b").startBilling().bill("c");

      Result found = shop.expect(INCONCLUSIVE, Map.of("applied", 1, "tooOld", 2));
      shop.expectResend(0, "--include-passed");
      Result later = shop.runSuggested(found, "--since", "--json");
      assertEquals(OK, later.status(), later::toString);
      assertEquals(Map.of("applied", 1), Shop.countsOf(later));
    }
  }

  @Test
  void anOrderWhoseNumberIsPurgedIsTooOld() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").lose("b");
      shop.sender.run("delete from bowline_outbox_number where message_id = 'b'");

      shop.expect(INCONCLUSIVE, Map.of("applied", 1, "tooOld", 1));
      shop.expectResend(0);
    }
  }

  @Test
  void aFilteredOrderThatIsBeingPurgedIsLeftOut() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling(member -> member.filter(order -> !order.id().startsWith("skipped")));
      shop.send("skipped-1").send("skipped-2").bill("a").stopBilling();
      ageSentOrder(shop, "skipped-1", Duration.ofDays(3));
      ageSentOrder(shop, "skipped-2", Duration.ofDays(1));
      shop.sender.run("delete from bowline_outbox_number where message_id = 'skipped-1'");

      Result found = shop.reconcile("--filtered", "--json");
      assertEquals(OK, found.status(), found::toString);
      assertEquals(Map.of("applied", 1, "passed", 1), Shop.countsOf(found));
      assertHas(found.err(), "NOT CHECKED: 1 message among the oldest");

      // No purge explains a number that is lacking so long before its time.
      shop.sender.run("delete from bowline_outbox_number where message_id = 'skipped-2'");
      shop.expect(INCONCLUSIVE, Map.of("applied", 1, "tooOld", 1), "--filtered");
    }
  }

  @Test
  void aResentOrderIsNotUnknownWhenItsMessageIsPurged() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("purged").lose("resent").startBilling().bill("kept").awaitGap();
      shop.expectResend(1);
      shop.awaitInvoices("resent").stopBilling();
      assertEquals(OK, shop.runSuggested(shop.reconcile("--json"), "gap dismiss").status());
      ageSentOrder(shop, "kept", Duration.ofHours(5));
      shop.receiver.run(
          "update bowline_inbox set done_at = done_at - ? where message_id <> 'resent'",
          Duration.ofHours(5).toMillis());
      shop.sender.run("delete from bowline_outbox_sent where message_id <> 'kept'");

      Result found = shop.reconcile("--json");
      assertEquals(OK, found.status(), found::toString);
      assertEquals(Map.of("applied", 1), Shop.countsOf(found));
    }
  }

  private static void ageSentOrder(Shop shop, String id, Duration age) {
    long millis = age.toMillis();
    shop.sender.run(
        "update bowline_outbox_sent set appended_at = appended_at - ?, sent_at = sent_at - ?"
            + " where message_id = ?",
        millis,
        millis,
        id);
    shop.sender.run(
        "update bowline_outbox_number set recorded = recorded - ? where message_id = ?",
        millis,
        id);
  }

  @Test
  void aNumberThatWasRecordedLongBeforeItsMessageIsFound() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").lose("b");
      shop.sender.run("update bowline_outbox_number set recorded = recorded - 600000");

      shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "missing", 1));
    }
  }

  @Test
  void aGapThatNoKeptMessageExplainsIsNotClean() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a");
      Stores.miss(JdbcGapStore.in(shop.receiver.pool), shop.topic, shop.group, true);

      Result found = shop.expect(INCONCLUSIVE, Map.of("applied", 1));
      assertHas(shop.reconcile().out(), "missing=17..19");
      assertEquals(OK, shop.runSuggested(found, "gap dismiss").status());
      shop.expect(OK, Map.of("applied", 1));
    }
  }

  @ParameterizedTest
  @EnumSource
  void anInvoiceWhoseOrderHasVanishedIsUnknownToTheSender(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      shop.startBilling().bill("a").bill("B", "b");
      String last = shop.sender.run("select max(id) from bowline_outbox_sent").get(0);
      shop.sender.run("delete from bowline_outbox_sent where id = " + last);

      Result found = shop.expect(PROBLEMS_FOUND, Map.of("applied", 2, "unknownToSender", 1));
      assertEquals("b", found.json().at("/messages/0/id").textValue());
      assertEquals(OK, shop.runSuggested(found, "--since").status());
    }
  }

  @Test
  void inboxRowsOfOrdersThatARelayDidNotKeepAreNotUnknown() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("before");
      shop.deploySender(shop.outbox.keepSent(Duration.ZERO)).bill("not kept");
      shop.deploySender().bill("after");

      assertHas(shop.expect(OK, Map.of("applied", 2)).err(), "NOT CHECKED");
    }
  }

  @Test
  void inboxRowsOfPurgedOrdersAreNotUnknown() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("purged-1", "straggler", "purged-2", "kept", "vanished");
      // The group was an hour behind, and the purge has skipped a row.
      Map<String, Integer> minutesAgo =
          Map.of("purged-1", 602, "straggler", 601, "purged-2", 600, "kept", 500, "vanished", 100);
      minutesAgo.forEach(
          (id, minutes) -> {
            shop.sender.run(
                "update bowline_outbox_sent set sent_at = sent_at - ? where message_id = ?",
                minutes * 60_000L,
                id);
            shop.receiver.run(
                "update bowline_inbox set done_at = done_at - ? where message_id = ?",
                (minutes - 60) * 60_000L,
                id);
          });
      shop.sender.run("delete from bowline_outbox_sent where message_id like 'purged%'");
      assertHas(shop.expect(OK, Map.of("applied", 3)).err(), "NOT CHECKED: inbox rows before");

      shop.sender.run("delete from bowline_outbox_sent where message_id = 'vanished'");
      shop.expect(PROBLEMS_FOUND, Map.of("applied", 2, "unknownToSender", 1));
    }
  }

  @Test
  void withAnotherSenderTheOtherDirectionIsReportedAsNotChecked() {
    try (Shop shop = Shop.inMemory(POSTGRESQL);
        ReliableProducer other = shop.bowline.producer("kiosk").open()) {
      shop.startBilling().bill("a");
      other.send(shop.order("b")).join();
      shop.awaitInvoices("b").stopBilling();

      Result found = shop.expect(OK, Map.of("applied", 1));
      assertHas(found.err(), "NOT CHECKED: whether the inbox has rows");
      assertHas(found.err(), "kiosk");
    }
  }

  @ParameterizedTest
  @EnumSource
  void unusualIdsAndKeysStayTextAndAreMatchedExactly(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      String longId = "x".repeat(300);
      shop.bowline.admin().ensure(TopicSpec.of("other"));
      shop.startBilling().bill("a", longId);
      shop.send(List.of(Message.to("other").id("007").text("of another topic")));
      shop.lose(
          List.of(
              shop.order("007").key("1e3\u001b[2J"), shop.order("A"), shop.order("y" + longId)));

      Result found = shop.expect(PROBLEMS_FOUND, Map.of("applied", 2, "missing", 3));
      assertHas(found.out(), "\"id\":\"007\"");
      assertFalse(shop.reconcile().out().contains("\u001b"));
      shop.startBilling().expectResend(3);
      shop.expect(OK, Map.of("applied", 5));
      assertEquals(List.of("007", "A", "a", longId, "y" + longId), shop.invoices());
    }
  }

  @ParameterizedTest
  @EnumSource
  void noRowIsSkippedWhereAPageEndsWithinOneMillisecond(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      shop.startBilling().bill("a");
      shop.lose(
          IntStream.range(0, 5_100).mapToObj(i -> shop.order("o" + i).key("k" + i % 500)).toList());
      long last =
          Long.parseLong(shop.sender.run("select max(sent_at) from bowline_outbox_sent").get(0));
      shop.sender.run("update bowline_outbox_sent set sent_at = ?", last);
      shop.sender.run("update bowline_outbox_number set recorded = ?", last);

      Result found = shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "missing", 5_100));
      assertEquals(5_100, found.json().path("messages").size());
    }
  }

  @Test
  void theLastMinuteIsLeftOutUnlessAskedFor() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").lose("b");
      shop.sender.run("update bowline_outbox_sent set sent_at = sent_at + 3600000");
      shop.receiver.run("update bowline_inbox set done_at = done_at + 3600000");

      Result result = Shell.run(shop.commandWithDefaultSpan().toArray(String[]::new));
      assertEquals(OK, result.status(), result::toString);
      assertHas(result.out(), "Nothing to check");
      assertHas(result.err(), "NOT CHECKED: the last minute");
    }
  }

  @Test
  void aSpanThatBeginsBeforeTheKeptMessagesIsNotClean() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a");

      Result result = shop.expect(INCONCLUSIVE, Map.of("applied", 1), "--since", "30d");
      assertHas(result.err(), "Leave out --since");
    }
  }

  @Test
  void aTerminalShowsTheProgress() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").stopBilling().send("b");

      assertHas(new Shell().onTerminal().execute(shop.command()).out(), "Reading the backlog: 1");
      assertFalse(shop.reconcile().out().contains("Reading the backlog"));
    }
  }
}
