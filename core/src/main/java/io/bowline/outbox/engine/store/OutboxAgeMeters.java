// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import io.bowline.engine.LastMeasurement;
import io.bowline.outbox.Pending;
import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The gauges of an outbox that an instance reports with or without a relay. The number of rows is
 * not among them, since alerts take that gauge as the sign of a running relay. Thread-safe.
 */
public final class OutboxAgeMeters implements AutoCloseable {
  private final MeterSet meters;

  public OutboxAgeMeters(
      @Nullable MeterRegistry registry, String outbox, LastMeasurement<Pending> count) {
    meters = new MeterSet(registry);
    Tags tags = Tags.of("outbox", outbox);
    meters.addMaxGauge(
        MeterSet.gaugeId("bowline.outbox.oldest", "seconds", "Age of the oldest message", tags),
        () -> oldestPossibleAge(count).toMillis() / 1_000.0);
    meters.addMaxGauge(
        MeterSet.gaugeId(
            "bowline.outbox.store.unreachable", null, "Whether the outbox cannot be read", tags),
        () -> count.isOutdated() ? 1 : 0);
  }

  /** While the outbox cannot be read, nothing shows that a message was sent or none appended. */
  private static Duration oldestPossibleAge(LastMeasurement<Pending> count) {
    return count.value().oldest().plus(count.isOutdated() ? count.age() : Duration.ZERO);
  }

  @Override
  public void close() {
    meters.close();
  }
}
