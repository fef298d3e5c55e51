// SPDX-License-Identifier: Apache-2.0
package io.bowline.telemetry.engine;

import io.bowline.engine.machine.TracingAgent;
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
 * a send. That is possible only while nothing but {@link MetersOnlyObservationConfig} would see
 * them. Failures of the registry are logged as by {@link Watched}. Thread-safe.
 */
public final class ObservationTimers {
  /**
   * The most topics whose meters are cached for one observation name; those of further topics are
   * looked up each time.
   */
  private static final int MAX_CACHED_TOPICS = 1_024;

  /**
   * The number of meters that each registry has removed. The count is shared, since a registry's
   * listeners cannot be removed.
   */
  private static final Map<MeterRegistry, AtomicInteger> REMOVED_METER_COUNTS =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final MetersOnlyObservationConfig metersOnlyConfig;
  private final Map<String, OperationTimers> timersByName = new ConcurrentHashMap<>();

  /** Counts the meters that the registry has removed, after which kept ones are looked up again. */
  private final AtomicInteger removedMeterCount;

  private ObservationTimers(MetersOnlyObservationConfig metersOnlyConfig) {
    this.metersOnlyConfig = metersOnlyConfig;
    this.removedMeterCount =
        REMOVED_METER_COUNTS.computeIfAbsent(
            metersOnlyConfig.meters, ObservationTimers::startCountingRemovedMeters);
  }

  private static AtomicInteger startCountingRemovedMeters(MeterRegistry meters) {
    AtomicInteger removed = new AtomicInteger();
    meters.config().onMeterRemoved(_ -> removed.incrementAndGet());
    return removed;
  }

  /**
   * The timers for a registry; null if the registry, or the OpenTelemetry Java agent, needs real
   * observations.
   */
  public static @Nullable ObservationTimers of(ObservationRegistry registry) {
    MetersOnlyObservationConfig stock =
        TracingAgent.isActive() ? null : MetersOnlyObservationConfig.of(registry);
    return stock == null ? null : new ObservationTimers(stock);
  }

  /**
   * Whether timers can still replace real observations: false once the registry has got another
   * handler, predicate, filter or convention.
   */
  public boolean canReplaceObservations() {
    return metersOnlyConfig.isRegistryUnchanged();
  }

  /** The meters of observations whose only attribute is the topic. */
  public OperationTimers forName(String name) {
    return timersByName.computeIfAbsent(
        name,
        first ->
            forName(first, topic -> KeyValues.of(Messaging.DESTINATION, topic), KeyValues.empty()));
  }

  /**
   * The meters of observations with further attributes. The caller keeps the result.
   *
   * @param atStart the attributes of low cardinality, by topic
   * @param onSuccess those that change if it ends without a failure
   */
  public OperationTimers forName(
      String name, Function<String, KeyValues> atStart, KeyValues onSuccess) {
    return new OperationTimers(name, atStart, onSuccess);
  }

  private long nowNanos() {
    return metersOnlyConfig.meters.config().clock().monotonicTime();
  }

  /**
   * Converts the attributes of an observation to the tags of a meter. Returns an {@code Iterable},
   * since calls with {@code Tags} would bind to overloads that Micrometer 1.15 lacks.
   */
  private static Iterable<Tag> toTags(KeyValues attributes) {
    return Tags.of(attributes.stream().map(one -> Tag.of(one.getKey(), one.getValue())).toList());
  }

  /** The meters of the observations with one name. */
  public final class OperationTimers {
    private final String name;
    private final Function<String, KeyValues> startAttributes;
    private final KeyValues successAttributes;
    private final boolean enabled;
    private final Map<String, TopicTimers> timersByTopic = new ConcurrentHashMap<>();

    private OperationTimers(
        String name, Function<String, KeyValues> startAttributes, KeyValues successAttributes) {
      this.name = name;
      this.startAttributes = startAttributes;
      this.successAttributes = successAttributes;
      this.enabled = metersOnlyConfig.isEnabled(name);
    }

