// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.tenants;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.engine.Threads;
import io.bowline.message.Message;
import io.bowline.retrystore.RetryStore;
import io.bowline.spring.BowlineDatabases;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.TransactionalOutbox;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * A replica of {@link TenantReplicasIT}, which places and bills the orders of each tenant until it
 * is killed. Each file in the folder {@code shop.tenants} has the name and the JDBC address of a
 * tenant.
 */
public final class TenantShopProcess {
  private static final Logger log = LoggerFactory.getLogger(TenantShopProcess.class);
  private static final Duration ORDER_PAUSE = Duration.ofMillis(200);

  static final int CUSTOMERS = 20;

  private TenantShopProcess() {}

  /** Its arguments are properties. */
  public static void main(String[] arguments) throws IOException {
    ConfigurableApplicationContext context = SpringApplication.run(Beans.class, arguments);
    Path folder = Path.of(context.getEnvironment().getRequiredProperty("shop.tenants"));
    Set<Path> known = new HashSet<>();
    while (context.isActive()) {
      try (Stream<Path> files = Files.list(folder)) {
        for (Path file : files.filter(known::add).toList()) {
          String tenant = file.getFileName().toString();
          context
              .getBean(TenantRouting.class)
              .addTenant(tenant, createPool(Files.readString(file)));
          Threads.start(
              tenant, () -> TenantRouting.runAs(tenant, () -> placeOrders(context, tenant)));
        }
      }
      LockSupport.parkNanos(ORDER_PAUSE.toNanos());
    }
  }

  private static DataSource createPool(String address) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(address);
    pool.setMinimumIdle(1);
    return pool;
  }

  private static void placeOrders(ConfigurableApplicationContext context, String tenant) {
    for (int count = 0; context.isActive(); count++) {
      try {
        context.getBean(Orders.class).placeOrder(tenant, count % CUSTOMERS);
      } catch (RuntimeException failure) {
        log.info("An order of {} failed: {}", tenant, failure.toString());
      }
      LockSupport.parkNanos(ORDER_PAUSE.toNanos());
    }
  }

  record Order(String tenant, int customer, int number) {}

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Beans {
    @Bean
    TenantRouting routing(Environment environment) {
      return new TenantRouting(createPool(environment.getRequiredProperty("shop.default")));
    }

    @Bean
    RetryStore retryStore(TenantRouting routing) {
      return routing.createRetryStore();
    }

    @Bean
    BowlineDatabases databases(TenantRouting routing) {
      return routing.toDatabases();
    }

    @Bean
    Orders orders(
        JdbcTemplate jdbc, TransactionalOutbox outbox, @Value("${shop.topic}") String topic) {
      return new Orders(jdbc, outbox, topic);
    }
  }

  static class Orders {
    private final JdbcTemplate jdbc;
    private final TransactionalOutbox outbox;
    private final String topic;

    Orders(JdbcTemplate jdbc, TransactionalOutbox outbox, String topic) {
      this.jdbc = jdbc;
      this.outbox = outbox;
      this.topic = topic;
    }

    @Transactional
    public void placeOrder(String tenant, int customer) {
      jdbc.query(
              "update customer set orders = orders + 1 where id = ? and buying returning orders",
              (row, _) -> new Order(tenant, customer, row.getInt(1)),
              customer)
          .forEach(order ->
              outbox.append(
                  Message.to(topic).key(tenant + "/" + customer).header("tenant", tenant), order));
    }

    @BowlineListener(topic = "${shop.topic}", group = "billing", inbox = true)
    void bill(Order order) {
      jdbc.update(
          "insert into invoice (tenant, customer, number) values (?, ?, ?)",
          order.tenant,
          order.customer,
          order.number);
    }
  }
}
