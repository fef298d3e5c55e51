// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import io.bowline.engine.Internal;
import io.bowline.outbox.engine.RelayEngine;
import io.bowline.outbox.engine.RelaySettings;
import io.bowline.outbox.engine.store.CheckedAtRelayStart;
import io.bowline.outbox.engine.store.RelayInternals;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.retry.Retry;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Settings of an {@link OutboxRelay}, all with safe defaults. Not thread-safe. */
@SuppressWarnings("exports")
public final class OutboxRelayBuilder extends RelayInternals.Owner {
  /** The default {@link #lease}: 10 s. */
  public static final Duration DEFAULT_LEASE = Duration.ofSeconds(10);

  /** The shortest lease: 1 s. A shorter one is lost by any pause. */
  public static final Duration SHORTEST_LEASE = Duration.ofSeconds(1);

  /** The longest lease: 30 s. */
  public static final Duration LONGEST_LEASE = Duration.ofSeconds(30);

  /** The default {@link #threads}: 4. */
  public static final int DEFAULT_THREADS = 4;

  /** The default wait after a first failure: 50 ms; it doubles. */
  public static final Duration DEFAULT_FIRST_BACKOFF = Duration.ofMillis(50);

  /** The default longest wait after failures: 5 s. */
  public static final Duration DEFAULT_LONGEST_BACKOFF = Duration.ofSeconds(5);

  /** The default {@link #warnAfter}: 1 min. */
  public static final Duration DEFAULT_WARN_AFTER = Duration.ofMinutes(1);

  private static final int MAX_THREADS = 64;

  private final OutboxStore store;
  private @Nullable String label;
  private Duration leaseDuration = DEFAULT_LEASE;
  private int laneThreadCount = DEFAULT_THREADS;
  private Duration degradedAfterAge = DEFAULT_WARN_AFTER;
  private Retry retry = Retry.forever().backoff(DEFAULT_FIRST_BACKOFF, DEFAULT_LONGEST_BACKOFF);
  private Duration minPollPause = Duration.ofMillis(2);
  private boolean publishesWatermarks = true;
  private @Nullable MeterRegistry registry;
  private final ProducerInternals producer;

  OutboxRelayBuilder(OutboxStore store, ProducerBuilder producer) {
    this.store = Objects.requireNonNull(store);
    this.producer = ProducerInternals.of(producer);
    this.registry = this.producer.broker().telemetry().meters().orElse(null);
  }

  /**
   * How long its share of the outbox stays reserved for this relay without a renewal, by the clock
   * of the database. The default is 10 s. Other relays take over the share of a crashed relay after
   * 1.1 times the lease. If a process is paused for longer, its share is taken over too, and some
   * messages are sent twice, under the same ids. A relay whose broker answers nothing for a lease,
   * and at least 5 s, leaves its share to the others.
   *
   * @throws IllegalArgumentException unless it is from 1 s to 30 s
   */
  public OutboxRelayBuilder lease(Duration length) {
    if (length.compareTo(SHORTEST_LEASE) < 0 || length.compareTo(LONGEST_LEASE) > 0) {
      throw new IllegalArgumentException(
          "A lease of " + length + ": it is from " + SHORTEST_LEASE + " to " + LONGEST_LEASE);
    }
    this.leaseDuration = length;
    return this;
  }

  /**
   * How many parts of the outbox are processed at the same time. These threads need a connection to
   * the database only to park a key or release a part, and one of them to delete. One further
   * thread reads for all parts. The default is 4.
   *
   * @throws IllegalArgumentException unless it is from 1 to 64
   */
  public OutboxRelayBuilder threads(int count) {
    if (count < 1 || count > MAX_THREADS) {
      throw new IllegalArgumentException(
          "A relay has from 1 to " + MAX_THREADS + " threads, but it was " + count);
    }
    this.laneThreadCount = count;
    return this;
  }

  /**
   * How long the relay waits after a failed send before it tries that key, lane or topic again. The
   * wait begins at {@code first} and doubles up to {@code longest}. {@link OutboxRelay#retryNow}
   * ends the wait. The default is 50 ms to 5 s.
   *
   * @throws IllegalArgumentException unless {@code 0 < first <= longest}
   */
  public OutboxRelayBuilder backoff(Duration first, Duration longest) {
    this.retry = Retry.forever().backoff(first, longest);
    return this;
  }

  /**
   * {@link OutboxRelay#health} becomes DEGRADED when a message has waited this long in the outbox,
   * or a scheduled message is this late. The default is 1 min.
   */
  public OutboxRelayBuilder warnAfter(Duration age) {
    this.degradedAfterAge = Objects.requireNonNull(age);
    return this;
  }

  /**
   * Whether the relay publishes its confirmed numbers beside each topic, so that groups with an
   * inbox notice the loss of a lane's last messages. It needs a SQL outbox that keeps sent copies.
   * The default is on.
   */
  public OutboxRelayBuilder publishWatermarks(boolean publishes) {
    this.publishesWatermarks = publishes;
    return this;
  }

  /**
   * The registry for metrics, which are listed in {@code docs/reference/metrics.md}. The default is
   * that of the connection, if it has one.
   */
  public OutboxRelayBuilder metrics(MeterRegistry meters) {
    this.registry = Objects.requireNonNull(meters);
    return this;
  }

  /**
   * Opens the producer and starts sending. If the store does not answer, it is retried.
   *
   * @throws RuntimeException if the producer cannot be opened
   */
  public OutboxRelay start() {
    if (producer.intercepts()) {
      throw new IllegalStateException(
          "The relay of outbox %s is not started: its producer has an interceptor, but a relay sends messages as they were stored. Call intercept on the outbox instead"
              .formatted(store.name()));
    }
    if (producer.ordersLanes()) {
      throw new IllegalStateException(
          "The relay of outbox %s is not started: its producer has orderPerLane, but an outbox keeps only the order of each key. Remove it, and give messages that depend on each other the same key"
              .formatted(store.name()));
    }
    if (store instanceof CheckedAtRelayStart checked) {
      checked.checkAtRelayStart();
    }
    warnOfIgnoredProducerSettings();
    return new OutboxRelay(
        RelayEngine.start(
            new RelaySettings(
                store,
                label == null ? store.name() : label,
                producer,
                leaseDuration,
                laneThreadCount,
                degradedAfterAge,
                retry,
                minPollPause,
                publishesWatermarks,
                registry)));
  }

  private void warnOfIgnoredProducerSettings() {
    Set<String> ignored = producer.settingsIgnoredByRelay(store.numbered());
    if (!ignored.isEmpty()) {
      LoggerFactory.getLogger("io.bowline.warnings.relay-settings")
          .warn(
              "The relay of outbox {} ignores these settings of its producer: {}. It sends each"
                  + " message under its stored id and number, in strict order, until it is"
                  + " confirmed. Remove them, and set an id on the message and a back-off on the"
                  + " relay",
              store.name(),
              ignored);
    }
  }

  /**
   * Not for users.
   *
   * @hidden
   */
  @Internal
  @Override
  protected RelayInternals internals() {
    return new Hidden();
  }

  private final class Hidden implements RelayInternals {
    @Override
    public void setLabel(String outboxLabel) {
      label = outboxLabel;
    }

    @Override
    public void setMinPollPause(Duration pause) {
      minPollPause = Objects.requireNonNull(pause);
    }
  }
}
