// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.attempt.AttemptStore;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcAttemptStore;
import io.bowline.jdbc.JdbcDeadLetterRecords;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.OutboxFull;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.replay.DiscardReport;
import io.bowline.replay.ReplayBuilder;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.spring.tenants.TenantRouting;
import io.bowline.testkit.Patience;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.support.TransactionTemplate;

/** A service with a database for each tenant. */
final class SeveralDatabasesTest {
  private static final String DEAD_LETTERS = "beans.dead";

  private final Shop shop =
      new Shop(true)
          .with(Tenants.class)
          .with(Invoices.class)
          .property("bowline.topics[0].dead-letters", DEAD_LETTERS)
          .property("bowline.listener.retry-store.mode", "off")
          .property("bowline.listener.retry.max-backoff", "200ms");

  /** A database that can refuse connections, or keep its callers waiting for one. */
  static final class TenantDatabase extends DriverManagerDataSource {
    final JdbcTemplate jdbc;
    volatile boolean down;
    volatile CompletableFuture<?> answers = CompletableFuture.completedFuture("");

    TenantDatabase() {
      super("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
      jdbc = new JdbcTemplate(new DriverManagerDataSource(Objects.requireNonNull(getUrl())));
      jdbc.execute("create table invoice (id int auto_increment, text varchar(100))");
    }

    @Override
    public Connection getConnection() throws SQLException {
      answers.join();
      if (down) {
        throw new SQLException("No route to jdbc:h2:tcp://db/shop;PASSWORD=secret", "08001");
      }
      return super.getConnection();
    }

    List<?> invoices() {
      return jdbc.queryForList("select text from invoice order by id", String.class);
    }

    void awaitInvoices(int count) {
      Patience.until("the orders are billed", () -> invoices().size() == count, this::invoices);
    }
  }

  @Configuration(proxyBeanMethods = false)
  static class Tenants {
    final TenantDatabase fallback = new TenantDatabase();
    final TenantDatabase north = new TenantDatabase();
    final TenantDatabase south = new TenantDatabase();
    final TenantRouting routing = new TenantRouting(fallback);

    @Bean
    DataSource routing(Environment environment) {
      south.down = environment.containsProperty("south.down");
      routing.addTenant("north", north);
      routing.addTenant("south", environment.containsProperty("south.alias") ? north : south);
      return environment.containsProperty("lazy")
          ? new LazyConnectionDataSourceProxy(routing)
          : routing;
    }

    @Bean
    BowlineDatabases databases(DataSource source, Environment environment) {
      return switch (environment.getProperty("inboxes", "routed")) {
        case "unrouted" -> BowlineDatabases.of(source);
        case "misrouted" ->
            BowlineDatabases.of(source).routeInboxes(_ -> "north", _ -> {}, () -> {});
        default -> routing.toDatabases();
      };
    }

    @Bean
    MeterRegistry meters() {
      return new SimpleMeterRegistry();
    }
  }

  static class Invoices {
    private final JdbcTemplate jdbc;

    Invoices(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true, deadLetters = DEAD_LETTERS)
    void bill(String order) {
      jdbc.update("insert into invoice (text) values (?)", order);
      if (order.equals("broken")) {
        throw new IllegalArgumentException("This order cannot be billed");
      }
    }
  }

  /** The stores of all tenants, in a database that the routing does not lead to. */
  @Configuration(proxyBeanMethods = false)
  static class CommonStores {
    final TenantDatabase common = new TenantDatabase();

    CommonStores() {
      JdbcSchema.of(common).create();
    }

    @Bean
    RetryStore retryStore() {
      return JdbcRetryStore.in(common);
    }

    @Bean
    GapStore gapStore() {
      return JdbcGapStore.in(common);
    }

    @Bean
    AttemptStore attemptStore() {
      return JdbcAttemptStore.in(common);
    }
  }

  private void run(BiConsumer<ApplicationContext, Tenants> test) {
    shop.run(context -> test.accept(context, context.getBean(Tenants.class)));
  }

