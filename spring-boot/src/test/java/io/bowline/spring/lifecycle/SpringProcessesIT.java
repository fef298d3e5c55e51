// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.lifecycle;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Two instances of {@link ShopProcess} run under load. Each writes rows to the table {@code trade},
 * with a message through the outbox, and its listener writes a row to {@code deduction} for each
 * message. Instances and database are killed meanwhile, and finally all messages are sent again.
 * Each trade must then have exactly one deduction.
 */
@Tag("long")
final class SpringProcessesIT {
  private static final int ROUNDS = Boolean.getBoolean("bowline.long") ? 10 : 1;
  private static final int ROWS_BETWEEN_FAULTS = 50;
  private static final int LOG_LINES_IN_FAILURES = 50;
  private static final int EXIT_STATUS_AFTER_SIGTERM = 143;

  private final BrokerServer postgres = LocalPostgres.startNew();
  private final String topic = "beans-" + UUID.randomUUID();
  private final String kafkaHosts =
      String.join(",", BrokerAddress.parse(Servers.kafka().address()).hosts(9092));

  /** One connection for all polls, since PostgreSQL starts a process for each new one. */
  private final SingleConnectionDataSource database =
      new SingleConnectionDataSource(postgres.address(), true);

  private final JdbcTemplate jdbc = new JdbcTemplate(database);
  private final List<Instance> startedInstances = new ArrayList<>();

  @TempDir private Path logFolder;

  @Test
  void committedOrdersAreDeductedOnceHoweverAServiceEnds() throws Exception {
    jdbc.execute("create table trade (id varchar(100) primary key)");
    jdbc.execute("create table deduction (id varchar(100))");
    Instance first = startInstance();
    Instance second = startInstance();

    for (int round = 0; round < ROUNDS; round++) {
      awaitMoreRowsIn("deduction");
      first.kill();
      first = startInstance();

      awaitMoreRowsIn("trade");
      second.stopGracefully();
      second = startInstance();

      awaitMoreRowsIn("deduction");
      // JPA does not start without its database.
      first.awaitStarted();
      second.awaitStarted();
      killAndRestartDatabase();
    }
    awaitMoreRowsIn("deduction");
    first.stopGracefully();
    second.stopGracefully();
    int trades = countRows("trade");

    startInstance("--shop.trades=false");
    try (Bowline bowline = Patience.connect("kafka://" + kafkaHosts)) {
      sendEachTradeAgain(bowline);
      Patience.until(
          "each trade is deducted, and the group has no backlog",
          () ->
              countRows("deduction") >= trades
                  && bowline.admin().backlog(topic, ShopProcess.GROUP).messages() == 0,
          this::describeInstances);
    }

    assertEquals(trades, queryCount("select count(distinct id) from deduction"), "deducted trades");
    assertEquals(trades, countRows("deduction"), "deductions, with any duplicates");
  }

  @AfterEach
  void stopInstancesAndDatabase() {
    startedInstances.forEach(instance -> instance.process.destroyForcibly());
    database.close();
    postgres.close();
  }

  private Instance startInstance(String... extraArguments) throws IOException {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--spring.application.name=shop",
                "--spring.main.web-application-type=none",
                "--spring.datasource.url=" + postgres.address(),
                "--shop.kafka=" + kafkaHosts,
                "--bowline.connect-timeout=" + Patience.connect().toSeconds() + "s",
                "--bowline.properties.session.timeout.ms=6000",
                "--shop.topic=" + topic,
                "--bowline.topics[0].name=" + topic,
                "--bowline.outbox.name=trades",
                "--bowline.create-tables=always"));
    arguments.addAll(List.of(extraArguments));
    JavaCommand command =
        JavaCommand.of(ShopProcess.class, arguments.toArray(String[]::new))
            .options(List.of("-Dorg.springframework.boot.logging.LoggingSystem=none"));
    Instance instance =
        new Instance(command, logFolder.resolve("instance-" + startedInstances.size() + ".log"));
    startedInstances.add(instance);
    return instance;
  }

  private void killAndRestartDatabase() {
    database.resetConnection();
    postgres.kill();
    postgres.start();
  }

  /** Repeats each message under its id, as a relay does after a confirm was lost. */
  private void sendEachTradeAgain(Bowline bowline) {
    try (ReliableProducer producer = bowline.producer("again").open()) {
      for (String id : jdbc.queryForList("select id from trade", String.class)) {
        var _ = producer.send(Message.to(topic).key(id).id(id).text("100"));
      }
      assertEquals(List.of(), producer.flush(Patience.limit()));
    }
  }

  private void awaitMoreRowsIn(String table) {
    int goal = countRows(table) + ROWS_BETWEEN_FAULTS;
    Patience.until(
        table + " has " + goal + " rows", () -> countRows(table) >= goal, this::describeInstances);
  }

  private int countRows(String table) {
    return queryCount("select count(*) from " + table);
  }

  private int queryCount(String sql) {
    return Objects.requireNonNull(jdbc.queryForObject(sql, Integer.class));
  }

  private String describeInstances() {
    return startedInstances.stream().map(Instance::describe).collect(Collectors.joining());
  }

  /** A JVM that runs {@link ShopProcess}, and its log. */
  private static final class Instance {
    private final Process process;
    private final Path log;

    Instance(JavaCommand command, Path log) throws IOException {
      this.log = log;
      this.process =
          new ProcessBuilder(command.toList())
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
    }

    void awaitStarted() {
      Patience.until(
          "the instance has started", () -> readLog().contains("Started Shop"), this::describe);
    }

    void kill() throws InterruptedException {
      process.destroyForcibly().waitFor();
    }

    /** Sends SIGTERM, as a platform does, and checks that the instance ends by it. */
    void stopGracefully() throws InterruptedException {
      long startNanos = System.nanoTime();
      process.destroy();
      assertTrue(process.waitFor(Patience.limit().toSeconds(), TimeUnit.SECONDS), this::describe);
      assertEquals(EXIT_STATUS_AFTER_SIGTERM, process.exitValue(), this::describe);
      System.out.printf(
          "[bowline] the service stopped within %d ms%n",
          TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
    }

    String describe() {
      List<String> lines = readLog().lines().toList();
      List<String> lastLines =
          lines.subList(Math.max(0, lines.size() - LOG_LINES_IN_FAILURES), lines.size());
      return "\n%s, alive: %s\n%s"
          .formatted(log.getFileName(), process.isAlive(), String.join("\n", lastLines));
    }

    private String readLog() {
      try {
        return Files.readString(log);
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }
  }
}
