// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.transport.Delivery;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class RedeliveryTrackerTest {
  private record WithOneId(OptionalLong logTimestamp, String text, int attempt)
      implements Delivery {
    @Override
    public String topic() {
      return "orders";
    }

    @Override
    public int lane() {
      return 0;
    }

    @Override
    public String key() {
      return "k";
    }

    @Override
    public Map<String, String> headers() {
      return Map.of();
    }

    @Override
    public byte[] body() {
      return text.getBytes(UTF_8);
    }

    @Override
    public String position() {
      return "7";
    }

    @Override
    public String nativeId() {
      return "orders/0/7";
    }
  }

  private final RedeliveryTracker earlier = new RedeliveryTracker();

  @Test
  void anotherMessageAtThePositionOfAHandledOneIsNotSkipped() {
    earlier.rememberHandled(new WithOneId(OptionalLong.of(1_000), "a", 1));
    assertTrue(earlier.wasHandled(new WithOneId(OptionalLong.of(1_000), "a", 2)));
    assertFalse(earlier.wasHandled(new WithOneId(OptionalLong.of(2_000), "a", 2)));
  }

  @Test
  void anotherMessageWithTheIdOfAHandledOneIsNotSkipped() {
    earlier.rememberHandled(new WithOneId(OptionalLong.empty(), "a", 1));
    assertTrue(earlier.wasHandled(new WithOneId(OptionalLong.empty(), "a", 2)));
    assertFalse(earlier.wasHandled(new WithOneId(OptionalLong.empty(), "b", 2)));
  }
}
