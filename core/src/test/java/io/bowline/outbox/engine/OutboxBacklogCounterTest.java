// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.engine.LastMeasurement;
import io.bowline.outbox.EmptyOutbox;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.Pending;
import io.bowline.outbox.engine.store.OutboxAgeMeters;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class OutboxBacklogCounterTest {
  private long now;
  private Pending waiting = new Pending(0, Duration.ZERO, 0);
  private int wholeCounts;

  private final OutboxBacklogCounter counts =
      new OutboxBacklogCounter(
          new EmptyOutbox() {
            @Override
            public Pending pending() {
              wholeCounts++;
              return waiting;
            }

            @Override
            public Pending pending(int most) {
              return new Pending(
                  Math.min(most, waiting.rows()),
                  waiting.oldest(),
                  Math.min(most, waiting.parked()));
            }
          },
          () -> now);

  private Pending next(long rows, int oldestSeconds, int parked) {
    waiting = new Pending(rows, Duration.ofSeconds(oldestSeconds), parked);
    now += OutboxRelay.COUNTED_EVERY.toNanos();
    return counts.refreshCount();
  }

  @Test
  void aShortBacklogIsExactEachTime() {
    assertEquals(9_000, next(9_000, 1, 0).rows());
    assertEquals(8_000, next(8_000, 1, 0).rows());
  }

  @Test
  void aLongBacklogIsCountedEveryTwoMinutesButItsAgeEachTime() {
    next(1_000_000, 1, 50_000);
    for (int age = 2; age <= 12; age++) {
      assertEquals(
          new Pending(1_000_000, Duration.ofSeconds(age), 50_000), next(900_000, age, 40_000));
    }
    assertEquals(1, wholeCounts);
    assertEquals(900_000, next(900_000, 13, 40_000).rows());
  }

  @Test
  void aKeyThatIsParkedBehindALongBacklogShowsAtOnce() {
    next(1_000_000, 1, 0);
    assertEquals(1, next(1_000_000, 1, 1).parked());
  }

  @Test
  void theEndOfALongBacklogShowsAtOnceAndSoDoesTheNextOne() {
    next(1_000_000, 1, 50_000);
    assertEquals(new Pending(0, Duration.ZERO, 0), next(0, 0, 0));
    assertEquals(70_000, next(70_000, 1, 0).rows());
  }

  @Test
  void anOutboxThatCannotBeReadAgesUntilTheNextCount() {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    OutboxAgeMeters meters = new OutboxAgeMeters(registry, "trades", counts.lastCount());
    Supplier<List<Double>> gauges =
        () ->
            List.of(
                registry.get("bowline.outbox.oldest").gauge().value(),
                registry.get("bowline.outbox.store.unreachable").gauge().value(),
                counts.lastCount().currentOrNaN(Pending::rows));
    assertEquals(List.of(0.0, 0.0, Double.NaN), gauges.get());
    next(7, 2, 0);
    now += LastMeasurement.MAX_AGE.toNanos();
    assertEquals(List.of(2.0, 0.0, 7.0), gauges.get(), "a short failover changes nothing");
    now += Duration.ofSeconds(50).toNanos();
    assertEquals(List.of(82.0, 1.0, Double.NaN), gauges.get());
    next(0, 0, 0);
    assertEquals(List.of(0.0, 0.0, 0.0), gauges.get());
    meters.close();
    assertEquals(List.of(), registry.getMeters());
  }
}
