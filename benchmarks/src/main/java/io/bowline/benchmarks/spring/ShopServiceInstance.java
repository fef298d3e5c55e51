// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import io.bowline.benchmarks.measure.IsolatedModuleLoader;
import io.bowline.benchmarks.measure.PreciseWaiter;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.benchmarks.servers.LatencyProxy;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.management.JMException;

/** A service with a schema and a topic of its own, 2 ms from its database. */
final class ShopServiceInstance implements AutoCloseable {
  /**
   * The number of handlers is half of the default pool, which is what the starter gives to a
   * listener with an inbox.
   */
  private static final int HANDLERS = 5;

  private static final int LANES = 2 * HANDLERS;
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(2);
  private static final String CREATE_TABLES_SQL =
      """
      create schema %1$s;
      create table %1$s.orders (id uuid primary key, customer text, cents bigint);
      create table %1$s.invoices (order_id uuid, cents bigint);
      create table %1$s.unsent (id bigserial primary key, key_name text not null, body bytea not null);
      create table %1$s.key_locks (key_name text primary key, messages bigint not null);
      create table %1$s.seen (id uuid primary key, at timestamptz default now());
      create index on %1$s.seen (at)
      """;

  private final String schemaAndTopicName = "shop" + Long.toString(System.nanoTime(), 36);
  private final IsolatedModuleLoader module;
  private final BenchmarkDatabase database;
  private final LatencyProxy databaseProxy;
  private final Object shop;
  private final Method placeMethod;
  private final Method sendMethod;
  private final Method billedMethod;

  /**
   * @param kind as the class {@code Shop} takes it
   * @param extraProperties properties, each as {@code name=value}
   */
  ShopServiceInstance(
      IsolatedModuleLoader module,
      BenchmarkDatabase database,
      KafkaBenchmarkBroker kafka,
      String kind,
      List<String> extraProperties)
      throws Exception {
    this.module = module;
    this.database = database;
    database.execute(CREATE_TABLES_SQL.formatted(schemaAndTopicName));
    kafka
        .bowline
        .admin()
        .ensure(
            TopicSpec.of(schemaAndTopicName)
                .lanes(LANES)
                .groups(schemaAndTopicName)
                .deadLetters(schemaAndTopicName + ".dead"));
    databaseProxy = new LatencyProxy(database.address(), Duration.ofMillis(2));
    List<String> properties = new ArrayList<>(extraProperties);
    properties.add("spring.application.name=shop");
    properties.add(
        "spring.datasource.url="
            + databaseProxy.address()
            + "&currentSchema="
            + schemaAndTopicName);
    properties.add("shop.topic=" + schemaAndTopicName);
    properties.add("shop.handlers=" + HANDLERS);
    boolean starter = kind.startsWith("starter");
    boolean plainJava = kind.equals("plain-java");
    // The client id says whose requests are counted.
    String address = kafka.address + "?client.id=" + schemaAndTopicName;
    if (starter) {
      properties.add("bowline.address=" + address);
      properties.add("bowline.outbox.name=shop");
      properties.add("bowline.create-tables=always");
    } else if (plainJava) {
      properties.add("shop.address=" + address);
    } else {
      properties.add("spring.kafka.bootstrap-servers=" + kafka.bootstrapServers);
      properties.add("spring.kafka.client-id=" + schemaAndTopicName);
    }
    Class<?> type = module.load("io.bowline.benchmarks.shop.Shop");
    shop =
        module.callWithContextClassLoader(
            () -> type.getConstructor(String.class, List.class).newInstance(kind, properties));
    placeMethod = type.getMethod("place");
    sendMethod = type.getMethod("send", int.class);
    billedMethod = type.getMethod("billed");
    Patience.until(
        "all consumers have partitions",
        () -> countAssignedMembers(kafka) == (starter || plainJava ? 1 : HANDLERS));
  }

  private long countAssignedMembers(KafkaBenchmarkBroker kafka) {
    return kafka
        .admin
        .describeConsumerGroups(List.of(schemaAndTopicName))
        .all()
        .toCompletionStage()
        .toCompletableFuture()
        .thenApply(
            groups ->
                groups.values().stream()
                    .flatMap(group -> group.members().stream())
                    .filter(member -> !member.assignment().topicPartitions().isEmpty())
                    .count())
        .exceptionally(notYetThere -> 0L)
        .join();
  }

  void placeOrder() throws Exception {
    module.callWithContextClassLoader(() -> placeMethod.invoke(shop));
  }

  /** Sends orders to the topic, without the outbox. */
  void send(int orders) throws Exception {
    module.callWithContextClassLoader(() -> sendMethod.invoke(shop, orders));
  }

  long billedCount() {
    try {
      return (Long) billedMethod.invoke(shop);
    } catch (ReflectiveOperationException failure) {
      throw new IllegalStateException("The service cannot be asked for its invoices", failure);
    }
  }

  void awaitBilled(long orders) {
    if (!PreciseWaiter.awaitCondition(
        () -> billedCount() >= orders, CHECK_INTERVAL, Patience.limit())) {
      throw new IllegalStateException(
          "Of " + orders + " orders only " + billedCount() + " were billed");
    }
  }

  /** Fails unless exactly this many invoices are committed. */
  void requireInvoices(long orders) {
    Patience.until(
        orders + " invoices are committed", () -> countInvoices() == orders, this::countInvoices);
  }

  private long countInvoices() {
    try {
      return database.queryNumber("select count(*) from " + schemaAndTopicName + ".invoices");
    } catch (SQLException failure) {
      throw new IllegalStateException("The invoices cannot be counted", failure);
    }
  }

  /** What a service has asked of its servers. */
  record Requests(double databaseRoundTrips, double sqlStatements, double kafkaRequests) {
    /** What each of these orders has added to an earlier count. */
    Requests perOrderSince(Requests earlier, long orders) {
      return new Requests(
          (databaseRoundTrips - earlier.databaseRoundTrips) / orders,
          (sqlStatements - earlier.sqlStatements) / orders,
          (kafkaRequests - earlier.kafkaRequests) / orders);
    }
  }

  Requests countRequests() throws JMException {
    return new Requests(
        (double) databaseProxy.roundTrips(),
        (double) databaseProxy.statements(),
        KafkaRequestCounter.count(schemaAndTopicName));
  }

  @Override
  public void close() {
    try (databaseProxy) {
      ((AutoCloseable) shop).close();
    } catch (Exception failure) {
      throw new IllegalStateException("The service did not stop", failure);
    }
  }
}
