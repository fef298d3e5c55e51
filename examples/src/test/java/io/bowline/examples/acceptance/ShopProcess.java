// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.acceptance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A running {@link ShopService}, and its log. */
final class ShopProcess implements AutoCloseable {
  private final Process process;
  private final Path log;
  private int warningsTaken;

  /** Returns when the service begins to connect. */
  ShopProcess(String broker, String database, Path log) throws IOException {
    this.log = log;
    process =
        new ProcessBuilder(JavaCommand.of(ShopService.class, broker, database).toList())
            .redirectError(log.toFile())
            .start();
    assertEquals(ShopService.CONNECTING, process.inputReader(UTF_8).readLine(), this::readLog);
  }

  void awaitHealthUp() {
    Patience.until("the service is UP", () -> askHealth().contains("status=UP"), this::askHealth);
  }

  String askHealth() {
    try {
      process.getOutputStream().write('\n');
      process.getOutputStream().flush();
      String health = process.inputReader(UTF_8).readLine();
      assertNotNull(health, this::readLog);
      return health;
    } catch (IOException ended) {
      throw new UncheckedIOException("The service has ended: " + readLog(), ended);
    }
  }

  /** The warnings and errors that were logged since the last call. */
  List<String> takeWarnings() {
    List<String> all =
        readLog().lines().filter(line -> line.matches("[\\d:.]+ (WARN|ERROR) .*")).toList();
    List<String> fresh = all.subList(warningsTaken, all.size());
    warningsTaken = all.size();
    return fresh;
  }

  long countLogged(String text) {
    return readLog().lines().filter(line -> line.contains(text)).count();
  }

  private String readLog() {
    try {
      return Files.readString(log);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  void stop() throws IOException, InterruptedException {
    process.getOutputStream().close();
    assertTrue(process.waitFor(Patience.limit().toSeconds(), TimeUnit.SECONDS), this::readLog);
    assertEquals(0, process.exitValue(), this::readLog);
  }

  /** Kills the service without warning. */
  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
