// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.Test;

final class UnreadableLaneDetectorTest {
  private static final Map<Integer, Long> AT_7 = Map.of(0, 7L);

  private CompletableFuture<Long> end = completedFuture(7L);
  private int requests;
  private long now;
  private final UnreadableLaneDetector silent =
      new UnreadableLaneDetector(_ -> {
        requests++;
        return Map.of(0, end);
      });

  /** Checks once a second, and returns the last result. */
  private Map<Integer, String> after(int seconds, Map<Integer, Long> positions) {
    Map<Integer, String> reasons = Map.of();
    for (int i = 0; i < seconds; i++) {
      now += TimeUnit.SECONDS.toNanos(1);
      reasons = silent.findUnreadableLanes(positions, now);
    }
    return reasons;
  }

  @Test
  void aQuietLaneIsNoFailureAndCostsARequestInFiveSeconds() {
    assertEquals(Map.of(), after(101, AT_7));
    assertEquals(20, requests);
  }

  @Test
  void aLaneThatMovesOrIsPausedIsNotAskedFor() {
    for (long position = 0; position < 20; position++) {
      after(4, Map.of(0, position));
    }
    after(100, Map.of());
    assertEquals(0, requests);
  }

  @Test
  void theSecondFailedRequestIsReportedUntilOneSucceeds() {
    end = failedFuture(new KafkaException("no leader"));
    assertEquals(Map.of(), after(7, AT_7));
    assertEquals(Map.of(0, "no leader"), after(1, AT_7));
    end = completedFuture(7L);
    assertEquals(Map.of(), after(2, AT_7));
  }

  @Test
  void storedMessagesThatDoNotArriveAreReportedUntilTheLaneMoves() {
    end = completedFuture(9L);
    assertEquals(Map.of(), after(30, AT_7));
    Map<Integer, String> reasons = after(10, AT_7);
    assertEquals(Set.of(0), reasons.keySet());
    assertTrue(reasons.toString().contains("from offset 7"));
    assertEquals(Map.of(), after(1, Map.of(0, 8L)));
  }
}
