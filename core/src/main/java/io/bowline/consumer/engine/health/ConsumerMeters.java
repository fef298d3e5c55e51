// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.engine.gap.GapMeters;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.telemetry.Telemetry;
import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import java.time.Clock;
import java.util.Locale;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of a consumer; names and tags are in {@code docs/observability.md}. Without a
 * registry each call only reads a field. Thread-safe.
 */
public final class ConsumerMeters implements AutoCloseable {
  private final @Nullable MeterSet meters;
  private final Tags tags;
  private final CallMeters calls;
  private final GapMeters gaps;
  private final ClaimMeters claims;
  private final @Nullable Counter acknowledged;
  private final @Nullable Counter lost;
  private final @Nullable Counter deadLettered;
  private final @Nullable Counter parked;
  private final @Nullable Counter shed;
  private final @Nullable Counter redelivered;
  private final @Nullable Counter lanesAssigned;
  private final @Nullable Counter lanesRevoked;
  private final @Nullable Counter lanesLost;
  private @Nullable OldestMessageAge age;

  public ConsumerMeters(Telemetry telemetry, String group, String topic) {
    meters = telemetry.meters().map(MeterSet::new).orElse(null);
    tags = Tags.of("group", group, "topic", topic);
    calls = meters == null ? CallMeters.NONE : new CallMeters(meters, tags);
    gaps = meters == null ? GapMeters.NONE : new GapMeters(meters, tags);
    claims = meters == null ? ClaimMeters.NONE : new ClaimMeters(meters, tags);
    acknowledged =
        counter("bowline.consumer.acknowledged", "Messages processed and acknowledged", tags);
    lost =
        counter(
            "bowline.consumer.acknowledgements.lost",
            "Messages processed that were no longer ours, and so come again",
            tags);
    deadLettered =
        counter(
            "bowline.consumer.deadlettered", "Messages acknowledged after their dead letter", tags);
    parked =
        counter(
            "bowline.consumer.parked.messages",
            "Of these, those that followed an earlier one of their key",
            tags);
    shed =
        counter("bowline.consumer.shed", "Messages acknowledged after their copy was parked", tags);
    redelivered =
        counter("bowline.consumer.redelivered", "Arrivals that are not the first one", tags);
    lanesAssigned = lanes("assigned");
    lanesRevoked = lanes("revoked");
    lanesLost = lanes("lost");
  }

  private @Nullable Counter lanes(String change) {
    return counter(
        "bowline.consumer.lanes", "Lanes that came and went", tags.and("change", change));
  }

  private @Nullable Counter counter(String name, String what, Tags by) {
    return meters == null
        ? null
        : meters.add(Counter.builder(name).description(what).tags(by)::register);
  }

  private static void count(@Nullable Counter counter, int times) {
    if (counter != null && times > 0) {
      counter.increment(times);
    }
  }

  /** Whether there is a registry. */
  public boolean on() {
    return meters != null;
  }

  /** The metrics of handler calls. */
  public CallMeters calls() {
    return calls;
  }

  /** The metrics of gaps. */
  public GapMeters gaps() {
    return gaps;
  }

  /** The metrics of duplicates. */
  public ClaimMeters claims() {
    return claims;
  }

  /** Registers gauges for the messages in memory and the bytes of their bodies. */
  public void held(DoubleSupplier messages, DoubleSupplier bytes) {
    gauge("bowline.consumer.held.messages", "messages", messages);
    gauge("bowline.consumer.held.bytes", "bytes", bytes);
  }

  /** Registers gauges for the limits of memory. */
  public void bound(long messages, long bytes) {
    gauge("bowline.consumer.bound.messages", "messages", () -> messages);
    gauge("bowline.consumer.bound.bytes", "bytes", () -> bytes);
  }

  private void gauge(String name, String unit, DoubleSupplier value) {
    if (meters != null) {
      String what = name.contains("held") ? "In memory, not settled: " : "The most in memory: ";
      meters.addGauge(id(name, unit, what + unit), value);
    }
  }

  private Meter.Id id(String name, String unit, String what) {
    return new Meter.Id(name, tags, unit, what, Meter.Type.GAUGE);
  }

  /** Registers a gauge for the age of the oldest message in memory. */
  public void age(Clock clock) {
    if (meters != null) {
      OldestMessageAge looked = new OldestMessageAge(clock);
      age = looked;
      meters.addLargest(
          id("bowline.consumer.held.age", "seconds", "Age of the oldest message in memory"),
          looked::seconds);
    }
  }

  /** Registers a gauge for the parked keys. */
  public void parkedKeys(DoubleSupplier keys) {
    if (meters != null) {
      meters.addGauge(id("bowline.consumer.parked.keys", "keys", "Keys that are parked"), keys);
    }
  }

  /**
   * Registers a gauge for the backlog. Every member reports that of the whole group, so the values
   * must not be added.
   */
  public void lag(DoubleSupplier messages) {
    if (meters != null) {
      meters.addLargest(
          id("bowline.consumer.lag", "messages", "Messages that the group has not acknowledged"),
          messages);
    }
  }

  /** Registers a gauge for each status, which is 1 for the current one. */
  public void health(Supplier<Health> health) {
    if (meters == null) {
      return;
    }
    for (Status status : Status.values()) {
      Tags by = tags.and("status", status.name().toLowerCase(Locale.ROOT));
      Meter.Id id =
          new Meter.Id(
              "bowline.consumer.health", by, null, "Consumers of a status", Meter.Type.GAUGE);
      meters.addGauge(id, () -> health.get().status() == status ? 1 : 0);
    }
  }

  /** A message was acknowledged, perhaps after its dead letter. */
  public void acknowledged(InFlightMessage inFlight) {
    boolean diverted = inFlight.shedding == InFlightMessage.Shedding.SHED && !inFlight.failedLast;
    count(diverted ? shed : inFlight.failedLast ? deadLettered : acknowledged, 1);
    if (inFlight.followed) {
      count(parked, 1);
    }
  }

  /** Updates the age, at intervals. */
  public void seen(HeldMessages held) {
    if (age != null) {
      age.update(held);
    }
  }

  /** Counts a message that was processed after its lane was lost. */
  public void lost() {
    count(lost, 1);
  }

  /**
   * Counts an arrival.
   *
   * @param attempt how many times it was delivered, as far as that is known
   */
  public void arrived(int attempt) {
    if (attempt > 1) {
      count(redelivered, 1);
    }
  }

  public void lanesAssigned(int lanes) {
    count(lanesAssigned, lanes);
  }

  public void lanesRevoked(int lanes) {
    count(lanesRevoked, lanes);
  }

  public void lanesLost(int lanes) {
    count(lanesLost, lanes);
  }

  /** Removes the meters from the registry. */
  @Override
  public void close() {
    if (meters != null) {
      meters.close();
    }
  }
}
