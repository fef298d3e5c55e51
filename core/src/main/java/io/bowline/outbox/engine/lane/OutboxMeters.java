// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/** The metrics of a relay; the names are in {@code docs/reference/metrics.md}. Thread-safe. */
public final class OutboxMeters implements AutoCloseable {
  private final MeterSet meters;
  private final Tags tags;
  private final Counter sentCounter;
  private final Counter refusedCounter;

  public OutboxMeters(@Nullable MeterRegistry registry, String outbox) {
    meters = new MeterSet(registry);
    tags = Tags.of("outbox", outbox);
    sentCounter = meters.counter("bowline.outbox.sent", "Messages that the broker confirmed", tags);
    refusedCounter =
        meters.counter("bowline.outbox.refused", "Messages that the broker refused", tags);
  }

  /** Registers a gauge. If several relays of an outbox register it, it reports their maximum. */
  public void registerGauge(String name, @Nullable String unit, DoubleSupplier value) {
    meters.addMaxGauge(MeterSet.gaugeId("bowline.outbox." + name, unit, name, tags), value);
  }

  void countSent() {
    sentCounter.increment();
  }

  void countParked() {
    refusedCounter.increment();
  }

  @Override
  public void close() {
    meters.close();
  }
}
