// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.DurableProducerBuilder;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.message.Received;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.transport.TopicSpec;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Services that store in a file are killed, while a real Kafka is away and while it is there. */
final class DurableKillsIT {
  private static final boolean LONG = Boolean.getBoolean("bowline.long");
  private static final int KILLS = LONG ? 30 : 4;

  private final BrokerServer kafka = LocalKafka.startNew();
  private final String topic = "durable-" + UUID.randomUUID();
  private final Set<Integer> stored = new TreeSet<>();
  private final Set<Integer> arrived = ConcurrentHashMap.newKeySet();
  private final Map<String, List<Integer>> firsts = new ConcurrentHashMap<>();
  private final List<StoringProcess> processes = new ArrayList<>();
  private int next;

  @TempDir private File folder;

  DurableKillsIT() {
    try (Bowline bowline = connect()) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(2).groups("all"));
    }
  }

  @AfterEach
  void close() throws Exception {
    for (StoringProcess process : processes) {
      process.kill();
    }
    kafka.close();
  }

  private Bowline connect() {
    return Patience.connect(kafka.address());
  }

  private Path file() {
    return folder.toPath().resolve("shop");
  }

  private StoringProcess storing(String limit) {
    StoringProcess process =
        StoringProcess.start(
            new File(folder, "services.log"),
            limit,
            file().toString(),
            kafka.address(),
            topic,
            "" + next);
    processes.add(process);
    return process;
  }

  /** What a service acknowledged; it may have stored one more without reporting it. */
  private boolean note(String line) {
    boolean whole = line.startsWith(StoringProcess.STORED) && line.endsWith(".");
    if (whole) {
      int number =
          Integer.parseInt(line.substring(StoringProcess.STORED.length(), line.length() - 1));
      stored.add(number);
      next = number + 2;
    }
    return whole;
  }

  private void storeSome(StoringProcess process, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      String line = process.next();
      assertTrue(note(line), line);
    }
  }

  private void noteArrival(Received message) {
    int number = Integer.parseInt(message.text().replace("x", ""));
    if (arrived.add(number)) {
      firsts.computeIfAbsent(message.key().orElseThrow(), _ -> new ArrayList<>()).add(number);
    }
  }

  private String missing() {
    Set<Integer> missing = new TreeSet<>(stored);
    missing.removeAll(arrived);
    return missing.size() + " of " + stored.size() + " missing: " + missing;
  }

  private void checkThatAllArrives() throws Exception {
    try (Bowline bowline = connect();
        var _ = bowline.consumer(topic, "all").start(this::noteArrival);
        DurableProducer last = DurableProducer.at(file(), "shop").open(this::connect)) {
      Patience.until("all arrived", () -> arrived.containsAll(stored), this::missing);
      Patience.until("nothing waits", () -> last.pending().rows() == 0);
    }
    assertTrue(stored.size() > 10);
    firsts.forEach((key, numbers) ->
        assertEquals(numbers.stream().sorted().toList(), numbers, "first arrivals of " + key));
  }

  @Test
  void acknowledgedMessagesSurviveKillsAndABrokerOutage() throws Exception {
    Random random = new Random(7);
    for (int kill = 0; kill < KILLS; kill++) {
      if (kill == KILLS / 4) {
        kafka.kill();
      }
      if (kill == 3 * KILLS / 4) {
        kafka.start();
      }
      StoringProcess process = storing("true");
      storeSome(process, 20 + random.nextInt(200));
      process.kill().forEach(this::note);
    }
    checkThatAllArrives();
  }

  @Test
  void aFileOfAnotherProcessIsReported() throws Exception {
    storeSome(storing("true"), 1);
    DurableProducerBuilder second = DurableProducer.at(file(), "shop");
    String reported =
        String.valueOf(
            assertThrows(JdbcStoreException.class, () -> second.open(this::connect)).getMessage());
    assertTrue(reported.contains("another process has it open"), reported);
  }

  /** A file that may not grow stands for a disk that is full. */
  @Test
  void aFullDiskFailsTheSendAndLosesNothingThatWasAcknowledged() throws Exception {
    kafka.kill();
    StoringProcess process = storing("ulimit -f 4096");
    String line = process.next();
    while (note(line)) {
      line = process.next();
    }
    assertTrue(line.startsWith(StoringProcess.FAILED), line);
    assertTrue(line.contains("room on the disk"), line);
    process.kill();
    kafka.start();
    assertFalse(stored.isEmpty());
    checkThatAllArrives();
  }
}
