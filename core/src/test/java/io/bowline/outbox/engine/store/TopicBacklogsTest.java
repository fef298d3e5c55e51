// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class TopicBacklogsTest {
  @Test
  void theLargestTopicsAreLeftOutUntilTheOthersHaveRoom() {
    Map<String, Long> waiting = Map.of("a", 60L, "b", 900L, "c", 30L, "d", 5L);
    assertEquals(new TopicBacklogs(List.of("b", "a"), 65), TopicBacklogs.of(waiting, 100, 999));
    assertEquals(7, TopicBacklogs.of(waiting, 100, 7).releasableCount());
    assertEquals(0, TopicBacklogs.of(waiting, 100, -7).releasableCount());
  }
}
