// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** A service that sends nothing has no thread that looks for overdue sends. */
@Isolated
final class RabbitDeadlineThreadIT {
  private final Set<Thread> earlierThreads = Thread.getAllStackTraces().keySet();

  @Test
  void theThreadStartsWithTheFirstSend() {
    try (RabbitEnvironment env = new RabbitEnvironment()) {
      env.ensure(1);
      assertEquals(0, countDeadlineThreads());
      env.confirmed(env.message(0, "a"));
      assertEquals(1, countDeadlineThreads());
    }
  }

  private long countDeadlineThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !earlierThreads.contains(thread))
        .filter(thread -> thread.getName().equals("bowline-rabbitmq-deadlines"))
        .count();
  }
}
