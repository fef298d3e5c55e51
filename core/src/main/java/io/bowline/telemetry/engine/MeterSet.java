// SPDX-License-Identifier: Apache-2.0
package io.bowline.telemetry.engine;

import static java.util.Objects.requireNonNull;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.noop.NoopCounter;
import io.micrometer.core.instrument.noop.NoopTimer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The meters of one producer, consumer or connection. Meters with the same name and tags are
 * shared: counters and timers add up, gauges show the sum or the largest value. A meter is removed
 * from the registry when its last user closes, so that nothing remains of short-lived producers.
 * Thread-safe; meters are registered under one lock of the process, so keep them instead of looking
 * them up.
 */
public final class MeterSet implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MeterSet.class);

  /**
   * The meters in use in each registry. The map is its own lock, and weak, so that an unused
   * registry is not kept.
   */
  private static final Map<MeterRegistry, Map<Meter.Id, ReferenceCountedMeter>> METERS_BY_REGISTRY =
      new WeakHashMap<>();

  private static final Meter.Id NO_OP_METER_ID =
      new Meter.Id("unused", Tags.empty(), null, null, Meter.Type.OTHER);

  private final @Nullable MeterRegistry registry;
  private final List<MeterReference> retainedMeters = new ArrayList<>();
  private boolean closed;
  private boolean warnedOfRefusal;

  /** A meter, how many use it, and the parts that a gauge adds up. */
  private static final class ReferenceCountedMeter {
    final Meter meter;
    final List<DoubleSupplier> gaugeValues;
    int userCount;

    ReferenceCountedMeter(Meter meter, List<DoubleSupplier> gaugeValues) {
      this.meter = meter;
      this.gaugeValues = gaugeValues;
    }

    ReferenceCountedMeter(Meter meter) {
      this(meter, List.of());
    }
  }

  private record MeterReference(Meter.Id id, @Nullable DoubleSupplier gaugeValue) {}

  /** A set without meters, in this registry; without one its meters do nothing. */
  public MeterSet(@Nullable MeterRegistry registry) {
    this.registry = registry;
  }

  /** Whether there is a registry; if not, values need not be computed. */
  public boolean isEnabled() {
    return registry != null;
  }

  public Counter counter(String name, String description, Tags tags) {
    return isEnabled()
        ? add(Counter.builder(name).description(description).tags(tags)::register)
        : new NoopCounter(NO_OP_METER_ID);
  }

  public Timer timer(String name, String description, Tags tags) {
    return isEnabled()
        ? add(Timer.builder(name).description(description).tags(tags)::register)
        : new NoopTimer(NO_OP_METER_ID);
  }

  /** The id of a gauge, for {@link #addSumGauge} and {@link #addMaxGauge}. */
  public static Meter.Id gaugeId(
      String name, @Nullable String unit, String description, Tags tags) {
    return new Meter.Id(name, tags, unit, description, Meter.Type.GAUGE);
  }

  /**
   * Registers a meter or returns the existing one. If the registry refuses it, for example because
   * another kind of meter has the name, it is not measured and a WARN is logged: metrics never
   * affect messages.
   *
   * @param register {@code Counter.builder(…)…::register}
   */
  public <M extends Meter> M add(Function<MeterRegistry, M> register) {
    synchronized (METERS_BY_REGISTRY) {
      try {
        M meter = register.apply(requireNonNull(registry));
        retainMeter(meter.getId(), null, _ -> new ReferenceCountedMeter(meter));
        return meter;
      } catch (RuntimeException refused) {
        M unseen = register.apply(new CompositeMeterRegistry());
        warnOfRefusalOnce(unseen.getId(), refused);
        return unseen;
      }
    }
  }

  /**
   * Registers a gauge that shows the sum of this value and those of other users of the gauge.
   *
   * @param gauge its name, tags, unit and description
   */
  public void addSumGauge(Meter.Id gauge, DoubleSupplier value) {
    addAggregatedGauge(gauge, value, DoubleStream::sum);
  }

  /**
   * Registers a gauge that shows the largest value of all its users; values that are not a number
   * are ignored while there are others.
   *
   * @param gauge its name, tags, unit and description
   */
  public void addMaxGauge(Meter.Id gauge, DoubleSupplier value) {
    addAggregatedGauge(
        gauge,
        value,
        parts -> parts.filter(known -> !Double.isNaN(known)).max().orElse(Double.NaN));
  }

  private void addAggregatedGauge(
      Meter.Id gauge, DoubleSupplier value, ToDoubleFunction<DoubleStream> aggregate) {
    synchronized (METERS_BY_REGISTRY) {
      try {
        if (isEnabled()) {
          retainMeter(gauge, value, id -> registerGauge(id, aggregate));
        }
      } catch (RuntimeException refused) {
        warnOfRefusalOnce(gauge, refused);
      }
    }
  }

  /**
   * Registers a gauge once for all its users, since Micrometer ignores a second registration and
   * warns of it.
   */
  private ReferenceCountedMeter registerGauge(
      Meter.Id id, ToDoubleFunction<DoubleStream> aggregate) {
    List<DoubleSupplier> parts = new CopyOnWriteArrayList<>();
    Supplier<Number> value =
        () -> aggregate.applyAsDouble(parts.stream().mapToDouble(DoubleSupplier::getAsDouble));
    Meter gauge =
        Gauge.builder(id.getName(), value)
            .tags(id.getTags())
            .baseUnit(id.getBaseUnit())
            .description(id.getDescription())
            .strongReference(true)
            .register(requireNonNull(registry));
    return new ReferenceCountedMeter(gauge, parts);
  }

  private void warnOfRefusalOnce(Meter.Id id, RuntimeException refused) {
    if (!warnedOfRefusal) {
      log.warn("The meter registry refused {}, which is not measured", id, refused);
    }
    warnedOfRefusal = true;
  }

  private void retainMeter(
      Meter.Id id,
      @Nullable DoubleSupplier gaugeValue,
      Function<Meter.Id, ReferenceCountedMeter> registerIfAbsent) {
    ReferenceCountedMeter shared = metersInUse().computeIfAbsent(id, registerIfAbsent);
    shared.userCount++;
    if (gaugeValue != null) {
      shared.gaugeValues.add(gaugeValue);
    }
    MeterReference use = new MeterReference(id, gaugeValue);
    retainedMeters.add(use);
    if (closed) {
      releaseMeter(use);
    }
  }

  private Map<Meter.Id, ReferenceCountedMeter> metersInUse() {
    return METERS_BY_REGISTRY.computeIfAbsent(requireNonNull(registry), _ -> new HashMap<>());
  }

  private void releaseMeter(MeterReference use) {
    ReferenceCountedMeter shared = metersInUse().get(use.id);
    if (shared == null) {
      return;
    }
    if (use.gaugeValue != null) {
      shared.gaugeValues.remove(use.gaugeValue);
    }
    shared.userCount--;
    if (shared.userCount == 0) {
      metersInUse().remove(use.id);
      requireNonNull(registry).remove(shared.meter);
    }
  }

  /** Releases the meters; those without other users are removed from the registry. */
  @Override
  public void close() {
    synchronized (METERS_BY_REGISTRY) {
      retainedMeters.forEach(this::releaseMeter);
      retainedMeters.clear();
      closed = true;
    }
  }
}
