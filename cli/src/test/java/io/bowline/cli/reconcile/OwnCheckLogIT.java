// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.ReconcileVerdictsIT.assertHas;
import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.cli.reconcile.ReconcileBrokersIT.Broker;
import io.bowline.consumer.engine.reconcile.SelfCheckScheduler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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

  /** Starts a member that checks itself often, and returns its first line with this text. */
  private static String checkUntilLogged(Shop shop, String text) {
    Logger log = (Logger) LoggerFactory.getLogger(SelfCheckScheduler.class);
    log.setLevel(Level.INFO);
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    log.addAppender(logged);
    Supplier<Optional<String>> line =
        () ->
            logged.list.stream()
                .map(ILoggingEvent::getFormattedMessage)
                .filter(one -> one.contains(shop.group) && one.contains(text))
                .findFirst();
    try (JdbcInbox inbox =
        JdbcInbox.in(shop.receiver.pool, shop.group).reconcileEvery(Duration.ofMillis(1)).open()) {
      shop.start(shop.billing(), Shop.invoicing(inbox));
      Patience.until("it is logged", () -> line.get().isPresent(), () -> logged.list);
      shop.stopBilling();
      return line.get().orElseThrow();
    } finally {
      log.detachAppender(logged);
    }
  }
}
