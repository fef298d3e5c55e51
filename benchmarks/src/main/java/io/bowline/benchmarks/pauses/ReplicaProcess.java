// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.pauses;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Signals;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The JVM of one replica. It loads its beans at once, and joins the others on {@link #start}. */
final class ReplicaProcess {
  private final String name;
  private final Path log;
  private final Process process;
  private final PrintStream commands;
  private final BufferedReader answers;

  /** The name is that of its log in this folder, and of its sessions in the database. */
  ReplicaProcess(String name, List<String> command, Path folder) throws IOException {
    this.name = name;
    log = folder.resolve(name + ".log");
    ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(command));
    builder
        .command()
        .add("--spring.datasource.hikari.data-source-properties.ApplicationName=" + name);
    // Spring would read the benchmarks' own variables as properties of the starter.
    builder.environment().keySet().removeIf(variable -> variable.startsWith("BOWLINE_"));
    process = builder.redirectError(log.toFile()).start();
    commands = new PrintStream(process.getOutputStream(), true, UTF_8);
    answers = process.inputReader(UTF_8);
  }

  String name() {
    return name;
  }

  void awaitLoaded() throws IOException {
    awaitAnswer("loaded");
  }

  /** Starts its listener and relay, and returns when Spring reports it as ready. */
  void start() throws IOException {
    commands.println("start");
    awaitAnswer("ready");
  }

  void placeOrder(int id, String customer, boolean billable) {
    commands.println("order " + id + " " + customer + " " + billable);
  }

  /** Makes the next call of its listener slow, and returns the id of its order once it runs. */
  int beginSlowCall(int seconds) throws IOException {
    commands.println("slow " + seconds);
    return Integer.parseInt(awaitAnswer("slow "));
  }

  /** Returns the rest of the next line with this beginning. */
  private String awaitAnswer(String beginning) throws IOException {
    while (true) {
      Patience.until(name + " answers " + beginning, this::hasAnswerOrEnded, () -> "see " + log);
      String line = answers.readLine();
      if (line == null) {
        throw new IllegalStateException(name + " has ended; see " + log);
      }
      if (line.startsWith(beginning)) {
        return line.substring(beginning.length());
      }
    }
  }

  private boolean hasAnswerOrEnded() {
    try {
      return answers.ready() || !process.isAlive();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Sends SIGTERM, and waits for the end. */
  void terminate() {
    process.toHandle().destroy(); // Process.destroy would also close its input
    Patience.until(name + " has shut down", () -> !process.isAlive(), () -> "see " + log);
  }

  void kill() {
    process.destroyForcibly().onExit().join();
  }

  void freeze() {
    Signals.stop(process.pid());
  }

  void thaw() {
    Signals.resume(process.pid());
  }
}