    /** Starts to time an operation; null if the name is disabled, or the registry failed. */
    public @Nullable TimerSample start(String topic) {
      try {
        return enabled ? new TimerSample(timersOf(topic)) : null;
      } catch (RuntimeException | LinkageError broken) {
        Watched.logFailure(broken);
        return null;
      }
    }

    private TopicTimers timersOf(String topic) {
      TopicTimers series = timersByTopic.get(topic);
      if (series == null || series.removedMetersAtCreation != removedMeterCount.get()) {
        boolean known = series != null;
        series = new TopicTimers(this, startAttributes.apply(topic));
        if (known || timersByTopic.size() < MAX_CACHED_TOPICS) {
          timersByTopic.put(topic, series);
        }
      }
      return series;
    }
  }

  /** The meters of one name and topic. */
  private final class TopicTimers {
    final int removedMetersAtCreation = removedMeterCount.get();
    final OperationTimers owner;
    final KeyValues attributes;
    final @Nullable LongTaskTimer activeTimer;

    /**
     * The timer of successes is registered at the first success, as Micrometer's handler would do.
     */
    private volatile @Nullable Timer successTimer;

    TopicTimers(OperationTimers owner, KeyValues attributes) {
      this.owner = owner;
      this.attributes = attributes;
      this.activeTimer =
          metersOnlyConfig.hasLongTaskTimer
              ? metersOnlyConfig
                  .meters
                  .more()
                  .longTaskTimer(owner.name + ".active", toTags(attributes))
              : null;
    }

    Timer successTimer() {
      Timer timer = successTimer;
      if (timer == null) {
        timer = timer(owner.successAttributes, "none");
        successTimer = timer;
      }
      return timer;
    }

    Timer timer(KeyValues changedAttributes, String error) {
      KeyValues ended =
          metersOnlyConfig.applyFilters(owner.name, attributes.and(changedAttributes));
      return metersOnlyConfig.meters.timer(owner.name, toTags(ended.and("error", error)));
    }
  }

  /** One running operation. It is stopped once. */
  public final class TimerSample {
    private final TopicTimers topicTimers;
    private final LongTaskTimer.@Nullable Sample activeSample;
    private final long startNanos;

    private TimerSample(TopicTimers topicTimers) {
      this.topicTimers = topicTimers;
      this.activeSample = topicTimers.activeTimer == null ? null : topicTimers.activeTimer.start();
      this.startNanos = nowNanos();
    }

    /** Counts an event of the operation. */
    public void countEvent(String event) {
      Watched.runLoggingFailure(() ->
          metersOnlyConfig
              .meters
              .counter(topicTimers.owner.name + "." + event, toTags(topicTimers.attributes))
              .increment());
    }

    /** Ends the operation. */
    public void stop(@Nullable Throwable failure) {
      stop(failure, KeyValues.empty());
    }

    /** Ends the operation, with the attributes that its failure changes. */
    public void stop(@Nullable Throwable failure, KeyValues changedAttributes) {
      recordDuration(failure, changedAttributes, 1);
    }

    /** Ends the sample as this many successful operations, each with an equal share of the time. */
    public void stopAsBatch(int operations) {
      recordDuration(null, KeyValues.empty(), operations);
    }

    private void recordDuration(
        @Nullable Throwable failure, KeyValues changedAttributes, int operations) {
      try {
        long nanos = nowNanos() - startNanos;
        if (activeSample != null) {
          activeSample.stop();
        }
        for (int i = 0; i < operations; i++) {
          Timer timer =
              failure == null
                  ? topicTimers.successTimer()
                  : topicTimers.timer(changedAttributes, failure.getClass().getSimpleName());
          timer.record(nanos / operations, TimeUnit.NANOSECONDS);
        }
      } catch (RuntimeException | LinkageError broken) {
        Watched.logFailure(broken);
      }
    }
  }
}
