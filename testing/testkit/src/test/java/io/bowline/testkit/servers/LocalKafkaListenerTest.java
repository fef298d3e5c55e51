// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class LocalKafkaListenerTest {
  @Test
  @SuppressWarnings("deprecation")
  void theReleasedEnumHasTheSameListeners() {
    assertEquals(
        Arrays.stream(LocalKafkaListener.values()).map(one -> one + one.protocol()).toList(),
        Arrays.stream(LocalKafkaDoor.values()).map(one -> one + one.protocol()).toList());
  }
}
