// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.tenants;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.retrystore.RetryStore;
import io.bowline.spring.BowlineDatabases;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.Servers;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** What 50 idle databases cost one instance, after each has sent and received an order. */
@Tag("long")
final class ManyDatabasesIT {
  private static final int DATABASES = 50;
  private static final Duration COUNTED_FOR = Duration.ofSeconds(20);

  @AutoClose private final BrokerServer server = LocalPostgres.startNew("max_connections=600");

  @Configuration(proxyBeanMethods = false)
  static class Tenants implements AutoCloseable {
    final AtomicInteger transactions = new AtomicInteger();
    final AtomicInteger invoices = new AtomicInteger();
    private final List<HikariDataSource> pools = new ArrayList<>();

    @Bean
    TenantRouting routing(Environment environment) {
      String address = environment.getRequiredProperty("server");
      DataSource fallback = new DriverManagerDataSource(address);
      TenantRouting routing = new TenantRouting(createCountingPool(address));
      for (int number = 0; number < DATABASES; number++) {
        String tenant = "tenant" + number;
        new JdbcTemplate(fallback).execute("create database " + tenant);
        DataSource pool = createCountingPool(address.replaceFirst("(:\\d+/)\\w*", "$1" + tenant));
        JdbcSchema.of(pool).only("outbox", "inbox", "gaps").create();
        routing.addTenant(tenant, pool);
      }
      return routing;
    }

    private DataSource createCountingPool(String address) {
      HikariDataSource pool =
          new HikariDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
              transactions.incrementAndGet();
              return super.getConnection();
            }
          };
      pool.setJdbcUrl(address);
      pool.setMinimumIdle(1);
      pools.add(pool);
      return pool;
    }

    @Bean
    RetryStore retryStore(TenantRouting routing) {
      return routing.createRetryStore();
    }

    @Bean
    BowlineDatabases databases(TenantRouting routing) {
      return routing.toDatabases();
    }

    @BowlineListener(topic = "${bowline.topics[0].name}", group = "beans", inbox = true)
    void bill(String order) {
      invoices.incrementAndGet();
    }

    @Override
    public void close() {
      pools.forEach(HikariDataSource::close);
    }
  }

  @Test
  void idleDatabasesTakeAtMostTwoTransactionsASecondAndFiveThreadsEach() {
    String topic = "orders-" + UUID.randomUUID();
    Shop shop =
        new Shop(true)
            .with(Tenants.class)
            .property("server", server.address())
            .property("bowline.listener.retry-store.after", "0s")
            .property("bowline.address", Servers.kafka().address())
            .property("bowline.connect-timeout", Patience.connect().toSeconds() + "s")
            .property("bowline.topics[0].name", topic);
    long threadsBefore = countThreads();
    shop.run(context -> {
      Tenants tenants = context.getBean(Tenants.class);
      IntStream.range(0, DATABASES)
          .forEach(number -> placeOrder(context, topic, "tenant" + number));
      Patience.until("all are billed", () -> tenants.invoices.get() == DATABASES);
      Patience.until(
          "idle threads have ended",
          () -> countThreads() - threadsBefore <= 5 * DATABASES,
          ManyDatabasesIT::countThreads);

      Patience.until(
          "the relays poll at their idle pace",
          () -> staysWithinTransactionLimit(tenants.transactions),
          tenants.transactions::get);
      System.out.printf(
          "[bowline] %d transactions a second, and %d threads%n",
          tenants.transactions.get() / COUNTED_FOR.toSeconds(), countThreads() - threadsBefore);
    });
  }

  private static boolean staysWithinTransactionLimit(AtomicInteger transactions) {
    transactions.set(0);
    return !Patience.holdsWithin(
        COUNTED_FOR, () -> transactions.get() > 2 * DATABASES * COUNTED_FOR.toSeconds());
  }

  /** Leaves out the threads of the pools, which the application has without Bowline too. */
  private static long countThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !thread.getName().startsWith("Hikari"))
        .count();
  }

  private static void placeOrder(ApplicationContext context, String topic, String tenant) {
    Message order = Message.to(topic).key(tenant).header("tenant", tenant).text("100");
    TenantRouting.runAs(
        tenant,
        () ->
            context
                .getBean(TransactionTemplate.class)
                .executeWithoutResult(
                    _ -> context.getBean(TransactionalOutbox.class).append(order)));
  }
}
