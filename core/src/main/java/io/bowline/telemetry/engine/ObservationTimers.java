// SPDX-License-Identifier: Apache-2.0
package io.bowline.telemetry.engine;

import io.bowline.machine.TracingAgent;
import io.bowline.telemetry.Messaging;
import io.micrometer.common.KeyValues;
import io.micrometer.core.instrument.LongTaskTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.observation.ObservationRegistry;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Records the meters of observations without creating the observations, which cost twice as much as
 * a send. That is possible only while nothing but {@link StockMetering} would see them. Failures of
 * the registry are logged as by {@link Watched}. Thread-safe.
 */
public final class ObservationTimers {
  /** The most topics of one name whose meters are kept at hand; others are looked up each time. */
  private static final int MOST_TOPICS = 1_024;

  /**
   * The number of meters that each registry has removed. The count is shared, since a registry's
   * listeners cannot be removed.
   */
  private static final Map<MeterRegistry, AtomicInteger> REMOVALS =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final StockMetering stock;
  private final Map<String, Named> byName = new ConcurrentHashMap<>();

  /** Counts the meters that the registry has removed, after which kept ones are looked up again. */
  private final AtomicInteger removals;

  private ObservationTimers(StockMetering stock) {
    this.stock = stock;
    this.removals = REMOVALS.computeIfAbsent(stock.meters, ObservationTimers::countRemovals);
  }

  private static AtomicInteger countRemovals(MeterRegistry meters) {
    AtomicInteger removed = new AtomicInteger();
    meters.config().onMeterRemoved(meter -> removed.incrementAndGet());
    return removed;
  }

  /**
   * The timers for a registry; null if the registry, or the OpenTelemetry Java agent, needs real
   * observations.
   */
  public static @Nullable ObservationTimers of(ObservationRegistry registry) {
    StockMetering stock = TracingAgent.isActive() ? null : StockMetering.of(registry);
    return stock == null ? null : new ObservationTimers(stock);
  }

  /** False once the registry has got another handler, predicate, filter or convention. */
  public boolean isSufficient() {
    return stock.isUnchanged();
  }

  /** The meters of observations whose only attribute is the topic. */
  public Named named(String name) {
    return byName.computeIfAbsent(
        name,
        first ->
            named(first, topic -> KeyValues.of(Messaging.DESTINATION, topic), KeyValues.empty()));
  }

  /**
   * The meters of observations with further attributes. The caller keeps the result.
   *
   * @param atStart the attributes of low cardinality, by topic
   * @param onSuccess those that change if it ends without a failure
   */
  public Named named(String name, Function<String, KeyValues> atStart, KeyValues onSuccess) {
    return new Named(name, atStart, onSuccess);
  }

  private long now() {
    return stock.meters.config().clock().monotonicTime();
  }

  /**
   * Returns an {@code Iterable}, since calls with {@code Tags} would bind to overloads that
   * Micrometer 1.15 lacks.
   */
  private static Iterable<Tag> tags(KeyValues attributes) {
    return Tags.of(attributes.stream().map(one -> Tag.of(one.getKey(), one.getValue())).toList());
  }

  /** The meters of the observations with one name. */
  public final class Named {
    private final String name;
    private final Function<String, KeyValues> atStart;
    private final KeyValues onSuccess;
    private final boolean enabled;
    private final Map<String, Series> topics = new ConcurrentHashMap<>();

    private Named(String name, Function<String, KeyValues> atStart, KeyValues onSuccess) {
      this.name = name;
      this.atStart = atStart;
      this.onSuccess = onSuccess;
      this.enabled = stock.isEnabled(name);
    }

    /** Starts to time an operation; null if the name is disabled, or the registry failed. */
    public @Nullable Sample start(String topic) {
      try {
        return enabled ? new Sample(series(topic)) : null;
      } catch (RuntimeException | LinkageError broken) {
        Watched.log(broken);
        return null;
      }
    }

    private Series series(String topic) {
      Series series = topics.get(topic);
      if (series == null || series.removalsBefore != removals.get()) {
        boolean known = series != null;
        series = new Series(this, atStart.apply(topic));
        if (known || topics.size() < MOST_TOPICS) {
          topics.put(topic, series);
        }
      }
      return series;
    }
  }

  /** The meters of one name and topic. */
  private final class Series {
    final int removalsBefore = removals.get();
    final Named of;
    final KeyValues attributes;
    final @Nullable LongTaskTimer active;

    /**
     * The timer of successes is registered at the first success, as Micrometer's handler would do.
     */
    private volatile @Nullable Timer succeeded;

    Series(Named of, KeyValues attributes) {
      this.of = of;
      this.attributes = attributes;
      this.active =
          stock.timesActive
              ? stock.meters.more().longTaskTimer(of.name + ".active", tags(attributes))
              : null;
    }

    Timer succeeded() {
      Timer timer = succeeded;
      if (timer == null) {
        timer = timer(of.onSuccess, "none");
        succeeded = timer;
      }
      return timer;
    }

    Timer timer(KeyValues changed, String error) {
      KeyValues ended = stock.filter(of.name, attributes.and(changed));
      return stock.meters.timer(of.name, tags(ended.and("error", error)));
    }
  }

  /** One running operation. It is stopped once. */
  public final class Sample {
    private final Series series;
    private final LongTaskTimer.@Nullable Sample active;
    private final long begun;

    private Sample(Series series) {
      this.series = series;
      this.active = series.active == null ? null : series.active.start();
      this.begun = now();
    }

    /** Counts an event of the operation. */
    public void count(String event) {
      Watched.quietly(
          () ->
              stock
                  .meters
                  .counter(series.of.name + "." + event, tags(series.attributes))
                  .increment());
    }

    /** Ends the operation. */
    public void stop(@Nullable Throwable failure) {
      stop(failure, KeyValues.empty());
    }

    /** Ends the operation, with the attributes that its failure changes. */
    public void stop(@Nullable Throwable failure, KeyValues changed) {
      record(failure, changed, 1);
    }

    /** Ends the sample as this many successful operations, each with an equal share of the time. */
    public void stopAs(int operations) {
      record(null, KeyValues.empty(), operations);
    }

    private void record(@Nullable Throwable failure, KeyValues changed, int operations) {
      try {
        long nanos = now() - begun;
        if (active != null) {
          active.stop();
        }
        for (int i = 0; i < operations; i++) {
          Timer timer =
              failure == null
                  ? series.succeeded()
                  : series.timer(changed, failure.getClass().getSimpleName());
          timer.record(nanos / operations, TimeUnit.NANOSECONDS);
        }
      } catch (RuntimeException | LinkageError broken) {
        Watched.log(broken);
      }
    }
  }
}
