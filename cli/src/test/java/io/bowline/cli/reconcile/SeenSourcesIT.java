// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.OwnCheckLogIT.checkUntilLogged;
import static io.bowline.cli.reconcile.ReconcileVerdictsIT.assertHas;
import static io.bowline.cli.reconcile.TestDatabase.Kind.MARIADB;
import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static io.bowline.cli.terminal.ExitStatus.INCONCLUSIVE;
import static io.bowline.cli.terminal.ExitStatus.OK;
import static io.bowline.cli.terminal.ExitStatus.PROBLEMS_FOUND;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.console.ConsoleVisit;
import io.bowline.cli.reconcile.ReconcileBrokersIT.Broker;
import io.bowline.gap.engine.WatermarkLedger;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.ConfirmedNumbers;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The command, the console and a service say how each source of a group is compared. */
final class SeenSourcesIT {
  @Test
  void aRelayInAnotherDatabaseIsNamedByEachFaceAndGivesStatusFourButNoAlert() throws Exception {
    try (TestDatabase kiosk = new TestDatabase(MARIADB);
        Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.startBilling().bill("a").sendFrom(kiosk, "kiosk", "b").awaitInvoices("b").stopBilling();
      String named = "Source kiosk is a relay that is not compared";

      expectSources(shop, INCONCLUSIVE, List.of("kiosk relay no", "shop relay ids"));
      assertHas(reconcile(shop).out(), named);
      assertEquals(INCONCLUSIVE, reconcile(shop, shop.topic, shop.group).status());
      assertEquals(OK, reconcile(shop, "--outbox-store=" + kiosk.address).status());
      assertEquals(OK, shop.reconcile().status(), "only the outbox shop was asked for");
      try (ConsoleVisit console =
          new ConsoleVisit(
              Map.of(), Shell.patient(shop.brokerAddress, "--store", shop.receiver.address))) {
        console.open("/sources", named, "by ids Source shop");
      }
      checkUntilLogged(shop, named);
      try (OwnCheck check = new OwnCheck(shop, shop.brokerAddress, member -> member)) {
        check.awaitChecks();
      }
    }
  }

  @Test
  void anotherClientAndADirectProducerAreListedAndChangeNoStatus() {
    try (Shop shop = Shop.inMemory(POSTGRESQL);
        Transport plain = Transports.open(Patience.config(shop.brokerAddress));
        ReliableProducer direct = shop.bowline.producer("till").open()) {
      shop.startBilling().bill("a");
      plain.send(new Outgoing("b", shop.topic, 0, null, Map.of(), new byte[] {'b'})).join();
      expectSources(shop.awaitInvoices("b"), OK, List.of("null unknown no", "shop relay ids"));

      direct.send(shop.order("c")).join();

      shop.awaitInvoices("c").stopBilling();
      expectSources(shop, OK, List.of("shop relay ids", "till unknown no"));
      assertHas(checkUntilLogged(shop, "Source till"), "its kind is not known");
    }
  }

  @Test
  void withOnlyItsOwnDatabaseAGroupIsComparedByNumbers() {
    try (Shop shop =
        new Shop(
            Broker.RABBITMQ.address(), new TestDatabase(POSTGRESQL), new TestDatabase(MARIADB))) {
      shop.open();
      try (OwnCheck _ = new OwnCheck(shop, shop.brokerAddress, member -> member)) {
        shop.bill("a", "b", "c").deploySender();
        expectSources(shop, OK, List.of("shop relay numbers"));
        assertHas(reconcile(shop).out(), "has 0 open gaps. It is compared by numbers");
        assertHas(reconcile(shop).out(), "The loss of a message from before 20");
        shop.bill("d", "e", "f");
      }

      shop.lose("lost").startBilling().bill("g").awaitGap();

      Result found = reconcile(shop, shop.topic, shop.group, "--json");
      assertEquals(PROBLEMS_FOUND, found.status(), found::toString);
      assertHas(shop.runSuggested(found, "bowline gaps").out(), "GAP");
      assertEquals(PROBLEMS_FOUND, reconcile(shop).status());
      assertEquals(PROBLEMS_FOUND, reconcile(shop, shop.topic, shop.group, "--resend").status());
    }
  }

