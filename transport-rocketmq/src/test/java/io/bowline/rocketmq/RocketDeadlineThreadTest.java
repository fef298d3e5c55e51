// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.testkit.Patience;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Transport;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** A service that sends nothing has no thread that looks for overdue sends. */
@Isolated
final class RocketDeadlineThreadTest {
  private final Set<Thread> earlierThreads = Thread.getAllStackTraces().keySet();

  @Test
  void theThreadStartsWithTheFirstSend() throws IOException {
    try (FakeProxy fake = new FakeProxy();
        Transport transport =
            new RocketTransportProvider()
                .open(Patience.config("rocketmq://127.0.0.1:" + fake.port()))) {
      assertEquals(0, countDeadlineThreads());
      transport.send(new Outgoing("a", "orders", 0, "key", Map.of(), new byte[1])).join();
      assertEquals(1, countDeadlineThreads());
    }
  }

  private long countDeadlineThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !earlierThreads.contains(thread))
        .filter(thread -> thread.getName().equals("bowline-rocketmq-deadlines"))
        .count();
  }
}
