// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.ReconcileVerdictsIT.assertHas;
import static io.bowline.cli.reconcile.TestDatabase.Kind.MARIADB;
import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static io.bowline.cli.terminal.ExitStatus.INCONCLUSIVE;
import static io.bowline.cli.terminal.ExitStatus.OK;
import static io.bowline.cli.terminal.ExitStatus.PROBLEMS_FOUND;
import static io.bowline.cli.terminal.ExitStatus.UNREACHABLE;
import static io.bowline.cli.terminal.ExitStatus.WRONG_USAGE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.testkit.Patience;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code bowline reconcile} without a topic and a group. */
final class ReconcileAllGroupsIT {
  private static Result reconcile(Shop shop, String... options) {
    return Shell.run(
        Stream.concat(
                Stream.of("reconcile", shop.brokerAddress, shop.receiver.address, "--until=now"),
                Stream.of(options))
            .toArray(String[]::new));
  }

  @ParameterizedTest
  @EnumSource
  void everyGroupIsCheckedAndTheSuggestedCommandRepairsOne(TestDatabase.Kind kind) {
    try (Shop shop = Shop.inMemory(kind);
        JdbcInbox mails = JdbcInbox.in(shop.receiver.pool, shop.otherGroup).open()) {
      ReliableConsumer mailer =
          shop.bowline
              .consumer(shop.topic, shop.otherGroup)
              .gapStore(JdbcGapStore.in(shop.receiver.pool))
              .start(mails.handler((_, _) -> {}));
      shop.startBilling().bill("a");
      Patience.until("both rows", () -> shop.receiver.count("bowline_inbox") == 2);
      Patience.until(
          "both have saved", () -> reconcile(shop, "--json").json().path("groups").size() == 2);
      Result clean = reconcile(shop, "--json");
      assertEquals(OK, clean.status(), clean::toString);
      assertEquals(List.of(shop.group, shop.otherGroup), clean.json().findValuesAsText("group"));

      Result found = reconcile(shop.lose("b"));

      assertEquals(PROBLEMS_FOUND, found.status(), found::toString);
      assertHas(found.out(), "%s %s --until".formatted(shop.topic, shop.group));
      assertEquals(WRONG_USAGE, reconcile(shop, "--resend").status());
      mailer.close();
    }
  }

  @Test
  void aGroupIsNotCheckedUntilTheDatabasesOfItsSendersAreNamed() {
    try (TestDatabase kiosk = new TestDatabase(POSTGRESQL);
        Shop shop =
            new Shop(
                Shop.newMemoryBroker(), new TestDatabase(MARIADB), new TestDatabase(POSTGRESQL))) {
      shop.open().startBilling().bill("a").sendFrom(kiosk, "kiosk", "b").awaitInvoices("b");

      Result none = reconcile(shop, "--json");
      Result both =
          reconcile(
              shop,
              "--json",
              "--outbox-store=" + shop.sender.address,
              "--outbox-store=" + kiosk.address);

      assertEquals(INCONCLUSIVE, none.status(), none::toString);
      assertHas(none.json().at("/notChecked/0/why").asText(), "--outbox-store");
      assertEquals(OK, both.status(), both::toString);
      assertEquals(2, both.json().at("/groups/0/counts/applied").asInt());
    }
  }

  @Test
  void aSendersDatabaseThatIsAwayIsNeverClean() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a");

      Result away = reconcile(shop, "--outbox-store=" + shop.sender.address + "&user=nobody");

      assertEquals(UNREACHABLE, away.status(), away::toString);
      assertHas(away.err(), "nobody");
    }
  }
}