  @Test
  void aRelayThatSendsAfterItsWatermarksHaveStoppedMakesTheCheckLateUntilTheyResume() {
    try (Shop shop = newShopWithTwoDatabases()) {
      shop.open().startBilling().bill("a").stopBilling();
      readWatermark(shop, "shop", Duration.ofHours(2));

      expectSources(shop, INCONCLUSIVE, List.of("shop relay no"));
      assertHas(checkUntilLogged(shop, "is not reconciled"), "Its watermarks stopped at");
      try (OwnCheck check = new OwnCheck(shop, shop.brokerAddress, member -> member)) {
        check.awaitLateness();
        readWatermark(shop, "shop", Duration.ZERO);
        check.awaitChecks();
      }
    }
  }

  @Test
  void aRetiredRelayAndOneWhoseWatermarksStoppedAWeekAgoRaiseNoAlert() {
    try (Shop shop = newShopWithTwoDatabases()) {
      shop.open().startBilling().bill("a").stopBilling();
      readWatermark(shop, "retired", Duration.ofHours(2));
      readWatermark(shop, "shop", Duration.ofDays(8));

      expectSources(shop, INCONCLUSIVE, List.of("retired relay numbers", "shop relay no"));
      try (OwnCheck check = new OwnCheck(shop, shop.brokerAddress, member -> member)) {
        check.awaitChecks();
      }
    }
  }

  @Test
  void aRelayThatIsNoLongerComparedByIdsMakesTheCheckLateOnlyIfItSends() {
    try (Shop shop = newShopWithTwoDatabases()) {
      shop.open().startBilling().bill("a");
      checkUntilLogged(shop, "Source shop is compared by ids", shop.sender.pool);
      long earlier = Instant.now().minus(Duration.ofHours(2)).toEpochMilli();
      shop.receiver.run("update bowline_inbox set appended_at = " + earlier);

      try (OwnCheck check = new OwnCheck(shop, shop.brokerAddress, member -> member)) {
        Patience.until(
            "no run has overwritten the earlier time of the last comparison",
            () -> {
              shop.receiver.run("update bowline_inbox_checked set checked_until = " + earlier);
              check.awaitChecks();
              return shop.receiver.count(
                      "bowline_inbox_checked where sender = 'sources:compared:shop' and"
                          + " checked_until = "
                          + earlier)
                  == 1;
            });
        shop.bill("b");
        check.awaitLateness();
      }
    }
  }

  @Test
  void aLostDeadLetterIsCountedWithoutTheSendersDatabase() {
    try (Shop shop = newShopWithTwoDatabases()) {
      shop.open().startBilling().send("bad").bill("a").stopBilling();
      ReconcileLettersIT.loseLetters(shop, 1);

      try (OwnCheck check = new OwnCheck(shop, shop.brokerAddress, member -> member)) {
        check.awaitGauge("missing", 1);
      }
    }
  }

  private static Shop newShopWithTwoDatabases() {
    return new Shop(
        Shop.newMemoryBroker(), new TestDatabase(POSTGRESQL), new TestDatabase(POSTGRESQL));
  }

  /** Stores what a member does when it reads a watermark. */
  private static void readWatermark(Shop shop, String source, Duration ago) {
    long at = Instant.now().minus(ago).toEpochMilli();
    WatermarkLedger ledger =
        new WatermarkLedger(JdbcGapStore.in(shop.receiver.pool), shop.topic, shop.group);
    ledger.recordStart(1, at, Duration.ofMinutes(1));
    ledger.saveWatermarks(
        List.of(new ConfirmedNumbers(source, at << 20, 0, List.of(new Range(1, 1)))), at);
  }

  private static Result reconcile(Shop shop, String... further) {
    return Shell.run(
        Shell.patient(
            Stream.concat(
                    Stream.of("reconcile", shop.brokerAddress, shop.receiver.address),
                    Stream.concat(Stream.of(further), Stream.of("--until=now")))
                .toArray(String[]::new)));
  }

  /** Waits until the command lists these sources, as "name kind compared". */
  private static void expectSources(Shop shop, int status, List<String> expected) {
    Patience.until(
        "the sources " + expected,
        () ->
            reconcile(shop, "--json").json().findParents("compared").stream()
                .map(one ->
                    String.join(
                        " ",
                        one.path("source").asText(),
                        one.path("kind").asText(),
                        one.path("compared").asText()))
                .toList()
                .equals(expected),
        () -> reconcile(shop));
    Result result = reconcile(shop);
    assertEquals(status, result.status(), result::toString);
  }
}
