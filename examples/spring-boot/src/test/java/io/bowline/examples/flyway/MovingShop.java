// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.flyway;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** The replicas of a shop, each a Spring context, which get orders while they are replaced. */
final class MovingShop implements AutoCloseable {
  private static final String BILL = "insert into invoice (order_id) values (?)";
  private static final String SELECT_BILLED = "select order_id from invoice order by 1";
  private static final int ORDERS_PER_STEP = 10;

  /** What an order leads to, in its transaction. */
  interface Billing {
    void request(int order);
  }

  /** Before Bowline, the shop writes the invoice at once. */
  record WithoutBowline(JdbcTemplate jdbc) implements Billing {
    @Override
    public void request(int order) {
      jdbc.update(BILL, order);
    }
  }

  /** With Bowline, it sends a message to its own listener. */
  static class WithBowline implements Billing {
    private final JdbcTemplate jdbc;
    private final TransactionalOutbox outbox;
    private final String topic;

    WithBowline(JdbcTemplate jdbc, TransactionalOutbox outbox, Environment settings) {
      this.jdbc = jdbc;
      this.outbox = outbox;
      topic = settings.getRequiredProperty("shop.topic");
    }

    @Override
    public void request(int order) {
      outbox.append(Message.to(topic).key("customer-" + order % 20).text(String.valueOf(order)));
    }

    @BowlineListener(topic = "${shop.topic}", group = "${shop.topic}", inbox = true)
    void bill(String order) {
      jdbc.update(BILL, Integer.parseInt(order));
    }
  }

  @EnableAutoConfiguration
  static class Service {}

  /** A release of the shop, with what it adds to each replica for its migrations. */
  record Release(Class<? extends Billing> billing, Consumer<SpringApplicationBuilder> migrations) {}

  private final String topic = "orders-" + UUID.randomUUID();
  private final ScheduledExecutorService customers = Executors.newSingleThreadScheduledExecutor();
  private final List<ConfigurableApplicationContext> running = new ArrayList<>();
  private final List<ConfigurableApplicationContext> serving = new ArrayList<>();
  private final List<RuntimeException> failures = new ArrayList<>();
  private final String database;
  private final String broker;
  private final JdbcTemplate sql;

  /** Keeps a broker in memory alive while no replica uses it. */
  private final Bowline operator;

  private volatile int orders;

  MovingShop(String database, String broker) {
    this.database = database;
    this.broker = broker;
    sql = new JdbcTemplate(new DriverManagerDataSource(database));
    operator = Patience.connect(broker);
    operator.admin().ensure(TopicSpec.of(topic).lanes(4).groups(topic));
    var _ = customers.scheduleWithFixedDelay(this::orderFromEachReplica, 0, 50, MILLISECONDS);
  }

  private synchronized void orderFromEachReplica() {
    for (ConfigurableApplicationContext replica : serving) {
      int order = orders + 1;
      try {
        replica
            .getBean(TransactionTemplate.class)
            .executeWithoutResult(_ -> {
              replica
                  .getBean(JdbcTemplate.class)
                  .update("insert into orders (id) values (?)", order);
              replica.getBean(Billing.class).request(order);
            });
        orders = order;
      } catch (RuntimeException failure) {
        failures.add(failure);
      }
    }
  }

  void addReplica(Release release) {
    var builder = new SpringApplicationBuilder(Service.class, release.billing());
    builder
        .web(WebApplicationType.NONE)
        .properties(
            "spring.config.name=none",
            "spring.application.name=shop",
            "spring.datasource.url=" + database,
            "spring.autoconfigure.exclude=" + String.join(",", unusedConfigurations(release)));
    if (release.billing() == WithBowline.class) {
      builder.properties(
          "shop.topic=" + topic, "bowline.address=" + broker, "bowline.outbox.name=shop");
    }
    release.migrations().accept(builder);
    ConfigurableApplicationContext replica = builder.run();
    running.add(replica);
    synchronized (this) {
      serving.add(replica);
    }
    awaitMoreInvoices();
  }

  private static List<String> unusedConfigurations(Release release) {
    String unused =
        release.billing() == WithBowline.class
            ? ".*(Hibernate|Jpa).*"
            : ".*(Hibernate|Jpa|bowline).*";
    return ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
        .filter(name -> name.matches(unused))
        .toList();
  }

  /**
   * As in a rolling deployment. The old one gets no new orders, and stops when its own are done.
   */
  void replaceOldest(Release release) {
    addReplica(release);
    synchronized (this) {
      serving.removeFirst();
    }
    awaitMoreInvoices();
    running.removeFirst().close();
  }

  private void awaitMoreInvoices() {
    List<Integer> due = upTo(orders + ORDERS_PER_STEP);
    Patience.until(
        "all orders up to %d are billed".formatted(due.size()),
        () -> Set.copyOf(sql.queryForList(SELECT_BILLED, Integer.class)).containsAll(due),
        this::copyFailures);
  }

  private synchronized List<RuntimeException> copyFailures() {
    return List.copyOf(failures);
  }

  private static List<Integer> upTo(int last) {
    return IntStream.rangeClosed(1, last).boxed().toList();
  }

  /** Ends the orders, and then the replicas. */
  void assertEachOrderIsBilledOnce() {
    stopOrders();
    Patience.until(
        "the last orders are billed",
        () -> Set.copyOf(sql.queryForList(SELECT_BILLED, Integer.class)).size() >= orders);
    stopReplicas();
    assertEquals(List.of(), copyFailures());
    assertEquals(upTo(orders), sql.queryForList("select id from orders order by 1", Integer.class));
    assertEquals(upTo(orders), sql.queryForList(SELECT_BILLED, Integer.class));
  }

  private synchronized void stopOrders() {
    serving.clear();
    customers.shutdown();
  }

  private void stopReplicas() {
    running.forEach(ConfigurableApplicationContext::close);
    running.clear();
  }

  @Override
  public void close() {
    stopOrders();
    stopReplicas();
    operator.close();
  }
}
