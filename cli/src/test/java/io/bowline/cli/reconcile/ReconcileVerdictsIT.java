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
import io.bowline.engine.store.RowKeyDigest;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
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
      assertHas(dryRun.out(), "1 key has had newer messages");
      shop.expect(PROBLEMS_FOUND, Map.of("applied", 2, "missing", 3));

      assertEquals(OK, shop.runSuggested(found, "--resend").status());
      shop.expect(OK, Map.of("applied", 5));
      assertEquals(List.of(), JdbcGapStore.in(shop.receiver.pool).gaps(shop.topic, shop.group));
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
      Result found = shop.expect(PROBLEMS_FOUND, Map.of("applied", 2, "missing", 1));
      assertEquals(OK, shop.runSuggested(found, "--resend").status());
      shop.expect(OK, Map.of("applied", 3));
      assertEquals(List.of("a", "b", "c"), shop.invoices());
    }
  }

  @ParameterizedTest
  @EnumSource
  void waitingOrdersAndDeadLettersAreAccountedFor(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      shop.startBilling(member ->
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
  void aDeadLetterFromTheRetryStoreIsSetAside() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling(member ->
          member
              .retry(Retry.attempts(2).backoff(Duration.ofMillis(50), Duration.ofMillis(50)))
              .retryStore(JdbcRetryStore.in(shop.receiver.pool), Duration.ZERO));
      shop.bill("a").send("late");
      shop.expect(OK, Map.of("applied", 1, "setAside", 1));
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

  @ParameterizedTest
  @EnumSource
  void aFilteredOrderIsCleanWithoutAnOption(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      shop.startBilling(member -> member.filter(order -> !order.id().equals("b")));
      shop.bill("a").send("b").bill("c");
      shop.expect(OK, Map.of("applied", 2, "filtered", 1));
      shop.expectResend(0, "--include-passed");
    }
  }

  @Test
  void aPassedOrderIsCleanOnlyIfTheUserSaysThatTheHandlerSkipsItsInbox() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a", "b", "c").stopBilling();
      shop.receiver.run("delete from bowline_inbox where message_id = 'b'");

      assertHas(shop.expect(INCONCLUSIVE, Map.of("applied", 2, "passed", 1)).out(), "--filtered");
      shop.expect(OK, Map.of("applied", 2, "passed", 1), "--filtered");
      shop.expectResend(0, "--filtered");
    }
  }

  @Test
  void whatAnOlderMemberMayHaveFinishedIsNotCheckedAndResentOnlyOnRequest() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a", "b", "c").stopBilling();
      shop.receiver.run("delete from bowline_inbox where message_id = 'b'");
      shop.receiver.run(
          "update bowline_inbox set group_key = ?, source = null, appended_at = null",
          (Object) RowKeyDigest.of(shop.group, 2));

      assertHas(shop.expect(OK, Map.of("applied", 2, "notChecked", 1)).err(), "older version");
      shop.expectResend(0);
      shop.expectResend(1, "--include-passed");
    }
  }

  @Test
  void whatWasFilteredBeforeTheGroupHadAGapStoreIsNotCheckedHoweverOldItsLastRowIs() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.start(shop.bowline.consumer(shop.topic, shop.group), shop.invoicing()).bill("a");
      shop.receiver.run("update bowline_inbox set done_at = done_at - 600000");
      shop.lose("filtered").startBilling().bill("b");
      shop.expect(OK, Map.of("applied", 2, "notChecked", 1));

      shop.lose("lost").expect(PROBLEMS_FOUND, Map.of("applied", 2, "notChecked", 1, "missing", 1));
    }
  }

  @Test
  void ordersFromBeforeTheGroupBeganAreCleanAndSentOnlyByABackfill() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      List<String> mails = new CopyOnWriteArrayList<>();
      shop.bowline.consumer(shop.topic, shop.otherGroup).start(order -> mails.add(order.id()));
      shop.lose("a", "b").awaitLaterMillisecond().startBilling().bill("c");
      assertHas(shop.expect(OK, Map.of("applied", 1, "tooOld", 2)).out(), "outbox resend --group");
      shop.expectResend(0, "--include-passed");

      Result backfill =
          Shell.run(
              "outbox",
              "resend",
              shop.sender.address,
              "shop",
              shop.topic,
              "--since=1h",
              "--group=" + shop.group,
              "--broker=" + shop.brokerAddress);

      assertEquals(OK, backfill.status(), backfill::toString);
      shop.bill("d").expect(OK, Map.of("applied", 4));
      assertEquals(List.of("a", "b", "c", "d"), shop.invoices());
      Patience.until("the last mail", () -> mails.contains("d"));
      assertEquals(List.of("a", "b", "c", "d"), mails);
    }
  }

  @Test
  void theLostFirstOrdersOfAGroupThatTheServiceHasCreatedAreMissing() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      lostFirstOrdersAreResent(shop);
    }
  }

  static void lostFirstOrdersAreResent(Shop shop) {
    shop.awaitLaterMillisecond().purge("a", "b").startBilling().bill("c");

    shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "missing", 2));
    shop.expectResend(2);
    assertEquals(List.of("a", "b", "c"), shop.awaitInvoices("a", "b").invoices());
  }

  @Test
  void aGroupThatHasHadNoMessageYetIsClean() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling();
      shop.stopBilling().send("a");

      shop.expect(OK, Map.of("onItsWay", 1));
      shop.lose("b").expect(PROBLEMS_FOUND, Map.of("missing", 2));
    }
  }

  @Test
  void aFreshGapIsMissingOutsideTheSpanAndNoDismissalIsAdvised() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").lose("b").startBilling().bill("c").awaitGap();
      List<String> words = shop.commandWithDefaultSpan();
      words.addAll(List.of("--until=1h", "--json"));

      Result found = Shell.run(words.toArray(String[]::new));

      assertEquals(PROBLEMS_FOUND, found.status(), found::toString);
      assertEquals(Map.of("missing", 1), Shop.countsOf(found));
      assertFalse(found.out().contains("dismiss "), found::toString);
      assertEquals(OK, shop.runSuggested(found, "--resend").status());
      shop.awaitInvoices("b");
    }
  }

  @Test
  void theSuggestedCommandCoversTheSpanOfATimeWithoutAZone() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").lose("b");
      Result found =
          shop.expect(
              PROBLEMS_FOUND, Map.of("applied", 1, "missing", 1), "--since", "2020-01-01 09:00");
      shop.lose("later");

      assertHas(shop.runSuggested(found, "--resend").out(), "Resent 1 of 1 ");
    }
  }

  @Test
  void aSpanThatBeginsWithinTheLastMinuteReachesUpToNow() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").awaitLaterMillisecond();
      List<String> words = shop.commandWithDefaultSpan();
      words.addAll(List.of("--since=" + Instant.now(), "--json"));
      shop.lose("b").awaitLaterMillisecond();

      Result found = Shell.run(words.toArray(String[]::new));

      assertEquals(Map.of("missing", 1), Shop.countsOf(found), found::toString);
    }
  }

  @Test
  void anOrderWithoutANumberIsUndecidedUnlessThePurgeExplainsThat() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").awaitLaterMillisecond().lose("b").lose("c");

      shop.sender.run("delete from bowline_outbox_number where message_id = 'b'");
      shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "undecided", 1, "missing", 1));

      shop.sender.run("delete from bowline_outbox_number where message_id = 'a'");
      shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "notChecked", 1, "missing", 1));
    }
  }

  @Test
  void anOrderThatTookEffectLateIsNotUnknownWhenItsMessageIsPurged() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("purged").lose("resent").awaitLaterMillisecond();
      shop.startBilling().bill("kept").awaitGap().expectResend(1);
      shop.awaitInvoices("resent").expect(OK, Map.of("applied", 3));

      shop.sender.run("delete from bowline_outbox_sent where message_id <> 'kept'");

      shop.expect(OK, Map.of("applied", 1));
    }
  }

  @Test
  void aResentCopyNamesTheAppendOfItsOriginal() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling()
          .bill("a")
          .awaitLaterMillisecond()
          .lose("b")
          .startBilling()
          .expectResend(1);
      shop.awaitInvoices("b");

      shop.sender.run("delete from bowline_outbox_sent where message_id = 'b'");

      shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "unknownToSender", 1));
    }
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
      assertEquals(List.of("null"), found.json().path("next").findValuesAsText("command"));
      Shell.run(
          "gap", "dismiss", shop.receiver.address, shop.topic, shop.group, "--all", "--reason=x");
      shop.expect(OK, Map.of("applied", 1));
    }
  }

  @ParameterizedTest
  @EnumSource
  void anInvoiceWhoseOrderHasVanishedIsUnknownToTheSender(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      shop.startBilling().bill("a").awaitLaterMillisecond().bill("B", "b");
      String last = shop.sender.run("select max(id) from bowline_outbox_sent").getFirst();
      shop.sender.run("delete from bowline_outbox_sent where id = " + last);

      Result found = shop.expect(PROBLEMS_FOUND, Map.of("applied", 2, "unknownToSender", 1));
      assertEquals("b", found.json().at("/messages/0/id").textValue());
      Patience.until("the later span", () -> shop.runSuggested(found, "--since").status() == OK);
    }
  }

  @Test
  void inboxRowsOfOrdersThatARelayDidNotKeepAreNotUnknown() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("before");
      shop.deploySender(shop.outbox.keepSent(Duration.ZERO)).bill("not kept");
      shop.deploySender().bill("after");

      shop.expect(OK, Map.of("applied", 2));
    }
  }

  @ParameterizedTest
  @EnumSource
  void anOrderThatHasTheIdOfAVanishedOneIsReused(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      shop.startBilling().bill("a").awaitLaterMillisecond().bill("b").awaitLaterMillisecond();
      shop.sender.run("delete from bowline_outbox_sent where message_id = 'b'");
      shop.sender.run("delete from bowline_outbox_number where message_id = 'b'");

      shop.send("b").bill("c");

      Result found = shop.expect(PROBLEMS_FOUND, Map.of("applied", 2, "reusedId", 1));
      assertEquals("b", found.json().at("/messages/0/id").textValue());
      assertEquals(PROBLEMS_FOUND, shop.reconcile("--resend").status());
    }
  }

  @Test
  void anIdThatIsKeptTwiceOrWasResentToAllGroupsIsNotReused() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").awaitLaterMillisecond().bill("twice", "resent");
      shop.awaitLaterMillisecond().send("twice");
      assertEquals(List.of("resent"), shop.outbox.sent().resend(List.of("resent")).resent());
      shop.bill("z");

      shop.expect(OK, Map.of("applied", 5));
    }
  }

  @Test
  void anotherSendersMessagesAreNotUnknownAndHideNoVanishedOrder() {
    try (Shop shop = Shop.inMemory(POSTGRESQL);
        TestDatabase kiosk = new TestDatabase(POSTGRESQL);
        ReliableProducer byHand = shop.bowline.producer("shop").open()) {
      shop.startBilling().bill("a").awaitLaterMillisecond().bill("vanished");
      byHand.send(shop.order("by hand")).join();
      shop.sendFrom(kiosk, "kiosk", "from kiosk").awaitInvoices("by hand", "from kiosk");
      shop.expect(OK, Map.of("applied", 2));

      shop.sender.run("delete from bowline_outbox_sent where message_id = 'vanished'");

      shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "unknownToSender", 1));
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
          Long.parseLong(
              shop.sender.run("select max(sent_at) from bowline_outbox_sent").getFirst());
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
