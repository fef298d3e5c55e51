// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.examples.support.Order;
import io.bowline.examples.support.OwnJvm;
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
  private volatile boolean waitsForKill;

  private BeanServiceProcess(Process process, Ledger ledger) {
    this.process = process;
    this.outputReader = new Thread(() -> readOutput(ledger), "bean-service-" + process.pid());
    outputReader.setDaemon(true);
    outputReader.start();
  }

  /**
   * Starts the service. It ends with this JVM, which closes its standard input.
   *
   * @param stopAt the number of the first delivery that it does not acknowledge
   */
  static BeanServiceProcess start(
      String address, DemoRun run, String database, long stopAt, Ledger ledger) {
    try {
      return new BeanServiceProcess(
          OwnJvm.start(
              ObservedBeanService.class, address, run.id(), database, Long.toString(stopAt)),
          ledger);
    } catch (IOException failure) {
      throw new UncheckedIOException("The bean service could not be started", failure);
    }
  }

  /**
   * Records in the ledger the deductions that the service prints. An incomplete line, cut off by a
   * kill, does not count.
   */
  private void readOutput(Ledger ledger) {
    try (BufferedReader lines =
        new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        recordOutputLine(line, ledger);
      }
    } catch (IOException | RuntimeException cut) {
      log.info("The output of bean service {} ended", process.pid(), cut);
    }
  }

  private void recordOutputLine(String line, Ledger ledger) {
    if (line.startsWith(ObservedBeanService.DELIVERED)) {
      ledger.recordDeduction(Order.parse(line.substring(ObservedBeanService.DELIVERED.length())));
    } else if (line.equals(ObservedBeanService.WAITS_FOR_KILL)) {
      waitsForKill = true;
    }
  }

  /** Whether the service has committed a deduction that it will never acknowledge. */
  boolean waitsForKill() {
    return waitsForKill;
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
