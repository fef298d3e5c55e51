// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ConflictDurationTrackerTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final ConflictDurationTracker conflicts = new ConflictDurationTracker();

  private Duration addMinute(Map<String, String> headers) {
    Received order = Received.of(new Origin("orders", 0, "1", "a"), "anna", headers, new byte[0]);
    return conflicts.addAndGetLongest(List.of(order), MINUTE);
  }

  @Test
  void eachReplayOfADeadLetterGetsANewAllowance() {
    for (Map<String, String> headers :
        List.of(
            Map.<String, String>of(),
            Map.of(DeadLetterHeaders.REPLAYS, "1"),
            Map.of(DeadLetterHeaders.REPLAYS, "2"))) {
      assertEquals(MINUTE, addMinute(headers));
      assertEquals(MINUTE.multipliedBy(2), addMinute(headers));
    }
  }
}
