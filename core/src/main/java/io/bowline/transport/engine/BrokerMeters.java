// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.telemetry.engine.MeterSet;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.BrokerState;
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
 * broker accepts no messages. The first {@value #MAX_NAMES} connections and causes have tags of
 * their own, further ones share {@value #OTHER}. Thread-safe; called in order by a {@link
 * BrokerState}.
 */
public final class BrokerMeters implements BrokerEvents, AutoCloseable {
  /** The most connections, and the most causes, with a tag of their own. */
  public static final int MAX_NAMES = 32;

  /** The tag that connections and causes beyond the limit share. */
  public static final String OTHER = "(other)";

  private final MeterSet meters;
  private final String broker;
  private final Map<String, Connection> connections = new HashMap<>();
  private final Map<String, Cause> causes = new HashMap<>();
  private final Map<String, LongTaskTimer.Sample> blocked = new HashMap<>();

  private record Connection(Counter lost, Counter restored) {}

  private record Cause(LongTaskTimer active, Timer over) {}

  /**
   * Measures into a registry.
   *
   * @param broker the kind of broker, such as {@code kafka}
   */
  public BrokerMeters(MeterRegistry registry, String broker) {
    this.meters = new MeterSet(registry);
    this.broker = broker;
  }

  @Override
  public synchronized void lost(String connection, String why) {
    connection(connection).lost.increment();
  }

  @Override
  public synchronized void restored(String connection) {
    connection(connection).restored.increment();
  }

  @Override
  public synchronized void blocked(String cause, String why) {
    if (!blocked.containsKey(cause)) {
      blocked.put(cause, cause(cause).active.start());
    }
  }

  @Override
  public synchronized void unblocked(String cause) {
    LongTaskTimer.Sample sample = blocked.remove(cause);
    if (sample != null) {
      long nanos = sample.stop();
      cause(cause).over.record(nanos, TimeUnit.NANOSECONDS);
    }
  }

  private Connection connection(String name) {
    return connections.computeIfAbsent(bounded(connections, name), this::newConnection);
  }

  private Connection newConnection(String name) {
    Tags tags = Tags.of("broker", broker, "connection", name);
    return new Connection(
        meters.counter("bowline.connection.lost", "Connections to the broker that were lost", tags),
        meters.counter(
            "bowline.connection.restored",
            "Lost connections to the broker that were restored",
            tags));
  }

  private Cause cause(String name) {
    return causes.computeIfAbsent(bounded(causes, name), this::newCause);
  }

  private Cause newCause(String name) {
    Tags tags = Tags.of("broker", broker, "cause", name);
    return new Cause(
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

  private static String bounded(Map<String, ?> known, String name) {
    return known.containsKey(name) || known.size() < MAX_NAMES ? name : OTHER;
  }

  /** Removes the meters from the registry. */
  @Override
  public synchronized void close() {
    blocked.values().forEach(LongTaskTimer.Sample::stop);
    blocked.clear();
    meters.close();
  }
}
