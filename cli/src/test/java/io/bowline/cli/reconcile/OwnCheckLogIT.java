// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.ReconcileVerdictsIT.assertHas;
import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static org.junit.jupiter.api.Assertions.assertFalse;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.cli.reconcile.ReconcileBrokersIT.Broker;
import io.bowline.consumer.engine.reconcile.SelfCheckScheduler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;
import org.slf4j.LoggerFactory;

/** A service logs what its own check finds, but cannot count as missing. */
final class OwnCheckLogIT {
  @Test
  void ordersFromBeforeTheFirstStartAreNamedWithTheirBackfill() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      shop.lose("a", "b").awaitLaterMillisecond();

      String line = checkUntilLogged(shop, "first start");
      assertHas(line, "lacks 2 messages");
      assertHas(line, "resend --group");
    }
  }

  @Test
  @Tag("long")
  void aLostLastOrderThatRabbitMqHidesIsNamedWithItsCure() {
    String withoutManagement = Broker.RABBITMQ.address().replaceFirst("\\?.*", "");
    try (Shop shop = Shop.on(withoutManagement, POSTGRESQL)) {
      shop.startBilling().bill("a").lose("last");
      shop.billing().start(shop.invoicing()); // neither member knows that the lane is its own

      String line = checkUntilLogged(shop, "has not processed");
      assertHas(line, "such as [last]");
      assertHas(line, "add management");
    }
  }

  @Test
  void theRepairOfALossFromAnotherDatabaseNamesThatStore() {
    TestDatabase sender = new TestDatabase(POSTGRESQL);
    try (Shop shop = new Shop(Shop.newMemoryBroker(), sender, new TestDatabase(POSTGRESQL))) {
      shop.open().startBilling().bill("a").lose("b");

      assertHas(
          checkUntilLogged(shop, "To repair", sender.pool),
          " --outbox-store $OUTBOX_STORE --resend");
    }
  }

  @Test
  void aWrongLoginOfASenderIsLoggedAtTheFirstCheckWithoutItsPassword() {
    try (Shop shop = Shop.inMemory(POSTGRESQL)) {
      PGSimpleDataSource sender = new PGSimpleDataSource();
      sender.setUrl(shop.sender.address);
      sender.setUser("nobody");
      sender.setPassword("top-secret");

      String line = checkUntilLogged(shop, "its sender 1", sender);
      assertHas(line, "nobody");
      assertFalse(line.contains("top-secret"), line);
    }
  }

  /** Starts a member that checks itself often, and returns its first line with this text. */
  static String checkUntilLogged(Shop shop, String text, DataSource... senders) {
    JdbcInboxBuilder settings =
        JdbcInbox.in(shop.receiver.pool, shop.group).reconcileEvery(Duration.ofMillis(1));
    for (DataSource sender : senders) {
      settings = settings.reconcileWith(sender);
    }
    try (JdbcInbox inbox = settings.open()) {
      return captureLine(
          shop,
          text,
          awaitLine -> {
            shop.start(shop.billing(), Shop.invoicing(inbox));
            awaitLine.run();
            shop.stopBilling();
          });
    }
  }

  /** Returns the first line with this text that is logged during some work, which awaits it. */
  static String captureLine(Shop shop, String text, Consumer<Runnable> whileLogging) {
    Logger log = (Logger) LoggerFactory.getLogger("io.bowline");
    ((Logger) LoggerFactory.getLogger(SelfCheckScheduler.class)).setLevel(Level.INFO);
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    log.addAppender(logged);
    Supplier<Optional<String>> line =
        () ->
            logged.list.stream()
                .filter(one -> one.getLoggerName().contains("SelfCheck"))
                .map(ILoggingEvent::getFormattedMessage)
                .filter(one -> one.contains(shop.group) && one.contains(text))
                .findFirst();
    try {
      whileLogging.accept(
          () -> Patience.until("it is logged", () -> line.get().isPresent(), () -> logged.list));
      return line.get().orElseThrow();
    } finally {
      log.detachAppender(logged);
    }
  }
}
