// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.beans;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The main classes of the example, each in a JVM of its own. */
final class BeanShopIT {
  private static final int SIGTERM_STATUS = 143;
  private static final Pattern DEDUCTED_AND_UP =
      Pattern.compile("user-7 has 999\\d00 beans; health is UP");

  @TempDir private Path folder;

  private Process start(Class<?> main, String address) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    ProcessBuilder program =
        new ProcessBuilder(java, "-XX:TieredStopAtLevel=1", main.getName(), address);
    program.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    return program.redirectErrorStream(true).redirectOutput(folder.resolve("out").toFile()).start();
  }

  private String output() {
    try {
      return Files.readString(folder.resolve("out"));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private static int awaitExit(Process process) throws InterruptedException {
    try {
      assertTrue(process.waitFor(Patience.limit().toSeconds(), TimeUnit.SECONDS));
      return process.exitValue();
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void itDeductsUntilItIsStoppedAndThenClosesWithoutAnError() throws Exception {
    Process shop = start(KafkaBeans.class, "memory://shop");
    try {
      Patience.until(
          "beans are deducted",
          () -> DEDUCTED_AND_UP.matcher(output()).find() || !shop.isAlive(),
          this::output);
    } finally {
      shop.destroy();
    }

    assertEquals(SIGTERM_STATUS, awaitExit(shop), this::output);
    assertFalse(output().contains("Exception"), this::output);
  }

  @Test
  void aMalformedAddressEndsItWithOneLine() throws Exception {
    assertEquals(2, awaitExit(start(KafkaBeans.class, "localhost:9092")), this::output);

    assertEquals(1, output().lines().count(), this::output);
    assertTrue(output().contains("kafka://"), this::output);
  }

  @Test
  @Tag("long")
  void aBrokerThatIsAwayEndsItWithOneErrorAfterTheStatedTime() throws Exception {
    int port;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    for (String broker :
        List.of("kafka://%s", "rabbitmq://guest:secret@%s", "rocketmq://%s?namesrv=%<s")) {
      assertEquals(
          2, awaitExit(start(KafkaBeans.class, broker.formatted("127.0.0.1:" + port))), broker);

      List<String> lines = output().lines().toList();
      assertFalse(output().contains("\tat "), this::output);
      assertTrue(lines.getFirst().endsWith("for up to 30 s"), this::output);
      assertTrue(lines.getLast().matches("No .*127.0.0.1:" + port + ".*"), this::output);
      assertFalse(output().contains("secret"), this::output);
    }
  }
}
