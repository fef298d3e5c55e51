// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.transport.Delivery;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class EarlierDeliveriesTest {
  private record AtOffsetSeven(long timestamp, int attempt) implements Delivery {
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
      return new byte[0];
    }

    @Override
    public String position() {
      return "7";
    }

    @Override
    public String nativeId() {
      return "orders/0/7";
    }

    @Override
    public OptionalLong logTimestamp() {
      return OptionalLong.of(timestamp);
    }
  }

  @Test
  void anotherMessageAtThePositionOfAHandledOneIsNotSkipped() {
    EarlierDeliveries earlier = new EarlierDeliveries();
    earlier.handled(new AtOffsetSeven(1_000, 1));
    assertTrue(earlier.wasHandled(new AtOffsetSeven(1_000, 2)));
    assertFalse(earlier.wasHandled(new AtOffsetSeven(2_000, 2)));
  }
}
