// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.telemetry.engine.MeterSet;
import io.bowline.transport.BrokerEvents;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.LongTaskTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Metrics of the connections of a transport: how often they are lost and restored, and how long the
 * broker accepts no messages. The first {@value #MAX_DISTINCT_TAG_VALUES} connections and causes
 * have tags of their own, further ones share {@value #OVERFLOW_TAG}. Thread-safe; called in order
 * by a {@link BrokerState}.
 */
public final class BrokerMeters implements BrokerEvents, AutoCloseable {
  /**
   * The most connection names, and the most causes of a blocked broker, that get a metric tag value
   * of their own.
   */
  public static final int MAX_DISTINCT_TAG_VALUES = 32;

  /** The tag that connections and causes beyond the limit share. */
  public static final String OVERFLOW_TAG = "(other)";

  private final MeterSet meters;
  private final String brokerKind;
  private final Map<String, ConnectionMeters> metersByConnection = new HashMap<>();
  private final Map<String, BlockingCauseMeters> metersByBlockingCause = new HashMap<>();
  private final Map<String, LongTaskTimer.Sample> activeSamplesByCause = new HashMap<>();

  private record ConnectionMeters(Counter lostCounter, Counter restoredCounter) {}

  private record BlockingCauseMeters(LongTaskTimer ongoingBlockTimer, Timer endedBlockTimer) {}

  /**
   * Measures into a registry.
   *
   * @param brokerKind the kind of broker, such as {@code kafka}
   */
  public BrokerMeters(MeterRegistry registry, String brokerKind) {
    this.meters = new MeterSet(registry);
    this.brokerKind = brokerKind;
  }

  @Override
  public synchronized void lost(String connection, String why) {
    metersOfConnection(connection).lostCounter.increment();
  }

  @Override
  public synchronized void restored(String connection) {
    metersOfConnection(connection).restoredCounter.increment();
  }

  @Override
  public synchronized void blocked(String cause, String why) {
    if (!activeSamplesByCause.containsKey(cause)) {
      activeSamplesByCause.put(cause, metersOfCause(cause).ongoingBlockTimer.start());
    }
  }

  @Override
  public synchronized void unblocked(String cause) {
    LongTaskTimer.Sample sample = activeSamplesByCause.remove(cause);
    if (sample != null) {
      long nanos = sample.stop();
      metersOfCause(cause).endedBlockTimer.record(nanos, TimeUnit.NANOSECONDS);
    }
  }

  private ConnectionMeters metersOfConnection(String name) {
    return metersByConnection.computeIfAbsent(
        nameOrOverflowTag(metersByConnection, name), this::registerConnectionMeters);
  }

  private ConnectionMeters registerConnectionMeters(String name) {
    Tags tags = Tags.of("broker", brokerKind, "connection", name);
    return new ConnectionMeters(
        meters.counter("bowline.connection.lost", "Connections to the broker that were lost", tags),
        meters.counter(
            "bowline.connection.restored",
            "Lost connections to the broker that were restored",
            tags));
  }

  private BlockingCauseMeters metersOfCause(String name) {
    return metersByBlockingCause.computeIfAbsent(
        nameOrOverflowTag(metersByBlockingCause, name), this::registerBlockingCauseMeters);
  }

  private BlockingCauseMeters registerBlockingCauseMeters(String name) {
    Tags tags = Tags.of("broker", brokerKind, "cause", name);
    return new BlockingCauseMeters(
        meters.add(
            LongTaskTimer.builder("bowline.broker.blocked.active")
                    .description("How long the broker has been refusing messages")
                    .tags(tags)
                ::register),
        meters.timer(
            "bowline.broker.blocked",
            "How long the broker refused messages, for each such time",
            tags));
  }

  private static String nameOrOverflowTag(Map<String, ?> metersByName, String name) {
    return metersByName.containsKey(name) || metersByName.size() < MAX_DISTINCT_TAG_VALUES
        ? name
        : OVERFLOW_TAG;
  }

  /** Removes the meters from the registry. */
  @Override
  public synchronized void close() {
    activeSamplesByCause.values().forEach(LongTaskTimer.Sample::stop);
    activeSamplesByCause.clear();
    meters.close();
  }
}
