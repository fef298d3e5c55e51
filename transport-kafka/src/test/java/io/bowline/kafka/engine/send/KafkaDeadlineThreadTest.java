// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.kafka.ScriptedProducer;
import io.bowline.kafka.engine.connect.LoginRefusalDetector;
import io.bowline.testkit.Patience;
import io.bowline.transport.Outgoing;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** A service that sends nothing has no thread that looks for overdue sends. */
@Isolated
final class KafkaDeadlineThreadTest {
  private final Set<Thread> earlierThreads = Thread.getAllStackTraces().keySet();

  @Test
  void theThreadStartsWithTheFirstSend() {
    KafkaSender sender =
        new KafkaSender(
            ScriptedProducer::new,
            Patience.config("kafka://127.0.0.1"),
            LoginRefusalDetector.NONE,
            _ -> {},
            null,
            System::nanoTime);
    try {
      assertEquals(0, countDeadlineThreads());
      var _ = sender.send(new Outgoing("a", "orders", 0, "key", Map.of(), new byte[1]));
      assertEquals(1, countDeadlineThreads());
    } finally {
      sender.closeAtOnce();
    }
  }

  private long countDeadlineThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !earlierThreads.contains(thread))
        .filter(thread -> thread.getName().equals("bowline-kafka-deadlines"))
        .count();
  }
}
