// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.acceptance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.consumer.Health;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.LocalRocket;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.parallel.Isolated;

/** The disk of a broker fills up under traffic, and is freed again. */
@Tag("long")
@Isolated("It moves the folder for temporary files while a broker starts")
@EnabledOnOs(value = OS.LINUX, disabledReason = "It mounts a tmpfs")
final class FullBrokerDiskIT {
  private static final int MIB = 1 << 20;

  /** Less than the brokers that watch their disk keep free. */
  private static final long ALMOST_FULL_BYTES = 30 * MIB;

  private final Path disk = Files.createTempDirectory("bowline-small-");
  private final Path ballast = disk.resolve("ballast");
  private boolean isMounted;

  FullBrokerDiskIT() throws IOException {}

  @BeforeEach
  void mount() throws Exception {
    String failure = run("mount", "-t", "tmpfs", "-o", "size=1g", "none", disk.toString());
    isMounted = failure.isEmpty();
    assumeTrue(isMounted, "A small file system cannot be mounted here: " + failure);
  }

  @AfterEach
  void unmount() throws Exception {
    if (isMounted) {
      assertEquals("", run("umount", "--lazy", disk.toString()));
    }
    Files.delete(disk);
  }

  /** Returns why the command has failed; empty if it has succeeded. */
  private static String run(String... command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return process.waitFor() == 0 ? "" : "exit status " + process.exitValue() + ", " + output;
  }

  private BrokerServer startOnDisk(Supplier<BrokerServer> starter) {
    String before = System.setProperty("java.io.tmpdir", disk.toString());
    try {
      return starter.get();
    } finally {
      System.setProperty("java.io.tmpdir", before);
    }
  }

  private void fillDiskExcept(long freeBytes) throws IOException {
    byte[] block = new byte[MIB];
    try (OutputStream out = Files.newOutputStream(ballast)) {
      while (Files.getFileStore(disk).getUsableSpace() > freeBytes) {
        out.write(block);
      }
    }
  }

  private static void awaitHealthSaying(String pattern, OrderTraffic traffic) {
    Patience.until(
        "health says " + pattern,
        () -> {
          Health health = traffic.health();
          return health.status() == Health.Status.DEGRADED
              && health.reason().matches("(?is).*(" + pattern + ").*");
        },
        traffic::health);
  }

  /** Kafka does not watch its disk. It ends at the first write that fails. */
  @Test
  void kafkaStopsAndLosesNothingThatItHasConfirmed() throws Exception {
    try (BrokerServer broker = startOnDisk(LocalKafka::startNew);
        OrderTraffic traffic = new OrderTraffic(broker.address())) {
      traffic.awaitProgress();

      assertThrows(IOException.class, () -> fillDiskExcept(-1));
      awaitHealthSaying("cannot reach its broker|reading has been failing", traffic);
      Files.delete(ballast);
      broker.kill();
      broker.start();

      traffic.awaitProgress();
      traffic.stopAndCheckLedger();
    }
  }

  @Test
  void rabbitMqBlocksSendersUntilSpaceIsFreed() throws Exception {
    // The newest RabbitMQ runs in a root folder of its own, and would not see this disk.
    assertRefusesAndRecovers(LocalRabbit::startOldest);
  }

  @Test
  void rocketMqRefusesMessagesUntilSpaceIsFreed() throws Exception {
    assertRefusesAndRecovers(LocalRocket::startNew);
  }

  private void assertRefusesAndRecovers(Supplier<BrokerServer> starter) throws Exception {
    try (BrokerServer broker = startOnDisk(starter);
        OrderTraffic traffic = new OrderTraffic(broker.address())) {
      traffic.awaitProgress();

      fillDiskExcept(ALMOST_FULL_BYTES);
      awaitHealthSaying("disk", traffic);
      Files.delete(ballast);

      traffic.awaitProgress();
      traffic.stopAndCheckLedger();
    }
  }
}
