// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.ReconcileVerdictsIT.assertHas;
import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static io.bowline.cli.terminal.ExitStatus.INCONCLUSIVE;
import static io.bowline.cli.terminal.ExitStatus.OK;
import static io.bowline.cli.terminal.ExitStatus.PROBLEMS_FOUND;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.engine.ResentCopies;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A resend of {@code bowline reconcile} causes no wrong effect. */
final class ReconcileResendIT {
  /**
   * Loses two orders of a group with a tag filter, beside a group without an inbox, and resends
   * them. One carries the headers of an earlier replay, as a forwarded message may.
   */
  static void resendReachesOnlyItsGroupAndKeepsItsTagFilter(Shop shop) {
    List<String> mails = new CopyOnWriteArrayList<>();
    shop.bowline.consumer(shop.topic, shop.otherGroup).start(order -> mails.add(order.id()));
    shop.startBilling(member -> member.tags("paid"));
    shop.send(List.of(shop.order("a").tag("paid"))).awaitInvoices("a");
    shop.lose(
        List.of(
            shop.order("b").tag("paid"),
            shop.order("c").tag("cancelled").header(DeadLetterHeaders.REPLAY_RUN, "earlier")));
    shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "missing", 2));

    shop.expectResend(2);
    shop.startBilling(member -> member.tags("paid"));
    shop.expect(OK, Map.of("applied", 2, "filtered", 1));
    shop.expectResend(0);
    shop.send(List.of(shop.order("d").tag("paid"))).awaitInvoices("d");
    Patience.until("the last mail", () -> mails.contains("d"));
    assertEquals(List.of("a", "b", "c", "d"), mails);
    assertEquals(List.of("a", "b", "d"), shop.invoices());
  }

  @Test
  void aResendReachesOnlyItsGroupAndKeepsItsTagFilter() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      resendReachesOnlyItsGroupAndKeepsItsTagFilter(shop);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aCopyThatBecomesADeadLetterIsNotResentAgain(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      shop.startBilling().bill("a").lose("bad").startBilling().bill("c").awaitGap();
      shop.expectResend(1);

      shop.expect(OK, Map.of("applied", 2, "setAside", 1));
      shop.expectResend(0, "--include-passed");
    }
  }

  @Test
  void aResendThatHasStoppedIsCompletedByTheNextWithoutDoublingAnEffect() {
    InMemoryBroker broker = InMemoryBroker.named("shop-" + UUID.randomUUID());
    try (Shop shop = Shop.on(broker.address(), POSTGRESQL)) {
      shop.startBilling().bill("a");
      shop.lose(List.of(shop.order("b"), shop.order("c").header("note", "x".repeat(5_000))));
      broker.limitMessages(2_000);

      Result stopped = shop.reconcile("--resend");
      assertEquals(PROBLEMS_FOUND, stopped.status(), stopped::toString);
      assertHas(stopped.out(), "Resent 1 of 2 messages");
      broker.limitMessages(InMemoryBroker.MESSAGE_LIMIT);
      shop.expectResend(1);
      shop.expect(OK, Map.of("applied", 1, "onItsWay", 2));
      shop.startBilling().expect(OK, Map.of("applied", 3));
      assertEquals(List.of("a", "b", "c"), shop.invoices());
    }
  }

  @Test
  void aCopyForAnotherGroupDoesNotCountAsOnItsWay() {
    try (Shop shop = Shop.inMemory(POSTGRESQL);
        ReliableProducer other = shop.bowline.producer(shop.otherGroup + ".replay").open()) {
      shop.startBilling().bill("a").lose("b");
      other.send(ResentCopies.addressTo(shop.otherGroup, shop.order("b"))).join();

      shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "missing", 1));
    }
  }

  @Test
  void aLossThatTheGroupDidNotNoticeIsResentOnlyOnRequest() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").bill("b").bill("c");
      shop.receiver.run("delete from bowline_inbox where message_id = 'b'");
      shop.receiver.run("delete from invoice where order_id = 'b'");

      Result found = shop.expect(INCONCLUSIVE, Map.of("applied", 2, "passed", 1));
      assertEquals(INCONCLUSIVE, shop.reconcile("--resend").status(), "it has sent nothing");
      assertEquals(OK, shop.runSuggested(found, "--include-passed").status());
      shop.expect(OK, Map.of("applied", 3));
      assertEquals(List.of("a", "b", "c"), shop.invoices());
    }
  }

  @Test
  void ordersWhoseInboxRowsArePurgedAreNeverResent() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a", "b").awaitLaterMillisecond().bill("c").stopBilling();
      shop.receiver.run(
          "update bowline_inbox_group set complete_since = (select max(done_at) + 1 from"
              + " bowline_inbox where message_id <> 'c')");
      shop.receiver.run("delete from bowline_inbox where message_id in ('a', 'b')");
      // The relay has moved one of them late.
      shop.sender.run(
          "update bowline_outbox_sent set sent_at = (select max(done_at) from bowline_inbox)"
              + " where message_id = 'b'");

      shop.expect(OK, Map.of("applied", 1, "tooOld", 2));
      Result resend = shop.expectResend(0, "--include-passed");
      assertEquals(2, resend.json().at("/resend/olderThanInbox").asInt());
    }
  }

  @Test
  void aResendListsTheKeysThatHaveHadNewerMessages() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a");
      shop.lose(List.of(shop.order("b"), shop.order("c").key("ben"), shop.order("d").key("ben")));
      shop.startBilling().bill("e");
      shop.expect(PROBLEMS_FOUND, Map.of("applied", 2, "missing", 3));

      assertEquals(
          "[\"anna\"]", shop.expectResend(3).json().at("/resend/keysWithNewerMessages").toString());
    }
  }

  @Test
  void theResendOfAGapReachesOnlyItsGroupAndTheGapClosesWithoutADismissal() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      List<String> mails = new CopyOnWriteArrayList<>();
      shop.bowline.consumer(shop.topic, shop.otherGroup).start(order -> mails.add(order.id()));
      shop.startBilling().bill("a").lose("b").startBilling().bill("c").awaitGap();

      Result resent =
          Shell.run(
              "gap",
              "resend",
              shop.receiver.address,
              shop.topic,
              shop.group,
              "--all",
              "--outbox=shop",
              "--broker=" + shop.brokerAddress);

      assertEquals(OK, resent.status(), resent::toString);
      assertHas(resent.out(), "1 key has had newer messages");
      shop.awaitInvoices("b").bill("d").expect(OK, Map.of("applied", 4));
      assertEquals(List.of(), JdbcGapStore.in(shop.receiver.pool).gaps(shop.topic, shop.group));
      Patience.until("the last mail", () -> mails.contains("d"));
      assertEquals(List.of("a", "b", "c", "d"), mails);
    }
  }

  @Test
  void ordersFromBeforeTheInboxWasAddedAreNeverResent() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.start(
          shop.billing(), order -> shop.receiver.run("insert into invoice values (?)", order.id()));
      shop.bill("a", "b").awaitLaterMillisecond().startBilling().bill("c").lose("d").startBilling();

      shop.expect(PROBLEMS_FOUND, Map.of("applied", 1, "tooOld", 2, "missing", 1));
      assertHas(
          shop.reconcile("--resend", "--include-passed", "--dry-run").out(),
          "2 messages are older than the group's inbox");
      shop.expectResend(1, "--include-passed");
      assertEquals(List.of("a", "b", "c", "d"), shop.awaitInvoices("d").invoices());
    }
  }

  @Test
  void theClocksOfTwoDatabasesNeedNotAgree() {
    try (TestDatabase sender = new TestDatabase(POSTGRESQL);
        Shop shop =
            new Shop(Shop.newMemoryBroker(), sender, new TestDatabase(TestDatabase.Kind.MARIADB))) {
      shop.open().startBilling().bill("a").bill("b").lose("c");
      shop.receiver.run("delete from bowline_inbox where message_id = 'a'");
      shop.sender.run(
          "update bowline_outbox_sent set appended_at = appended_at - 1800000 where message_id ="
              + " 'a'");
      // For the command, the receiver's clock is an hour behind. The row is 15 minutes old by it.
      shop.receiver.run("update bowline_inbox set done_at = done_at - 4500000");
      shop.receiver.run("update bowline_inbox_group set complete_since = complete_since - 4500000");
      long behind = Long.parseLong(shop.receiver.run("select unix_timestamp() - 3600").getFirst());
      String address = shop.receiver.address + "&sessionVariables=timestamp=" + behind;

      Result result =
          Shell.run(
              Stream.of(shop.command("--resend", "--include-passed", "--dry-run", "--json"))
                  .map(word -> word.equals(shop.receiver.address) ? address : word)
                  .toArray(String[]::new));
      assertEquals(1, result.json().at("/resend/olderThanInbox").asInt(), result::toString);
      assertEquals(1, result.json().at("/resend/planned").asInt(), result::toString);
    }
  }

  @Test
  void aDedupeStoreThatSkipsTheCopyIsNamedAndItsCureWorks() {
    try (TestDatabase survivor = new TestDatabase(POSTGRESQL);
        Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling(member -> member.dedupe(JdbcDedupeStore.in(survivor.pool)));
      shop.bill("a").bill("b");
      Patience.until(
          "both are recorded", () -> survivor.count("bowline_dedupe where done = 1") == 2);
      shop.receiver.run("delete from bowline_inbox where message_id = 'b'");
      shop.receiver.run("delete from invoice where order_id = 'b'");
      shop.expect(INCONCLUSIVE, Map.of("applied", 1, "passed", 1));
      shop.expectResend(1, "--include-passed");

      Result skipped = shop.expect(INCONCLUSIVE, Map.of("applied", 1, "passed", 1));
      assertHas(skipped.out(), "a dedupe store beside the inbox");
      shop.startBilling();
      assertEquals(OK, shop.runSuggested(skipped, "--include-passed").status());
      shop.expect(OK, Map.of("applied", 2));
      assertEquals(List.of("a", "b"), shop.invoices());
    }
  }

  @ParameterizedTest
  @EnumSource
  void theManualsViewerComparesAndItsOperatorResends(TestDatabase.Kind kind) throws IOException {
    try (Shop shop = Shop.inMemory(kind)) {
      TestDatabase database = shop.receiver;
      grantAsTheManualSays(database);
      database.run("drop table bowline_retry_message, bowline_retry_key, bowline_retry_lane");
      shop.startBilling().bill("a").lose("b").startBilling().bill("c").awaitGap();

      Result found = runAs(shop, "viewer", shop.command("--json"));
      assertEquals(Map.of("applied", 2, "missing", 1), Shop.countsOf(found), found::toString);
      assertEquals(OK, runAs(shop, "viewer", shop.command("--resend", "--dry-run")).status());
      Result refused = runAs(shop, "viewer", shop.command("--resend"));
      assertEquals(PROBLEMS_FOUND, refused.status(), refused::toString);
      assertHas(refused.err(), "Use the account operator");

      assertHas(runAs(shop, "operator", shop.command("--resend")).out(), "Resent 1 of 1");
      shop.awaitInvoices("b");
      assertHas(runAs(shop, "viewer", shop.command()).out(), "the account operator closes it");
      assertHas(runAs(shop, "operator", shop.command()).out(), "Closed 1 gap");
      assertEquals(OK, runAs(shop, "viewer", shop.command()).status());
    }
  }

  /** The server is shared, so each role's name ends with that of the database. */
  private static void grantAsTheManualSays(TestDatabase database) {
    for (String role : List.of("viewer" + database.name, "operator" + database.name)) {
      database.run("create user " + role);
      if (database.kind == POSTGRESQL) {
        database.run("grant usage on schema %s to %s".formatted(database.name, role));
      }
    }
    Shell.run(
            "tables",
            "grants",
            "--viewer",
            "viewer" + database.name,
            "--operator",
            "operator" + database.name)
        .out()
        .lines()
        .forEach(database::run);
  }

  private static Result runAs(Shop shop, String role, String... words) {
    String user = "user=" + role + shop.receiver.name;
    return Shell.run(
        Stream.of(words)
            .map(word -> word.startsWith("jdbc:") ? word.replaceFirst("user=\\w+", user) : word)
            .toArray(String[]::new));
  }
}
