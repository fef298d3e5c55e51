// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.durable;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;

/** A service without a database, in its own process: it prints each id that is stored. */
final class StoringProcess {
  static final String STORED = "stored ";
  static final String FAILED = "failed ";
  static final int KEYS = 5;

  private final Process process;
  private final BufferedReader lines;

  private StoringProcess(Process process) {
    this.process = process;
    this.lines = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8));
  }

  /**
   * Starts one.
   *
   * @param limit a command that the shell runs first, such as {@code ulimit -f 2048}; {@code true}
   *     needs no shell
   * @param arguments file, broker, topic, and the number of the first message
   */
  static StoringProcess start(File log, String limit, String... arguments) {
    List<String> command = new ArrayList<>();
    if (!limit.equals("true")) {
      command.addAll(List.of("/bin/sh", "-c", limit + "; exec \"$@\"", "sh"));
    }
    command.addAll(JavaCommand.of(StoringProcess.class, arguments).maxHeap("128m").toList());
    ProcessBuilder builder = new ProcessBuilder(command);
    try {
      return new StoringProcess(
          builder.redirectError(ProcessBuilder.Redirect.appendTo(log)).start());
    } catch (IOException e) {
      throw new UncheckedIOException("Starting a storing process", e);
    }
  }

  /** What it reported next, its log aside; empty at its end. */
  String next() throws IOException {
    String line = lines.readLine();
    while (line != null && !line.startsWith(STORED) && !line.startsWith(FAILED)) {
      line = lines.readLine();
    }
    return line == null ? "" : line;
  }

  /** SIGKILL; returns what it had said until then. A line that was cut off does not count. */
  List<String> kill() throws IOException {
    process.toHandle().destroyForcibly();
    List<String> rest = new ArrayList<>();
    for (String line = next(); !line.isEmpty(); line = next()) {
      rest.add(line);
    }
    process.onExit().join();
    return rest;
  }

  /** Cancels whatever the thread does, again and again. */
  private static void interruptNowAndThen(Thread storing) {
    SplittableRandom random = new SplittableRandom(7);
    Thread interrupting =
        new Thread(() -> {
          while (storing.isAlive()) {
            LockSupport.parkNanos(random.nextInt(5_000_000));
            storing.interrupt();
          }
        });
    interrupting.setDaemon(true);
    interrupting.start();
  }

  /** Stores until it is killed, or storing fails. */
  public static void main(String[] arguments) {
    PrintStream out = System.out;
    interruptNowAndThen(Thread.currentThread());
    int number = Integer.parseInt(arguments[3]);
    try (DurableProducer producer =
        DurableProducer.at(Path.of(arguments[0]), "shop")
            .open(() -> Patience.connect(arguments[1]))) {
      for (; number < Integer.MAX_VALUE; number++) {
        Message message =
            Message.to(arguments[2])
                .key("k" + number % KEYS)
                .id("m" + number)
                .text(number + "x".repeat(500));
        String id = producer.send(message);
        out.print(STORED + id.substring(1) + ".\n");
        out.flush();
      }
    } catch (JdbcStoreException failure) {
      out.print(FAILED + failure.getMessage() + "\n");
      out.flush();
    }
  }
}
