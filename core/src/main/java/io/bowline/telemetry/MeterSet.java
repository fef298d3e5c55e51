// SPDX-License-Identifier: Apache-2.0
package io.bowline.telemetry;

import io.bowline.engine.Internal;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.function.DoubleSupplier;
import java.util.function.Function;

/**
 * The meters of one producer, consumer or connection.
 *
 * @deprecated internal; register your own meters with Micrometer
 * @hidden
 */
@Internal
@Deprecated
public final class MeterSet implements AutoCloseable {
  private final io.bowline.telemetry.engine.MeterSet delegate;

  public MeterSet(MeterRegistry registry) {
    delegate = new io.bowline.telemetry.engine.MeterSet(registry);
  }

  public <M extends Meter> M add(Function<MeterRegistry, M> register) {
    return delegate.add(register);
  }

  public void addGauge(Meter.Id gauge, DoubleSupplier value) {
    delegate.addSumGauge(gauge, value);
  }

  public void addLargest(Meter.Id gauge, DoubleSupplier value) {
    delegate.addMaxGauge(gauge, value);
  }

  @Override
  public void close() {
    delegate.close();
  }
}
