// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.Servers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The program in the README, as it stands. It must log no warning. */
@Tag("contract")
@Tag("alone")
class FirstMessageIT {
  private static final int SIGTERM_STATUS = 143;

  private static final Path PROGRAM = Path.of("examples/src/main/java/FirstMessage.java");

  @TempDir private Path folder;

  private static String read(Path file) {
    try {
      return Files.exists(file) ? Files.readString(file) : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void theReadmeShowsTheProgram() {
    Path root = Path.of(Objects.requireNonNull(System.getProperty("bowline.root")));
    String program = read(root.resolve(PROGRAM)).replaceFirst("// SPDX.*\n", "");
    String readme = read(root.resolve("README.md"));
    assertTrue(readme.contains("```java\n" + program + "```"), "the README shows another program");
  }

  @Test
  void itRunsOnKafkaUntilItIsStopped() throws Exception {
    runs(Servers.kafka());
  }

  @Test
  @Tag("long")
  void itRunsOnRabbitMq() throws Exception {
    runs(Servers.rabbitmq());
  }

  @Test
  @Tag("long")
  void itRunsOnRocketMq() throws Exception {
    runs(Servers.rocketmq());
  }

  private void runs(BrokerServer broker) throws Exception {
    Path output = folder.resolve("output");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    ProcessBuilder program =
        new ProcessBuilder(java, "-XX:TieredStopAtLevel=1", "FirstMessage", broker.address());
    program.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    Process running = program.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      Patience.until(
          "the purchase is billed",
          () -> read(output).contains("Billed anna") || !running.isAlive(),
          () -> read(output));
      assertTrue(running.isAlive(), () -> read(output));
      assertFalse(read(output).matches("(?s).* (WARN|ERROR) .*"), () -> read(output));
      running.destroy();
      assertTrue(running.waitFor(Patience.limit().toSeconds(), TimeUnit.SECONDS));
      assertEquals(SIGTERM_STATUS, running.exitValue());
    } finally {
      running.destroyForcibly();
    }
  }
}
