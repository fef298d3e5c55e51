// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import io.bowline.benchmarks.measure.ModuleApart;
import io.bowline.benchmarks.measure.Waits;
import io.bowline.benchmarks.servers.Database;
import io.bowline.benchmarks.servers.Distance;
import io.bowline.benchmarks.servers.Kafka;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A service with a schema and a topic of its own, 2 ms from its database. */
final class RunningShop implements AutoCloseable {
  /** Half of the default pool, which is what the starter gives to a listener with an inbox. */
  private static final int HANDLERS = 5;

  private static final int LANES = 2 * HANDLERS;
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(2);
  private static final String TABLES =
      """
      create schema %1$s;
      create table %1$s.orders (id uuid primary key, customer text, cents bigint);
      create table %1$s.invoices (order_id uuid, cents bigint);
      create table %1$s.unsent (id bigserial primary key, key_name text not null, body bytea not null);
      create table %1$s.seen (id uuid primary key, at timestamptz default now());
      create index on %1$s.seen (at)
      """;

  private final String name = "shop" + Long.toString(System.nanoTime(), 36);
  private final ModuleApart module;
  private final Database database;
  private final Distance distance;
  private final Object shop;
  private final Method place;
  private final Method send;
  private final Method billed;

  /**
   * @param kind as the class {@code Shop} takes it
   * @param more properties, each as {@code name=value}
   */
  RunningShop(ModuleApart module, Database database, Kafka kafka, String kind, List<String> more)
      throws Exception {
    this.module = module;
    this.database = database;
    database.execute(TABLES.formatted(name));
    kafka
        .bowline
        .admin()
        .ensure(TopicSpec.of(name).lanes(LANES).groups(name).deadLetters(name + ".dead"));
    distance = new Distance(database.address(), Duration.ofMillis(2));
    List<String> properties = new ArrayList<>(more);
    properties.add("spring.application.name=shop");
    properties.add("spring.datasource.url=" + distance.address() + "&currentSchema=" + name);
    properties.add("shop.topic=" + name);
    boolean starter = kind.equals("starter");
    properties.addAll(
        starter
            ? List.of(
                "bowline.address=" + kafka.address,
                "bowline.outbox.name=shop",
                "bowline.create-tables=always")
            : List.of(
                "spring.kafka.bootstrap-servers=" + kafka.hosts,
                "spring.kafka.producer.client-id=" + name, // equal ids would collide in JMX
                "shop.handlers=" + HANDLERS));
    Class<?> type = module.load("io.bowline.benchmarks.shop.Shop");
    shop =
        module.within(
            () -> type.getConstructor(String.class, List.class).newInstance(kind, properties));
    place = type.getMethod("place");
    send = type.getMethod("send", int.class);
    billed = type.getMethod("billed");
    Patience.until(
        "all consumers have partitions", () -> countReaders(kafka) == (starter ? 1 : HANDLERS));
  }

  private long countReaders(Kafka kafka) {
    return kafka
        .admin
        .describeConsumerGroups(List.of(name))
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

  void place() throws Exception {
    module.within(() -> place.invoke(shop));
  }

  /** Sends orders to the topic, without the outbox. */
  void send(int orders) throws Exception {
    module.within(() -> send.invoke(shop, orders));
  }

  long billed() {
    try {
      return (Long) billed.invoke(shop);
    } catch (ReflectiveOperationException failure) {
      throw new IllegalStateException("The service cannot be asked for its invoices", failure);
    }
  }

  void awaitBilled(long orders) {
    if (!Waits.holds(() -> billed() >= orders, CHECK_INTERVAL, Patience.limit())) {
      throw new IllegalStateException("Of " + orders + " orders only " + billed() + " were billed");
    }
  }

  /** Fails unless exactly this many invoices are committed. */
  void requireInvoices(long orders) {
    Patience.until(
        orders + " invoices are committed", () -> countInvoices() == orders, this::countInvoices);
  }

  private long countInvoices() {
    try {
      return database.number("select count(*) from " + name + ".invoices");
    } catch (SQLException failure) {
      throw new IllegalStateException("The invoices cannot be counted", failure);
    }
  }

  long roundTrips() {
    return distance.roundTrips();
  }

  @Override
  public void close() {
    try (distance) {
      ((AutoCloseable) shop).close();
    } catch (Exception failure) {
      throw new IllegalStateException("The service did not stop", failure);
    }
  }
}
