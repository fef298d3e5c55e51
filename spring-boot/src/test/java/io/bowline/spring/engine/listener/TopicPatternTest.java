// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning;
import io.bowline.transport.TopicSpec;
import java.util.List;
import org.junit.jupiter.api.Test;

final class TopicPatternTest {
  /** A scripted broker that stores a dot as two dashes. */
  private static final class DashedTopics implements BrokerAdmin {
    @Override
    public Provisioning provide(TopicSpec topic, Provisioning.Mode mode) {
      throw new UnsupportedOperationException();
    }

    @Override
    public List<String> topics() {
      return List.of("orders", "orders--dead", "orders--eu", "refunds");
    }

    @Override
    public List<String> spellings(String name) {
      return List.of(name.replace("--", "."), name.replace(".", "--"));
    }
  }

  @Test
  void aPatternKeepsTheListedNamesAndLeavesOutItsDeadLettersInAnySpelling() {
    for (String deadLetters : List.of("orders.dead", "orders--dead")) {
      assertEquals(
          List.of("orders", "orders--eu"),
          ListenerTopics.listMatching(new DashedTopics(), "orders.*", deadLetters));
    }
  }
}