  private static Message order(String tenant, int number) {
    String text = tenant + "-" + number;
    return Message.to(Shop.TOPIC)
        .key(text)
        .id("order-" + number)
        .header("tenant", tenant)
        .text(text);
  }

  private static void inTransaction(
      ApplicationContext context, String tenant, Consumer<TransactionalOutbox> work) {
    TenantRouting.runAs(
        tenant,
        () ->
            context
                .getBean(TransactionTemplate.class)
                .executeWithoutResult(
                    _ -> work.accept(context.getBean(TransactionalOutbox.class))));
  }

  private static void appendOrder(ApplicationContext context, String tenant, int number) {
    inTransaction(context, tenant, outbox -> outbox.append(order(tenant, number)));
  }

  private static void send(ApplicationContext context, Message message) {
    context.getBean(BowlineSender.class).send(message).join();
  }

  private static String health(ApplicationContext context) {
    return ServiceHealthAggregator.of(context.getBean(MessagingComponents.class)).toString();
  }

  private static void awaitHealth(ApplicationContext context, String part) {
    Patience.until(
        "health shows " + part, () -> health(context).contains(part), () -> health(context));
  }

  private static @Nullable Counter findSentCounter(ApplicationContext context, String tenant) {
    return context
        .getBean(MeterRegistry.class)
        .find("bowline.outbox.sent")
        .tag("outbox", "trades/" + tenant)
        .counter();
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain", "lazy"})
  void eachOrderIsBilledOnceInTheDatabaseOfItsTenant(String connections) {
    shop.property(connections, "true");
    run((context, tenants) -> {
      appendOrder(context, "north", 1);
      appendOrder(context, "north", 1);
      inTransaction(context, "north", outbox -> outbox.append(order("north", 2).key("north-1")));
      appendOrder(context, "south", 1);

      tenants.north.awaitInvoices(2);
      tenants.south.awaitInvoices(1);
      assertEquals(List.of("north-1", "north-2"), tenants.north.invoices());
      assertEquals(List.of("south-1"), tenants.south.invoices());
      awaitHealth(context, "level=UP");
      assertThat(health(context)).contains("outbox of north=UP", "database south=UP");
      assertThat(context.getBean(BowlineEndpoint.class).read()).containsKey("outbox of south");
      Patience.until(
          "the messages of north are counted",
          () -> Objects.requireNonNull(findSentCounter(context, "north")).count() == 3);
    });
  }

  private void useRetryStore() {
    shop.with(CommonStores.class)
        .property("bowline.listeners.beans.retry-store.after", "0s")
        .property("bowline.listener.retry.attempts", "1");
  }

  /** Stores a broken order of north, south's order with its key and id, and a copy of the first. */
  private static StoredKeys storeEqualIds(ApplicationContext context) {
    Message broken = order("north", 17).key("17").text("broken");
    List.of(broken, order("south", 17).key("17"), broken).forEach(one -> send(context, one));
    StoredKeys keys = context.getBean(RetryStore.class).keys(Shop.TOPIC, "beans");
    Patience.until("all are stored", () -> keys.summary().messages() == 3);
    return keys;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anOperatorChangesNoMessageOfAnotherTenantWithTheSameKeyAndId(boolean corrects) {
    useRetryStore();
    shop.property("bowline.listener.park-key", "true");
    run((context, tenants) -> {
      StoredKeys keys = storeEqualIds(context);

      assertTrue(
          corrects
              ? keys.edit("17", "order-17", "north-17".getBytes(UTF_8))
              : keys.skip("17", "order-17"));

      Patience.until("the store is empty", () -> keys.summary().messages() == 0);
      assertEquals(List.of("south-17"), tenants.south.invoices());
      assertEquals(corrects ? List.of("north-17") : List.of(), tenants.north.invoices());
      assertThat(shop.broker.stored(DEAD_LETTERS)).hasSize(corrects ? 0 : 2);
    });
  }

  @Test
  void aDeadLetterTakesNoMessageOfAnotherTenantWithIt() {
    useRetryStore();
    run((context, tenants) -> {
      tenants.north.down = true;
      StoredKeys keys = storeEqualIds(context);

      tenants.north.down = false;

      Patience.until("the store is empty", () -> keys.summary().messages() == 0);
      assertEquals(List.of("south-17"), tenants.south.invoices());
      assertThat(shop.broker.stored(DEAD_LETTERS)).hasSize(2);
    });
  }

  @Test
  void theBeansOfStoresAreUsedAndCountTheAttemptsOfEachTenant() {
    shop.with(CommonStores.class)
        .property("bowline.listeners.beans.gap-store", "true")
        .property("bowline.listeners.beans.attempt-store", "true")
        .property("bowline.listeners.beans.retry.backoff", "1m")
        .property("bowline.listeners.beans.retry.max-backoff", "1m");
    run((context, _) -> {
      JdbcTemplate common = context.getBean(CommonStores.class).common.jdbc;
      Supplier<List<?>> counted =
          () ->
              common.queryForList(
                  "select message_id from bowline_attempt order by 1", String.class);
      send(context, order("north", 17).text("broken"));
      send(context, order("south", 17).text("broken"));

      Patience.until(
          "each has its own count",
          () -> counted.get().equals(List.of("north order-17", "south order-17")),
          counted);
      Patience.until(
          "the gap store is used",
          () -> !common.queryForList("select 1 from bowline_gap_lane").isEmpty());
    });
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void removingADatabaseWithScheduledMessagesIsReported(CapturedOutput output) {
    shop.property("bowline.outbox.scheduling", "true");
    run((context, tenants) -> {
      inTransaction(
          context,
          "south",
          outbox -> outbox.schedule(order("south", 1), Instant.parse("2999-01-01T00:00:00Z")));

      tenants.routing.removeTenant("south");

      Patience.until(
          "a warning counts them",
          () ->
              output
                  .getAll()
                  .contains("south was removed with at least 0 waiting and 1 scheduled"));
    });
  }

  @Test
  void anAppendFollowsItsTransactionIfTheRoutingHasChangedSince() {
    run((context, tenants) -> {
      inTransaction(
          context,
          "north",
          outbox -> TenantRouting.runAs("south", () -> outbox.append(order("north", 1))));
      assertEquals(
          List.of("shop-north"),
          tenants.north.jdbc.queryForList("select source from bowline_key_sequence", String.class));
    });
  }

  @Test
  void aTransactionInAnUnlistedDatabaseCannotCommitAfterAnAppend() {
    run((context, tenants) -> {
      JdbcSchema.of(tenants.fallback).create();
      assertThatThrownBy(() ->
              inTransaction(
                  context,
                  "west",
                  outbox -> {
                    context.getBean(Invoices.class).bill("without its message");
                    assertThatThrownBy(() -> outbox.append(order("west", 1)))
                        .hasMessageContaining("no relay serves");
                  }))
          .hasMessageContaining("exception was caught");
      assertThat(tenants.fallback.invoices()).isEmpty();
    });
  }

  @Test
  void aTenantIsAddedAndRemovedWhileTheServiceRuns() {
    run((context, tenants) -> {
      send(context, order("west", 1));
      awaitHealth(context, "postponing");
      TenantDatabase west = new TenantDatabase();
      tenants.routing.addTenant("west", west);
      appendOrder(context, "west", 2);
      west.awaitInvoices(2);

      tenants.routing.removeTenant("west");
      Patience.until("its relay has closed", () -> findSentCounter(context, "west") == null);
      assertThat(west.jdbc.queryForList("select 1 from bowline_outbox_relay")).isEmpty();
      assertThat(health(context)).doesNotContain("west");
      assertThat(tenants.fallback.invoices()).isEmpty();
    });
  }

  @Test
  void aDeadLetterAndItsDiscardAreRecordedInTheDatabaseOfItsTenant() {
    shop.property("bowline.listener.retry.attempts", "1");
    run((context, tenants) -> {
      send(context, order("north", 1).id("17").text("broken"));
      send(context, order("south", 1).id("17").text("broken"));
      Patience.until("both have failed", () -> shop.broker.stored(DEAD_LETTERS).size() == 2);
      ReplayBuilder ofSouth =
          context
              .getBean(Bowline.class)
              .replay(DEAD_LETTERS, "beans")
              .where(letter ->
                  String.valueOf(letter.headers().get(DeadLetterHeaders.RECORDED))
                      .endsWith(" south"));

      DiscardReport inOtherDatabase =
          context
              .getBean(Bowline.class)
              .replay(DEAD_LETTERS, "beans")
              .all()
              .dryRun()
              .recordedIn(JdbcDeadLetterRecords.in(tenants.fallback))
              .discard(Patience.limit());
      assertThat(inOtherDatabase.trouble()).contains("its database");
      assertEquals(1, ofSouth.discard(Patience.limit()).discarded());

      String states = "select state from bowline_inbox_letter";
      assertEquals(List.of("RECORDED"), tenants.north.jdbc.queryForList(states, String.class));
      assertEquals(List.of("discarded"), tenants.south.jdbc.queryForList(states, String.class));
    });
  }

  @Test
  void aMessageWithoutATenantBecomesADeadLetter() {
    run((context, tenants) -> {
      send(context, Message.to(Shop.TOPIC).text("of no tenant"));
      Patience.until("it is a dead letter", () -> !shop.broker.stored(DEAD_LETTERS).isEmpty());
      assertThat(tenants.fallback.invoices()).isEmpty();
    });
  }

  @Test
  void aMessageWaitsIfTheRoutingLeadsToAnotherDatabase() {
    shop.property("inboxes", "misrouted");
    run((context, tenants) -> {
      JdbcSchema.of(tenants.fallback).create();
      send(context, order("north", 1));
      awaitHealth(context, "postponing");
      assertThat(tenants.fallback.invoices()).isEmpty();
    });
  }

  @Test
  void aDatabaseThatIsDownAtTheStartStopsNoOther() {
    shop.property("south.down", "true");
    run((context, tenants) -> {
      send(context, order("south", 1));
      appendOrder(context, "north", 1);
      tenants.north.awaitInvoices(1);
      assertThat(health(context))
          .contains("database south=DEGRADED: No route", "database north=UP")
          .doesNotContain("secret");

      tenants.south.down = false;
      appendOrder(context, "south", 2);
      tenants.south.awaitInvoices(2);
      awaitHealth(context, "level=UP");
    });
  }

  @Test
  void aDatabaseThatHangsStopsNoOther() {
    int moreThanAllHandlers = 150;
    shop.property("bowline.listener.concurrency", "1");
    run((context, tenants) -> {
      CompletableFuture<String> answers = new CompletableFuture<>();
      tenants.south.answers = answers;
      try {
        IntStream.range(0, moreThanAllHandlers).forEach(n -> send(context, order("south", n)));
        appendOrder(context, "north", 1);
        tenants.north.awaitInvoices(1);
      } finally {
        answers.complete("");
      }
      tenants.south.awaitInvoices(moreThanAllHandlers);
    });
  }

  @Test
  void aFullOutboxRefusesOnlyItsOwnAppends() {
    shop.property("bowline.outbox.max-pending", "5")
        .property("bowline.outbox.relay.enabled", "false");
    run((context, tenants) -> {
      assertThatThrownBy(() ->
              IntStream.range(0, 30)
                  .forEach(n ->
                      inTransaction(
                          context,
                          "south",
                          outbox -> outbox.append(Collections.nCopies(100, order("south", n))))))
          .isInstanceOf(OutboxFull.class);
      appendOrder(context, "north", 1);
      assertThat(tenants.north.jdbc.queryForList("select 1 from bowline_outbox")).hasSize(1);
    });
  }

  @Test
  void missingTablesAreNamedForEachDatabase() {
    shop.property("bowline.create-tables", "never");
    run((context, tenants) -> {
      JdbcSchema.of(tenants.north).create();
      appendOrder(context, "north", 1);
      tenants.north.awaitInvoices(1);
      awaitHealth(context, "database north=UP");
      assertThat(health(context)).contains("database south=DEGRADED: The database lacks");
    });
  }

  @ParameterizedTest
  @CsvSource({
    "inboxes, unrouted, BowlineDatabases.routeInboxes",
    "bowline.listener.gap-store, true, JdbcGapStore.in(pool) on a database that belongs to no",
    "bowline.listeners.beans.retry-store.after, 0s, belongs to no tenant",
    "south.alias, true, have the same address",
    "bowline.listeners.beans.messages-per-transaction, 10, different databases",
    "bowline.listener.circuit-breaker.failures, 10, messages of all databases",
    "bowline.database.routes-to-replicas, true, Remove one of the two"
  })
  void aSetupThatCannotWorkFailsTheStart(String property, String value, String reason) {
    shop.property(property, value);
    assertThatThrownBy(() -> shop.run(_ -> {})).hasStackTraceContaining(reason);
  }

  @Test
  void aListenerWithoutADecisionOnTheRetryStoreFailsTheStart() {
    Shop undecided = new Shop(true).with(Tenants.class).with(Invoices.class);

    assertThatThrownBy(() -> undecided.run(_ -> {}))
        .hasStackTraceContaining("retry-store.after=0s")
        .hasStackTraceContaining("retry-store.mode=off");
  }

  /** The plain name was the source of the outbox, before the service had several databases. */
  @Test
  void directSendsKeepASourceOfTheirOwn() {
    run((context, _) -> {
      send(context, order("north", 1));
      assertThat(context.getBean(MeterRegistry.class).getMeters())
          .extracting(meter -> String.valueOf(meter.getId().getTag("source")))
          .contains("shop.direct")
          .doesNotContain("shop");
    });
  }

  @Test
  void aMessageWaitsForTheTablesOfItsDatabase() {
    shop.property("bowline.create-tables", "never");
    run((context, tenants) -> {
      send(context, order("south", 1));
      awaitHealth(context, "its database has been failing");
      JdbcSchema.of(tenants.south).create();
      tenants.south.awaitInvoices(1);
    });
  }

  @Test
  void aDatabaseIsStillServedAfterItsPoolWasReplaced() {
    run((context, tenants) -> {
      appendOrder(context, "north", 1);
      tenants.north.awaitInvoices(1);

      DataSource replacement = Objects.requireNonNull(tenants.north.jdbc.getDataSource());
      tenants.routing.addTenant("north", replacement);
      Patience.until(
          "the new pool is used",
          () ->
              context.getBean(MessagingComponents.class).databases().stream()
                  .anyMatch(database -> database.pool().equals(replacement)));

      appendOrder(context, "north", 2);
      tenants.north.awaitInvoices(2);
      awaitHealth(context, "level=UP");
    });
  }

  static class HeldInvoices {
    final Semaphore mayReturn = new Semaphore(0);

    @BowlineListener(
        topics = {Shop.TOPIC, DEAD_LETTERS},
        group = "held",
        inbox = true,
        concurrency = 1)
    void bill(String order) throws InterruptedException {
      mayReturn.acquire();
    }
  }

  @Test
  void aRaisedConcurrencyAppliesToEachDatabaseOfAListenerWithSeveralTopics() {
    shop.with(HeldInvoices.class);
    run((context, _) -> {
      Semaphore calls = context.getBean(HeldInvoices.class).mayReturn;
      for (int number = 0; number < 5; number++) {
        appendOrder(context, "north", number);
        appendOrder(context, "south", number);
      }
      Patience.until("each database has one call", () -> calls.getQueueLength() == 2);
      context.getBean(ListenerRegistry.class).setConcurrency("held", 3);
      Patience.until("each database has three calls", () -> calls.getQueueLength() == 6);
      calls.release(10);
    });
  }
}
