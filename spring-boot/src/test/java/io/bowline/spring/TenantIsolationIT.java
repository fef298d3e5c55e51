// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.message.Message;
import io.bowline.retrystore.RetryStore;
import io.bowline.spring.database.JpaServiceIT;
import io.bowline.spring.tenants.TenantRouting;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;

/** One tenant's database is in trouble, with more messages than a consumer can hold. */
final class TenantIsolationIT {
  private static final int MESSAGES_IN_MEMORY = 64;
  private static final int BACKLOG = 600;
  private static final int HEALTHY_ORDERS = 40;
  private static final int CUSTOMERS = 200;

  enum Trouble {
    FULL("raise disk_full"),
    SLOW("perform pg_sleep(2)"),
    HANGING("while exists (select from trouble) loop perform pg_sleep(0.1); end loop");

    final String statement;

    Trouble(String statement) {
      this.statement = statement;
    }
  }

  @Configuration(proxyBeanMethods = false)
  static class Tenants implements AutoCloseable {
    private final Map<String, HikariDataSource> pools = new HashMap<>();
    private final TenantRouting routing = new TenantRouting(createPool("common"));

    private DataSource createPool(String name) {
      HikariDataSource pool = new HikariDataSource();
      pool.setJdbcUrl(JpaServiceIT.emptySchema("PostgreSQL"));
      pool.setMinimumIdle(1);
      pools.put(name, pool);
      jdbc(name).execute("create table invoice (id serial, number int)");
      return pool;
    }

    JdbcTemplate jdbc(String tenant) {
      return new JdbcTemplate(Objects.requireNonNull(pools.get(tenant)));
    }

    @Bean
    TenantRouting routing() {
      routing.addTenant("north", createPool("north"));
      routing.addTenant("south", createPool("south"));
      return routing;
    }

    @Bean
    BowlineDatabases databases(TenantRouting source) {
      return source.toDatabases();
    }

    @Bean
    RetryStore retryStore() {
      return routing.createRetryStore();
    }

    @Bean
    ConsumerCustomizer smallMemory() {
      return (consumer, _) -> consumer.maxInMemory(MESSAGES_IN_MEMORY, 1 << 20);
    }

    @BowlineListener(
        topics = {"${bowline.topics[0].name}", "${bowline.topics[1].name}"},
        group = "beans",
        inbox = true)
    void bill(String order) {
      new JdbcTemplate(routing)
          .update("insert into invoice (number) values (?)", Integer.valueOf(order));
    }

    @Override
    public void close() {
      pools.values().forEach(HikariDataSource::close);
    }
  }

  @ParameterizedTest(name = "{0}, {1}, shared topic: {2}")
  @CsvSource({
    "Kafka, FULL, true",
    "Kafka, HANGING, true",
    "RabbitMQ, SLOW, true",
    "Kafka, HANGING, false"
  })
  void anotherTenantIsBilledMeanwhile(String broker, Trouble trouble, boolean sharesTopic) {
    String topic = "orders-" + UUID.randomUUID();
    String otherTopic = topic + "-north";
    new Shop(true)
        .with(Tenants.class)
        .property(
            "bowline.address",
            (broker.equals("Kafka") ? Servers.kafka() : Servers.rabbitmq()).address())
        .property("bowline.connect-timeout", Patience.connect().toSeconds() + "s")
        .property("bowline.create-tables", "always")
        .property("bowline.topics[0].name", topic)
        .property("bowline.topics[0].lanes", "2")
        .property("bowline.topics[1].name", otherTopic)
        .property("bowline.topics[1].lanes", "2")
        .property("bowline.topics[1].groups", "beans")
        .property("bowline.listener.concurrency", "2")
        .property("bowline.listener.retry.max-backoff", "2s")
        .property(
            "bowline.listener.retry-store." + (sharesTopic ? "after" : "mode"),
            sharesTopic ? "0s" : "off")
        .run(context -> {
          Tenants tenants = context.getBean(Tenants.class);
          BowlineSender sender = context.getBean(BowlineSender.class);
          MessagingComponents parts = context.getBean(MessagingComponents.class);
          Patience.until(
              "the databases are usable",
              () -> parts.databases().stream().allMatch(one -> one.problems().isEmpty()));
          beginTrouble(tenants.jdbc("south"), trouble);
          try {
            sendOrders(sender, topic, "south", BACKLOG);
            sendOrders(sender, sharesTopic ? topic : otherTopic, "north", HEALTHY_ORDERS);
            assertBilledOnceAndInOrder(tenants.jdbc("north"), HEALTHY_ORDERS);
            if (trouble == Trouble.FULL) {
              assertThat(ServiceHealthAggregator.of(parts).toString())
                  .contains("database south=DEGRADED", "database north=UP");
            }
          } finally {
            tenants.jdbc("south").update("delete from trouble");
          }
          assertBilledOnceAndInOrder(tenants.jdbc("south"), BACKLOG);
        });
  }

  private static void beginTrouble(JdbcTemplate jdbc, Trouble trouble) {
    jdbc.execute(
        """
        create table trouble as select 1;
        create function make_trouble() returns trigger language plpgsql as $$
          begin if exists (select from trouble) then %s; end if; return new; end $$;
        create trigger trouble before insert on invoice for each row execute function make_trouble()
        """
            .formatted(trouble.statement));
  }

  private static void sendOrders(BowlineSender sender, String topic, String tenant, int count) {
    IntStream.range(0, count)
        .mapToObj(number ->
            sender.send(
                Message.to(topic)
                    .key(tenant + "/" + number % CUSTOMERS)
                    .header("tenant", tenant)
                    .text(Integer.toString(number))))
        .toList()
        .forEach(CompletableFuture::join);
  }

  private static void assertBilledOnceAndInOrder(JdbcTemplate jdbc, int count) {
    Supplier<List<?>> byCustomer =
        () ->
            jdbc.queryForList(
                "select number from invoice order by number % ?, id", Integer.class, CUSTOMERS);
    Patience.until(
        count + " orders are billed", () -> byCustomer.get().size() >= count, byCustomer);
    assertEquals(
        IntStream.range(0, count)
            .boxed()
            .sorted(Comparator.comparingInt(number -> number % CUSTOMERS))
            .toList(),
        byCustomer.get());
  }
}
