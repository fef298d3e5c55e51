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
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Two instances of a service under load, which are killed and stopped in turns, and whose database
 * is killed too: each trade that was committed is deducted once, also if all are sent again.
 */
@Tag("long")
final class SpringProcessesIT {
  private static final int ROUNDS = Boolean.getBoolean("bowline.long") ? 10 : 1;
  private static final int SOME = 50;
  private static final int SIGTERM_STATUS = 143;

  private final BrokerServer server = LocalPostgres.startNew();
  private final String topic = "beans-" + UUID.randomUUID();
  private final String kafka =
      String.join(",", BrokerAddress.parse(Servers.kafka().address()).hosts(9092));

  /** One connection for all polls, since PostgreSQL starts a process for each new one. */
  private final SingleConnectionDataSource database =
      new SingleConnectionDataSource(server.address(), true);

  private final JdbcTemplate jdbc = new JdbcTemplate(database);
  private final List<Process> all = new ArrayList<>();

  @TempDir private Path folder;

  private int count(String what) {
    Integer count = jdbc.queryForObject("select count(" + what, Integer.class);
    return count == null ? 0 : count;
  }

  private Process start(String... more) {
    Path log = folder.resolve("service-" + all.size() + ".log");
    List<String> words =
        new ArrayList<>(
            List.of(
                "--spring.application.name=shop",
                "--spring.main.web-application-type=none",
                "--spring.datasource.url=" + server.address(),
                "--shop.kafka=" + kafka,
                "--bowline.connect-timeout=" + Patience.connect().toSeconds() + "s",
                "--bowline.properties.session.timeout.ms=6000",
                "--shop.topic=" + topic,
                "--bowline.topics[0].name=" + topic,
                "--bowline.outbox.name=trades",
                "--bowline.create-tables=always"));
    words.addAll(List.of(more));
    JavaCommand java =
        JavaCommand.of(ShopProcess.class, words.toArray(String[]::new))
            .options(List.of("-Dorg.springframework.boot.logging.LoggingSystem=none"));
    try {
      Process process =
          new ProcessBuilder(java.toList())
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      all.add(process);
      return process;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** What the services said last. */
  private String said() {
    StringBuilder said = new StringBuilder();
    for (int i = 0; i < all.size(); i++) {
      List<String> lines = read(folder.resolve("service-" + i + ".log")).lines().toList();
      said.append("\nService ").append(i).append(", alive: ").append(all.get(i).isAlive());
      lines.stream()
          .skip(Math.max(0, lines.size() - SOME))
          .forEach(line -> said.append('\n').append(line));
    }
    return said.toString();
  }

  /** JPA does not start without its database, so that must not be away before. */
  private void awaitStarted() {
    for (int service = all.size() - 2; service < all.size(); service++) {
      Path log = folder.resolve("service-" + service + ".log");
      Patience.until(
          "the service has started", () -> read(log).contains("Started Shop"), this::said);
    }
  }

  private static String read(Path log) {
    try {
      return Files.readString(log);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private void awaitMore(String table) {
    int goal = count("*) from " + table) + SOME;
    Patience.until("more are in " + table, () -> count("*) from " + table) >= goal, this::said);
  }

  @Test
  void committedOrdersAreDeductedOnceHoweverAServiceEnds() throws Exception {
    jdbc.execute("create table trade (id varchar(100) primary key)");
    jdbc.execute("create table deduction (id varchar(100))");
    start();
    start();
    for (int round = 0; round < ROUNDS; round++) {
      awaitMore("deduction");
      all.get(2 * round).destroyForcibly().waitFor();
      start();
      awaitMore("trade");
      stop(all.get(2 * round + 1));
      start();
      awaitMore("deduction");
      awaitStarted();
      database.resetConnection();
      server.kill();
      server.start();
    }
    awaitMore("deduction");
    for (Process running : all.subList(all.size() - 2, all.size())) {
      stop(running);
    }
    int trades = count("*) from trade");
    start("--shop.trades=false");
    try (Bowline bowline = Patience.connect("kafka://" + kafka)) {
      sendAllAgain(bowline);
      Patience.until(
          "all is deducted, and nothing is left",
          () ->
              count("*) from deduction") >= trades
                  && bowline.admin().backlog(topic, ShopProcess.GROUP).messages() == 0,
          this::said);
    }
    assertEquals(trades, count("distinct id) from deduction"));
    assertEquals(trades, count("*) from deduction"));
  }

  /** Each message once more, as after an answer that did not arrive. */
  private void sendAllAgain(Bowline bowline) {
    try (ReliableProducer producer = bowline.producer("again").open()) {
      for (String id : jdbc.queryForList("select id from trade", String.class)) {
        var unused = producer.send(Message.to(topic).key(id).id(id).text("100"));
      }
      assertEquals(List.of(), producer.flush(Patience.limit()));
    }
  }

  /** As a platform does it. */
  private void stop(Process running) throws InterruptedException {
    long begun = System.nanoTime();
    running.destroy();
    assertTrue(running.waitFor(Patience.limit().toSeconds(), TimeUnit.SECONDS), this::said);
    assertEquals(SIGTERM_STATUS, running.exitValue(), this::said);
    System.out.printf(
        "[bowline] the service stopped within %d ms%n",
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun));
  }

  @AfterEach
  void end() {
    all.forEach(Process::destroyForcibly);
    database.close();
    server.close();
  }
}
