// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.relay;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.Signals;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;

/** A relay in a process of its own, which ends when its standard input does. */
final class RelayProcess {
  private final Process process;
  private final File log;

  private RelayProcess(Process process, File log) {
    this.process = process;
    this.log = log;
  }

  /** Starts one; what it says goes to this file. */
  static RelayProcess start(File log, String... arguments) {
    return start("256m", log, arguments);
  }

  /** Starts one with so large a heap. */
  static RelayProcess start(String heap, File log, String... arguments) {
    try {
      return new RelayProcess(
          new ProcessBuilder(JavaCommand.of(RelayProcess.class, arguments).maxHeap(heap).toList())
              .redirectError(ProcessBuilder.Redirect.appendTo(log))
              .start(),
          log);
    } catch (IOException e) {
      throw new UncheckedIOException("Starting a relay", e);
    }
  }

  /** Returns once its relay runs. */
  void awaitStarted() {
    Patience.until("a relay has started", () -> hasStarted() || !isAlive(), this::said);
    assertTrue(isAlive(), () -> "a relay ended by itself: " + said());
  }

  /** Its only output stays unread. */
  private boolean hasStarted() {
    try {
      return process.getInputStream().available() > 0;
    } catch (IOException e) {
      throw new UncheckedIOException("Reading from a relay", e);
    }
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /** SIGKILL; returns once it is gone. */
  void kill() {
    process.toHandle().destroyForcibly();
    process.onExit().join();
  }

  /** Closes its relay, and returns once it is gone. */
  void end() throws IOException {
    process.getOutputStream().close();
    process.onExit().join();
  }

  void pause() {
    assertTrue(Signals.stop(process.pid()), () -> "a relay ended by itself: " + said());
  }

  /** What all relays of the test said last. */
  String said() {
    try {
      List<String> lines = Files.readAllLines(log.toPath());
      return String.join("\n", lines.subList(Math.max(0, lines.size() - 50), lines.size()));
    } catch (IOException e) {
      throw new UncheckedIOException("Reading " + log, e);
    }
  }

  void resume() {
    assertTrue(Signals.resume(process.pid()));
  }

  /**
   * Relays until it is killed.
   *
   * @param arguments the broker, the database, the outbox, which is the source too
   */
  public static void main(String[] arguments) throws IOException {
    PrintStream parent = System.out;
    System.setOut(System.err);
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(arguments[1]);
    config.setMaximumPoolSize(8);
    config.setConnectionTimeout(30_000);
    config.setInitializationFailTimeout(-1);
    String name = arguments[2];
    try (HikariDataSource database = new HikariDataSource(config);
        Bowline bowline = Patience.connect(arguments[0]);
        OutboxRelay relay =
            OutboxRelay.of(JdbcOutbox.in(database, name).keySequences(name), bowline.producer(name))
                .lease(Duration.ofSeconds(2))
                .start()) {
      parent.println("started");
      parent.flush();
      int ended = System.in.read();
      if (ended >= 0) {
        throw new IllegalStateException("Nobody talks to a relay, which has " + relay.lanes());
      }
    }
  }
}
