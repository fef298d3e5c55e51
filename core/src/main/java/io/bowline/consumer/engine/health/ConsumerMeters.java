// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.engine.gap.GapMeters;
import io.bowline.consumer.engine.held.Ending;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.telemetry.Telemetry;
import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import java.time.Clock;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of a consumer; names and tags are in {@code docs/reference/metrics.md}. Thread-safe.
 */
public final class ConsumerMeters implements AutoCloseable {
  private final MeterSet meters;
  private final Tags tags;
  private final CallMeters calls;
  private final GapMeters gaps;
  private final ClaimMeters claims;
  private final Counter acknowledged;
  private final Counter lost;
  private final Counter deadLettered;
  private final Counter parked;
  private final Counter shed;
  private final Counter redelivered;
  private final Counter misplaced;
  private final Counter lanesAssigned;
  private final Counter lanesRevoked;
  private final Counter lanesLost;
  private final Counter filtered;
  private final Map<Ending, Counter> otherEndings = new EnumMap<>(Ending.class);
  private @Nullable OldestMessageAge age;

  public ConsumerMeters(Telemetry telemetry, String group, String topic) {
    meters = new MeterSet(telemetry.meters().orElse(null));
    tags = Tags.of("group", group, "topic", topic);
    calls = new CallMeters(meters, tags);
    gaps = new GapMeters(meters, tags);
    claims = new ClaimMeters(meters, tags);
    acknowledged =
        meters.counter(
            "bowline.consumer.acknowledged", "Messages processed and acknowledged", tags);
    lost =
        meters.counter(
            "bowline.consumer.acknowledgements.lost",
            "Messages processed that were no longer ours, and so come again",
            tags);
    deadLettered =
        meters.counter(
            "bowline.consumer.deadlettered", "Messages acknowledged after their dead letter", tags);
    parked =
        meters.counter(
            "bowline.consumer.parked.messages",
            "Of these, those that followed an earlier one of their key",
            tags);
    shed =
        meters.counter(
            "bowline.consumer.shed", "Messages acknowledged after their copy was parked", tags);
    filtered =
        meters.counter(
            "bowline.consumer.filtered", "Messages acknowledged since their tag is unwanted", tags);
    redelivered =
        meters.counter("bowline.consumer.redelivered", "Arrivals that are not the first one", tags);
    misplaced =
        meters.counter(
            "bowline.consumer.misplaced",
            "Messages in the old lane of their key after a growth",
            tags);
    lanesAssigned = lanes("assigned");
    lanesRevoked = lanes("revoked");
    lanesLost = lanes("lost");
  }

  private Counter lanes(String change) {
    return meters.counter(
        "bowline.consumer.lanes", "Lanes that came and went", tags.and("change", change));
  }

  /** Whether metrics are recorded, which needs a meter registry. */
  public boolean on() {
    return meters.on();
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
  public void bound(long messages, LongSupplier bytes) {
    gauge("bowline.consumer.bound.messages", "messages", () -> messages);
    gauge("bowline.consumer.bound.bytes", "bytes", bytes::getAsLong);
  }

  private void gauge(String name, String unit, DoubleSupplier value) {
    String what = name.contains("held") ? "In memory, not settled: " : "The most in memory: ";
    meters.addGauge(id(name, unit, what + unit), value);
  }

  private Meter.Id id(String name, String unit, String what) {
    return MeterSet.gauge(name, unit, what, tags);
  }

  /** Registers a gauge for the age of the oldest message in memory. */
  public void age(Clock clock) {
    if (on()) {
      age = new OldestMessageAge(clock);
      String what = "Age of the oldest message in memory";
      meters.addLargest(id("bowline.consumer.held.age", "seconds", what), age::seconds);
    }
  }

  /** Registers a gauge for the lanes that wait at a fence. */
  public void waitingLanes(DoubleSupplier lanes) {
    String what = "New lanes that wait for the lanes that had their keys";
    meters.addGauge(id("bowline.consumer.lanes.waiting", "lanes", what), lanes);
  }

  /** Registers a gauge that is 1 while the consumer waits because its broker changes. */
  public void onHold(BooleanSupplier waits) {
    String what = "Whether the consumer waits because of a change of its broker";
    meters.addLargest(
        MeterSet.gauge("bowline.consumer.on.hold", null, what, tags),
        () -> waits.getAsBoolean() ? 1 : 0);
  }

  /** Registers a gauge for the parked keys. */
  public void parkedKeys(DoubleSupplier keys) {
    meters.addGauge(id("bowline.consumer.parked.keys", "keys", "Keys that are parked"), keys);
  }

  /**
   * Registers a gauge for the backlog. Every member reports that of the whole group, so the values
   * must not be added.
   */
  public void lag(DoubleSupplier messages) {
    meters.addLargest(
        id("bowline.consumer.lag", "messages", "Messages that the group has not acknowledged"),
        messages);
  }

  /** Registers a gauge that every member reports for the whole group, so values are not added. */
  public void ofGroup(String name, String unit, String what, DoubleSupplier value) {
    meters.addLargest(id(name, unit, what), value);
  }

  /** Registers a counter for an ending that only one feature has, before the consumer starts. */
  public void count(Ending ending, String name, String what) {
    otherEndings.put(ending, meters.counter(name, what, tags));
  }

  /** Registers a gauge for each status, which is 1 for the current one. */
  public void health(Supplier<Health> health) {
    for (Status status : Status.values()) {
      Tags by = tags.and("status", status.name().toLowerCase(Locale.ROOT));
      Meter.Id id = MeterSet.gauge("bowline.consumer.health", null, "Consumers of a status", by);
      meters.addGauge(id, () -> health.get().status() == status ? 1 : 0);
    }
  }

  /** A message was settled with its source, perhaps after its dead letter. */
  public void acknowledged(InFlightMessage inFlight) {
    switch (Objects.requireNonNull(inFlight.ending())) {
      case HANDLED -> acknowledged.increment();
      case DEAD_LETTERED -> deadLettered.increment();
      case KEY_PARKED -> {
        deadLettered.increment();
        parked.increment();
      }
      case SHED -> shed.increment();
      case FILTERED -> filtered.increment();
      default ->
          Optional.ofNullable(otherEndings.get(inFlight.ending())).ifPresent(Counter::increment);
    }
  }

  /** Updates the age of the oldest message in memory; called at intervals. */
  public void seen(HeldMessages held) {
    if (age != null) {
      age.update(held);
    }
  }

  /** Counts a message that was processed after its lane was lost. */
  public void lost() {
    lost.increment();
  }

  /**
   * Counts an arrival if it is a redelivery.
   *
   * @param attempt how many times it was delivered, as far as that is known
   */
  public void arrived(int attempt) {
    if (attempt > 1) {
      redelivered.increment();
    }
  }

  public void misplaced() {
    misplaced.increment();
  }

  public void lanesAssigned(int lanes) {
    lanesAssigned.increment(lanes);
  }

  public void lanesRevoked(int lanes) {
    lanesRevoked.increment(lanes);
  }

  public void lanesLost(int lanes) {
    lanesLost.increment(lanes);
  }

  /** Removes the meters from the registry. */
  @Override
  public void close() {
    meters.close();
  }
}
