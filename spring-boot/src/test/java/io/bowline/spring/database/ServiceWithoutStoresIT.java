// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.database;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.spring.BowlineJdbcAutoConfiguration;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineListenerAutoConfiguration;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** Which services look for unread retries in their database when they start on a real broker. */
final class ServiceWithoutStoresIT {
  record Worker() {
    @BowlineListener(topic = "${topic}", group = "${topic}")
    void bill(String order) {}
  }

  private static final class CountingDatabase extends DriverManagerDataSource {
    /** A service without stores is checked a minute after its start. */
    private final long endOfFirstMinute = System.nanoTime() + Duration.ofMinutes(1).toNanos();

    final AtomicInteger connectionsInFirstMinute = new AtomicInteger();
    final AtomicInteger connectionsOfChecks = new AtomicInteger();

    CountingDatabase() {
      super("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    }

    @Override
    public Connection getConnection() throws SQLException {
      if (System.nanoTime() - endOfFirstMinute < 0) {
        connectionsInFirstMinute.incrementAndGet();
      }
      if (Thread.currentThread().getName().startsWith("bowline-release-check")) {
        connectionsOfChecks.incrementAndGet();
      }
      return super.getConnection();
    }
  }

  private static void runService(String setting, Consumer<CountingDatabase> test) {
    CountingDatabase database = new CountingDatabase();
    new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                BowlineAutoConfiguration.class,
                BowlineJdbcAutoConfiguration.class,
                BowlineListenerAutoConfiguration.class))
        .withBean(CountingDatabase.class, () -> database)
        .withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(database))
        .withBean(Worker.class)
        .withPropertyValues(
            "bowline.source=shop",
            "bowline.address=" + Servers.kafka().address(),
            "bowline.create-topics=always",
            "topic=orders-" + UUID.randomUUID(),
            setting)
        .run(context -> test.accept(context.getBean(CountingDatabase.class)));
  }

  /** All checks share one thread, so those of the second service follow any of the first. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "bowline.outbox.name=shop",
        "bowline.producer.sent-log=1h",
        "bowline.listener.gap-store=true"
      })
  void onlyAServiceWithAStoreTakesConnectionsAtItsStart(String store) {
    runService(
        "bowline.create-tables=never",
        withoutStores ->
            runService(
                store,
                withStore -> {
                  Patience.until("it is checked", () -> withStore.connectionsOfChecks.get() > 0);
                  assertEquals(0, withoutStores.connectionsInFirstMinute.get());
                }));
  }
}
