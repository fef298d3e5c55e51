// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the bean service in its own JVM, and records its deductions in the ledger. */
final class BeanServiceProcess {
  private static final Logger log = LoggerFactory.getLogger(BeanServiceProcess.class);

  private final Process process;
  private final Thread outputReader;

  private BeanServiceProcess(Process process, Ledger ledger) {
    this.process = process;
    this.outputReader =
        new Thread(() -> readOutput(process, ledger), "bean-service-" + process.pid());
    outputReader.setDaemon(true);
    outputReader.start();
  }

  /** Starts the service. It ends with this JVM, which closes its standard input. */
  static BeanServiceProcess start(String address, String topic, String database, Ledger ledger) {
    try {
      return new BeanServiceProcess(
          OwnJvm.start(BeanService.class, address, topic, database), ledger);
    } catch (IOException failure) {
      throw new UncheckedIOException("The bean service could not be started", failure);
    }
  }

  /**
   * Records in the ledger the deductions that the service prints. An incomplete line, cut off by a
   * kill, does not count.
   */
  private static void readOutput(Process process, Ledger ledger) {
    try (BufferedReader lines =
        new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        recordOutputLine(line, ledger);
      }
    } catch (IOException | RuntimeException cut) {
      log.info("The output of bean service {} ended", process.pid(), cut);
    }
  }

  private static void recordOutputLine(String line, Ledger ledger) {
    if (line.startsWith(BeanService.DEDUCTED_OUTPUT_PREFIX)) {
      ledger.recordDeduction(
          Order.parse(line.substring(BeanService.DEDUCTED_OUTPUT_PREFIX.length())));
    }
  }

  long pid() {
    return process.pid();
  }

  /** Throws {@link IllegalStateException} if the service has ended. */
  void requireAlive() {
    if (!process.isAlive()) {
      throw new IllegalStateException(
          "bean service "
              + pid()
              + " ended unexpectedly with exit status "
              + process.exitValue()
              + ". If it reported an error, that is printed above.");
    }
  }

  /**
   * Kills the service (SIGKILL), and returns once it has ended and its output has been read. {@link
   * Process#destroyForcibly} would discard unread output.
   */
  void kill() throws InterruptedException {
    process.toHandle().destroyForcibly();
    process.waitFor();
    outputReader.join();
  }

  /** Stops the service, and kills it if that takes longer than this. */
  void stop(long timeoutSeconds) throws InterruptedException {
    try {
      process.getOutputStream().close();
    } catch (IOException gone) {
      log.debug("The bean service was gone already", gone);
    }
    if (process.waitFor(timeoutSeconds, TimeUnit.SECONDS)) {
      outputReader.join();
    } else {
      kill();
    }
  }
}
