// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.benchmarks.harness.RecommendedSettings;
import io.bowline.benchmarks.measure.BenchmarkJvm;
import io.bowline.benchmarks.measure.BenchmarkOptions;
import io.bowline.benchmarks.servers.BenchmarkDatabase;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.benchmarks.servers.LatencyProxy;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A running service with a JVM, a schema and a topic of its own. */
final class ShopServiceInstance implements AutoCloseable {
  /** The round trip to the database with which each service starts. */
  static final Duration INITIAL_DISTANCE = Duration.ofMillis(2);

  /**
   * The number of handlers is half of the default pool, which is what the starter gives to a
   * listener with an inbox.
   */
  private static final int HANDLERS = 5;

  private static final int LANES = 2 * HANDLERS;
  private static final String CREATE_TABLES_SQL =
      """
      create schema %1$s;
      create table %1$s.orders (id uuid primary key, customer text, cents bigint);
      create table %1$s.invoices (order_id uuid, cents bigint);
      create table %1$s.unsent (id bigserial primary key, key_name text not null, body bytea not null);
      create table %1$s.seen (id uuid primary key, at timestamptz default now());
      create index on %1$s.seen (at)
      """;

  /** MariaDB takes one statement at a time. */
  private static final String CREATE_TABLES_ON_MARIADB_SQL =
      """
      create schema %1$s;
      create table %1$s.orders (id char(36) primary key, customer text, cents bigint);
      create table %1$s.invoices (order_id char(36), cents bigint);
      create table %1$s.unsent (id serial, key_name text not null, body blob not null);
      create table %1$s.seen (id char(36) primary key, at timestamp(6) default now(6), index (at))
      """;

  private final String schemaAndTopicName = "shop" + Long.toString(System.nanoTime(), 36);
  private final BenchmarkDatabase database;
  private final LatencyProxy databaseProxy;
  private final Process process;
  private long orders;

  /**
   * One way to write or configure the service.
   *
   * @param kind as the class {@code Shop} takes it
   * @param properties further properties, each as {@code name=value}
   */
  record Variant(String name, String kind, List<String> properties) {
    /** Has the manual's configuration, with its own numbers of lanes, handlers and connections. */
    static final Variant RECOMMENDED = new Variant("Bowline's starter, recommended", "starter");

    Variant(String name, String kind, String... properties) {
      this(name, kind, List.of(properties));
    }

    boolean usesStarter() {
      return kind.startsWith("starter");
    }

    boolean usesJpa() {
      return kind.endsWith("-jpa");
    }

    boolean usesBowline() {
      return usesStarter() || kind.equals("plain-java");
    }
  }

  ShopServiceInstance(
      BenchmarkDatabase database,
      KafkaBenchmarkBroker kafka,
      Variant variant,
      ShopProcess.Workload workload,
      BenchmarkOptions options)
      throws Exception {
    this.database = database;
    String tables = database.isMariaDb() ? CREATE_TABLES_ON_MARIADB_SQL : CREATE_TABLES_SQL;
    for (String statement : tables.formatted(schemaAndTopicName).split(";", -1)) {
      database.execute(statement);
    }
    if (!variant.equals(Variant.RECOMMENDED)) { // whose configuration creates the topic
      kafka
          .bowline
          .admin()
          .ensure(
              TopicSpec.of(schemaAndTopicName)
                  .lanes(LANES)
                  .groups(schemaAndTopicName)
                  .deadLetters(schemaAndTopicName + ".dead"));
    }
    databaseProxy = new LatencyProxy(database.address(), INITIAL_DISTANCE);
    List<String> arguments =
        new ArrayList<>(
            List.of(
                workload.name(),
                options.measurementDuration().toString(),
                String.valueOf(options.printsThreadCosts()),
                variant.kind));
    arguments.addAll(propertiesOf(variant, kafka));
    process = BenchmarkJvm.of(ShopProcess.class, arguments).start();
    int members = variant.usesBowline() ? 1 : HANDLERS;
    Patience.until(
        "all consumers have partitions",
        () -> !process.isAlive() || countAssignedMembers(kafka) == members);
  }

  private List<String> propertiesOf(Variant variant, KafkaBenchmarkBroker kafka)
      throws IOException {
    List<String> properties = new ArrayList<>(variant.properties);
    if (variant.equals(Variant.RECOMMENDED)) {
      properties.add(RecommendedSettings.install("kafka", schemaAndTopicName));
    }
    properties.add("spring.application.name=shop");
    properties.add("spring.datasource.url=" + addressOfSchema());
    properties.add("shop.topic=" + schemaAndTopicName);
    properties.add("shop.handlers=" + HANDLERS);
    if (variant.usesStarter()) {
      properties.add("bowline.address=" + kafka.address);
      properties.add("bowline.outbox.name=shop");
      properties.add("bowline.create-tables=always");
    } else if (variant.usesBowline()) {
      properties.add("shop.address=" + kafka.address);
    } else {
      properties.add("spring.kafka.bootstrap-servers=" + kafka.bootstrapServers);
    }
    return properties;
  }

  private String addressOfSchema() {
    return database.isMariaDb()
        ? databaseProxy.address().replace("/bowline?", "/" + schemaAndTopicName + "?")
        : databaseProxy.address() + "&currentSchema=" + schemaAndTopicName;
  }

  private long countAssignedMembers(KafkaBenchmarkBroker kafka) {
    return kafka
        .admin
        .describeConsumerGroups(List.of(schemaAndTopicName))
        .all()
        .toCompletionStage()
        .toCompletableFuture()
        .thenApply(groups ->
            groups.values().stream()
                .flatMap(group -> group.members().stream())
                .filter(member -> !member.assignment().topicPartitions().isEmpty())
                .count())
        .exceptionally(_ -> 0L)
        .join();
  }

  /** Runs one turn, and fails unless there are then as many invoices as orders. */
  ShopTurn runTurn() throws IOException {
    process.getOutputStream().write('\n');
    process.getOutputStream().flush();
    ShopTurn turn =
        process
            .inputReader(UTF_8)
            .lines()
            .filter(line -> line.startsWith(ShopTurn.LINE_PREFIX))
            .findFirst()
            .map(ShopTurn::parse)
            .orElseThrow(() -> new IllegalStateException("The service has ended; see above why"));
    orders += turn.orders();
    Patience.until(
        orders + " invoices are committed", () -> countInvoices() == orders, this::countInvoices);
    return turn;
  }

  private long countInvoices() {
    try {
      return database.queryNumber("select count(*) from " + schemaAndTopicName + ".invoices");
    } catch (SQLException failure) {
      throw new IllegalStateException("The invoices cannot be counted", failure);
    }
  }

  void setDistanceToDatabase(Duration roundTrip) {
    databaseProxy.setRoundTrip(roundTrip);
  }

  long databaseRoundTrips() {
    return databaseProxy.roundTrips();
  }

  long sqlStatements() {
    return databaseProxy.statements();
  }

  /** Ends the JVM, and drops the tables, whose maintenance would slow down the next service. */
  @Override
  public void close() throws IOException, SQLException {
    try (databaseProxy) {
      process.getOutputStream().close();
      Patience.until("the service has stopped", () -> !process.isAlive());
    } finally {
      process.destroyForcibly();
    }
    if (database.isMariaDb()) {
      database.execute("drop schema " + schemaAndTopicName);
    } else {
      database.execute("drop schema " + schemaAndTopicName + " cascade");
      database.vacuumAndCheckpoint();
    }
  }
}
