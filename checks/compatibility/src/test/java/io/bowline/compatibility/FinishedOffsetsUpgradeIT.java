// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The last release takes over a Kafka lane whose commit lists finished offsets, and returns it. */
@Tag("long")
final class FinishedOffsetsUpgradeIT {
  private final String topic = "finished-" + UUID.randomUUID().toString().substring(0, 8);

  @Test
  void theLastReleaseContinuesAtTheCommittedOffset(@TempDir Path folder) throws Exception {
    String lastRelease = LastRelease.classPath();
    String address = Servers.kafka().address();
    try (Bowline bowline = Patience.connect(address);
        ReliableProducer shop = bowline.producer("shop").open()) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
      send(shop, "anna", "before");
      send(shop, "ben", "waits");
      send(shop, "anna", "behind");
      assertEquals(List.of("before", "behind"), runTodayUntil("behind", bowline));
      send(shop, "anna", "later");
      assertEquals(List.of("later"), runTodayUntil("later", bowline));

      Path calls = folder.resolve("calls.txt");
      List<String> arguments = List.of(address, topic, calls.toString());
      JavaCommand java = JavaCommand.of(lastRelease, Released.class.getName(), arguments);
      Process released =
          new ProcessBuilder(java.maxHeap("256m").toList(folder.resolve("released.args")))
              .redirectErrorStream(true)
              .redirectOutput(Path.of("target", topic + ".log").toFile())
              .start();
      try {
        Patience.until("the last release has ended", () -> !released.isAlive());
      } finally {
        released.destroyForcibly();
      }
      assertEquals(List.of("behind", "later", "waits"), Files.readAllLines(calls));

      send(shop, "anna", "last");
      assertEquals(List.of("last"), runTodayUntil("last", bowline));
    }
  }

  private void send(ReliableProducer shop, String key, String text) {
    shop.send(Message.to(topic).key(key).text(text)).join();
  }

  private List<String> runTodayUntil(String last, Bowline bowline) {
    List<String> handled = new CopyOnWriteArrayList<>();
    ReliableConsumer consumer =
        bowline
            .consumer(topic, topic)
            .start(message -> {
              if (message.text().equals("waits")) {
                throw new Postponed("the partner is away");
              }
              handled.add(message.text());
            });
    try (consumer) {
      Patience.until(last + " is handled", () -> handled.contains(last));
    }
    return handled;
  }

  /** A consumer on the released classes. */
  static final class Released {
    private Released() {}

    /** Arguments: the broker, the topic, and the file for the sorted texts that it handles. */
    public static void main(String[] args) throws IOException, InterruptedException {
      List<String> handled = new CopyOnWriteArrayList<>();
      CountDownLatch lastOfEachKey = new CountDownLatch(2);
      try (Bowline bowline = Bowline.at(args[0]).connectTimeout(Duration.ofMinutes(1)).connect()) {
        bowline
            .consumer(args[1], args[1])
            .start(message -> {
              handled.add(message.text());
              if (List.of("waits", "later").contains(message.text())) {
                lastOfEachKey.countDown();
              }
            });
        lastOfEachKey.await();
      }
      Files.write(Path.of(args[2]), handled.stream().sorted().toList());
      Runtime.getRuntime().halt(0);
    }
  }
}
