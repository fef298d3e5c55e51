// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.ReconcileVerdictsIT.assertHas;
import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static io.bowline.cli.terminal.ExitStatus.OK;
import static io.bowline.cli.terminal.ExitStatus.PROBLEMS_FOUND;
import static io.bowline.cli.terminal.ExitStatus.UNREACHABLE;
import static io.bowline.cli.terminal.ExitStatus.WRONG_USAGE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The input and the set-ups for which {@code bowline reconcile} gives no result. */
final class ReconcileRefusalsIT {
  private static void assertRefused(Result result, String... causeAndCure) {
    assertEquals(PROBLEMS_FOUND, result.status(), result::toString);
    assertEquals("", result.out());
    Stream.of(causeAndCure).forEach(part -> assertHas(result.err(), part));
  }

  private static Result runWith(Shop shop, String word, String replacement, String... options) {
    return Shell.run(
        Stream.of(shop.command(options))
            .map(one -> one.equals(word) ? replacement : one)
            .toArray(String[]::new));
  }

  @ParameterizedTest
  @EnumSource
  void aMisspeltNameIsNeverClean(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      shop.startBilling().bill("a").stopBilling();

      assertRefused(runWith(shop, "shop", "shpo"), "no outbox shpo", "--outbox-store");
      assertRefused(runWith(shop, "shop", "SHOP"), "no outbox SHOP");
      for (String name : List.of(shop.topic, shop.group)) {
        assertRefused(runWith(shop, name, name + "x"), "check the names");
        assertRefused(runWith(shop, name, name.toUpperCase(Locale.ROOT)), "check the names");
      }
      assertRefused(runWith(shop, shop.brokerAddress, Shop.newMemoryBroker()), shop.topic);
    }
  }

  @Test
  void anOutboxThatSendsOtherTopicsIsRefused() throws Exception {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      JdbcOutbox stock = JdbcOutbox.in(shop.sender.pool, "stock").keepSent(Duration.ofDays(7));
      shop.bowline.admin().ensure(TopicSpec.of("stock"));
      stock.inTransaction(connection -> stock.append(connection, Message.to("stock").text("1")));
      OutboxRelay relay = OutboxRelay.of(stock, shop.bowline.producer("stock")).start();
      shop.send(List.of());
      relay.close();
      shop.startBilling().bill("a").stopBilling();

      assertRefused(runWith(shop, "shop", "stock"), "kept no message of topic", "check --outbox");
    }
  }

  @Test
  void aTopicThatHasBeenQuietForLongerThanItsMessagesAreKeptHasNothingToCheck() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").stopBilling();
      shop.outbox.sent().purge(Duration.ZERO);
      shop.bowline.admin().ensure(TopicSpec.of("other"));
      shop.send(List.of(Message.to("other").text("1")));
      assertEquals(OK, shop.reconcile().status());

      shop.receiver.run("delete from bowline_inbox");
      Result result = shop.reconcile();
      assertEquals(OK, result.status(), result::toString);
      assertHas(result.out(), "Nothing to check");
    }
  }

  @ParameterizedTest
  @EnumSource
  void eachMissingLedgerIsNamedWithItsCure(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      shop.startBilling().bill("a").stopBilling();

      shop.receiver.run("drop table bowline_inbox");
      assertRefused(shop.reconcile(), "inbox has no row", "Give the group an inbox");
      shop.sender.run("delete from bowline_outbox_number");
      assertRefused(shop.reconcile(), "without their numbers", "bowline_outbox_number");
      shop.sender.run("drop table bowline_outbox_number");
      assertRefused(shop.reconcile(), "without their numbers", "bowline_outbox_number");
      shop.sender.run("delete from bowline_outbox_sent");
      assertRefused(shop.reconcile(), "kept no sent message", "keep-sent");
    }
  }

  @ParameterizedTest
  @EnumSource
  void aMissingTableOfTheGapStoreIsNamedWithItsCure(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind)) {
      shop.startBilling().bill("a").stopBilling();
      shop.receiver.run("drop table bowline_gap_lane");
      assertRefused(shop.reconcile(), "gap store has nothing", "gap-store=true");
    }
  }

  @Test
  void aGroupWithoutAGapStoreIsRefused() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.start(shop.bowline.consumer(shop.topic, shop.group), shop.invoicing()).bill("a");

      assertRefused(shop.reconcile(), "gap store has nothing", "gap-store=true");
    }
  }

  @Test
  void aGroupWithoutAnInboxIsRefusedAndGetsNoCopy() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      AtomicInteger calls = new AtomicInteger();
      shop.start(shop.billing(), _ -> calls.incrementAndGet()).send("a");
      Patience.until("the order is handled", () -> calls.get() == 1);
      shop.lose("b");

      assertRefused(shop.reconcile("--filtered"), "Give the group an inbox");
      assertRefused(shop.reconcile("--resend", "--include-passed"), "Give the group an inbox");
      assertEquals(0, shop.bowline.admin().backlog(shop.topic, shop.group).messages());
    }
  }

  @Test
  void aVersionGuardIsNoInbox() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      JdbcVersionGuard guard = JdbcVersionGuard.in(shop.receiver.pool, shop.group).open();
      shop.start(shop.billing(), guard.handler((_, _) -> {})).send("a");
      Patience.until("a version", () -> shop.receiver.count("bowline_version") > 0);

      assertRefused(shop.stopBilling().reconcile(), "version guard", "database-failures.md");
    }
  }

  @Test
  void idsFromAHeaderAreRefusedAndNothingIsResent() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling(member -> member.idHeader("order"));
      shop.send(List.of(shop.order("a").header("order", "1"))).awaitInvoices("a").lose("b");
      shop.receiver.run(
          "update bowline_inbox set done_at = (select min(sent_at) - 1000 from"
              + " bowline_outbox_sent)");

      assertRefused(shop.reconcile("--filtered"), "no row for any", "not from a header");
      assertRefused(shop.reconcile("--resend"), "no row for any");
      assertEquals(0, shop.bowline.admin().backlog(shop.topic, shop.group).messages());
    }
  }

  @Test
  void aGroupWithADatabaseForEachTenantIsRefusedInEitherDatabase() {
    try (TestDatabase north = new TestDatabase(POSTGRESQL);
        JdbcInbox inbox = JdbcInbox.in(north.pool, "billing").open();
        Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.bowline.admin().ensure(TopicSpec.of(shop.topic).lanes(2).groups("billing"));
      shop.start(
          shop.bowline
              .consumer(shop.topic, "billing")
              .gapStore(JdbcGapStore.in(shop.receiver.pool)),
          inbox.handler((_, _) -> {}));
      shop.send("a");
      Patience.until("the tenant's row", () -> north.count("bowline_inbox") == 1);
      shop.stopBilling();

      assertRefused(runWith(shop, shop.group, "billing"), "a database for each tenant");
      assertRefused(
          Shell.run(
              "reconcile",
              shop.brokerAddress,
              north.address,
              shop.topic,
              "billing",
              "--outbox=shop",
              "--outbox-store=" + shop.sender.address),
          "in the database of its inbox");
    }
  }

  @Test
  void wrongArgumentsAreRefusedBeforeAnythingIsRead() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      String mongo = shop.receiver.address.replaceFirst("jdbc:postgresql(://[^?]*).*", "mongodb$1");
      assertRefused(runWith(shop, shop.receiver.address, mongo), "MongoDB", "SQL databases");
      assertRefused(shop.reconcile("--outbox-store", mongo), "MongoDB");
      Map.of(
              List.of("--include-passed"), "needs --resend",
              List.of("--dry-run"), "needs --resend",
              List.of("--outbox-store=a", "--outbox-store=b", "--outbox-password-file=c"),
                  "once for each",
              List.of("--since", "2999-01-01T00:00Z"), "not in the past",
              List.of("--since", "yesterday"), "is not a time",
              List.of("--resend", "--since", "2020-01-01 10:00"), "needs a zone",
              List.of("--outbox-password-file", "file"), "needs --outbox-store")
          .forEach((options, cause) -> {
            Result result = shop.reconcile(options.toArray(String[]::new));
            assertEquals(WRONG_USAGE, result.status(), result::toString);
            assertHas(result.err(), cause);
          });
      assertHas(runWith(shop, "now", "2h", "--since", "1h").err(), "later than --since");
    }
  }

  @Test
  void noPasswordIsPrinted() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").lose("b");
      String address = shop.receiver.address + "&password=s3cret-word";

      Result found = runWith(shop, shop.receiver.address, address);
      assertHas(found.out(), "\"$STORE\" " + shop.topic);
      Result refused = runWith(shop, shop.receiver.address, address + "&user=nobody");
      assertEquals(UNREACHABLE, refused.status(), refused::toString);
      assertFalse((found + " " + refused).contains("s3cret"));
    }
  }
}
