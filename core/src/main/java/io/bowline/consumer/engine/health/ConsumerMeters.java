// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.consumer.engine.gap.GapMeters;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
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
  private final HandlerCallMeters callMeters;
  private final GapMeters gapMeters;
  private final DedupeMeters dedupeMeters;
  private final Counter acknowledgedMessages;
  private final Counter lostAcknowledgements;
  private final Counter deadLettered;
  private final Counter parkedKeyMessages;
  private final Counter shedMessages;
  private final Counter redeliveredMessages;
  private final Counter messagesInOutdatedLane;
  private final Counter lanesAssigned;
  private final Counter lanesRevoked;
  private final Counter lanesLost;
  private final Counter filteredMessages;
  private final Map<ProcessingOutcome, Counter> countersByOutcome =
      new EnumMap<>(ProcessingOutcome.class);
  private @Nullable OldestMessageAge oldestMessageAge;

  public ConsumerMeters(Telemetry telemetry, String group, String topic) {
    meters = new MeterSet(telemetry.meters().orElse(null));
    tags = Tags.of("group", group, "topic", topic);
    callMeters = new HandlerCallMeters(meters, tags);
    gapMeters = new GapMeters(meters, tags);
    dedupeMeters = new DedupeMeters(meters, tags);
    acknowledgedMessages =
        meters.counter(
            "bowline.consumer.acknowledged", "Messages processed and acknowledged", tags);
    lostAcknowledgements =
        meters.counter(
            "bowline.consumer.acknowledgements.lost",
            "Messages processed that were no longer ours, and so come again",
            tags);
    deadLettered =
        meters.counter(
            "bowline.consumer.deadlettered", "Messages acknowledged after their dead letter", tags);
    parkedKeyMessages =
        meters.counter(
            "bowline.consumer.parked.messages",
            "Of these, those that followed an earlier one of their key",
            tags);
    shedMessages =
        meters.counter(
            "bowline.consumer.shed", "Messages acknowledged after their copy was parked", tags);
    filteredMessages =
        meters.counter(
            "bowline.consumer.filtered", "Messages acknowledged since their tag is unwanted", tags);
    redeliveredMessages =
        meters.counter("bowline.consumer.redelivered", "Arrivals that are not the first one", tags);
    messagesInOutdatedLane =
        meters.counter(
            "bowline.consumer.misplaced",
            "Messages in the old lane of their key after a growth",
            tags);
    lanesAssigned = laneChangeCounter("assigned");
    lanesRevoked = laneChangeCounter("revoked");
    lanesLost = laneChangeCounter("lost");
  }

  private Counter laneChangeCounter(String change) {
    return meters.counter(
        "bowline.consumer.lanes", "Lanes that came and went", tags.and("change", change));
  }

  /** Whether metrics are recorded, which needs a meter registry. */
  public boolean isEnabled() {
    return meters.isEnabled();
  }

  /** The metrics of handler calls. */
  public HandlerCallMeters callMeters() {
    return callMeters;
  }

  /** The metrics of gaps. */
  public GapMeters gapMeters() {
    return gapMeters;
  }

  /** The metrics of duplicates. */
  public DedupeMeters dedupeMeters() {
    return dedupeMeters;
  }

  /** Registers gauges for the messages in memory and the bytes of their bodies. */
  public void registerMemoryUsageGauges(DoubleSupplier messages, DoubleSupplier bytes) {
    registerMemoryGauge("bowline.consumer.held.messages", "messages", messages);
    registerMemoryGauge("bowline.consumer.held.bytes", "bytes", bytes);
  }

  /** Registers gauges for the limits of memory. */
  public void registerMemoryLimitGauges(long messages, LongSupplier bytes) {
    registerMemoryGauge("bowline.consumer.bound.messages", "messages", () -> messages);
    registerMemoryGauge("bowline.consumer.bound.bytes", "bytes", bytes::getAsLong);
  }

  /** Registers gauges for the current concurrency and rate limit. */
  public void registerCallLimitGauges(CallLimits limits) {
    meters.addSumGauge(
        MeterSet.gaugeId(
            "bowline.consumer.concurrency", null, "The most running calls of the handler", tags),
        limits::concurrency);
    meters.addSumGauge(
        MeterSet.gaugeId(
            "bowline.consumer.rate.limit", null, "The most calls of the handler in a second", tags),
        () -> limits.rateLimit().orElse(Double.NaN));
  }

  private void registerMemoryGauge(String name, String unit, DoubleSupplier value) {
    String what = name.contains("held") ? "In memory, not settled: " : "The most in memory: ";
    meters.addSumGauge(gaugeId(name, unit, what + unit), value);
  }

  private Meter.Id gaugeId(String name, String unit, String description) {
    return MeterSet.gaugeId(name, unit, description, tags);
  }

  /** Registers a gauge for the age of the oldest message in memory. */
  public void registerOldestMessageAgeGauge(Clock clock) {
    if (isEnabled()) {
      oldestMessageAge = new OldestMessageAge(clock);
      String what = "Age of the oldest message in memory";
      meters.addMaxGauge(
          gaugeId("bowline.consumer.held.age", "seconds", what), oldestMessageAge::ageSeconds);
    }
  }

  /**
   * Registers a gauge for the newly added lanes that wait until the older messages of their keys
   * are finished in the old lanes.
   */
  public void registerFencedLanesGauge(DoubleSupplier lanes) {
    String what = "New lanes that wait for the lanes that had their keys";
    meters.addSumGauge(gaugeId("bowline.consumer.lanes.waiting", "lanes", what), lanes);
  }

  /** Registers a gauge that is 1 while the consumer waits because its broker changes. */
  public void registerOnHoldGauge(BooleanSupplier isOnHold) {
    String what = "Whether the consumer waits because of a change of its broker";
    meters.addMaxGauge(
        MeterSet.gaugeId("bowline.consumer.on.hold", null, what, tags),
        () -> isOnHold.getAsBoolean() ? 1 : 0);
  }

  /** Registers a gauge that is 1 while an open circuit holds messages back. */
  public void registerCircuitOpenGauge(BooleanSupplier isOpen) {
    String what = "Whether an open circuit breaker holds messages back";
    meters.addMaxGauge(
        MeterSet.gaugeId("bowline.consumer.circuit.open", null, what, tags),
        () -> isOpen.getAsBoolean() ? 1 : 0);
  }

  /** Registers a gauge for the failed messages that wait for the end of an outage. */
  public void registerOutageGauge(DoubleSupplier waitingMessages) {
    String what = "Failed messages that wait for the end of an outage";
    meters.addSumGauge(
        MeterSet.gaugeId("bowline.consumer.outage", "messages", what, tags), waitingMessages);
  }

  /** Registers a gauge that is 1 while any of the conditions given to this method holds. */
  public void registerStoreUnreachableGauge(BooleanSupplier isUnreachable) {
    String what = "Whether the consumer cannot use one of its stores";
    meters.addMaxGauge(
        MeterSet.gaugeId("bowline.consumer.store.unreachable", null, what, tags),
        () -> isUnreachable.getAsBoolean() ? 1 : 0);
  }

  /** Registers a gauge for the parked keys. */
  public void registerParkedKeysGauge(DoubleSupplier keys) {
    meters.addSumGauge(
        gaugeId("bowline.consumer.parked.keys", "keys", "Keys that are parked"), keys);
  }

  /**
   * Registers a gauge for the backlog. Every member reports that of the whole group, so the values
   * must not be added.
   */
  public void registerLagGauge(DoubleSupplier messages) {
    meters.addMaxGauge(
        gaugeId("bowline.consumer.lag", "messages", "Messages that the group has not acknowledged"),
        messages);
  }

  /** Registers a gauge that every member reports for the whole group, so values are not added. */
  public void registerGroupWideGauge(
      String name, String unit, String description, DoubleSupplier value) {
    meters.addMaxGauge(gaugeId(name, unit, description), value);
  }

  /**
   * Registers a counter for messages that end in a way that only one feature has, such as being
   * moved to the retry store. Called before the consumer starts.
   */
  public void registerOutcomeCounter(ProcessingOutcome ending, String name, String description) {
    countersByOutcome.put(ending, meters.counter(name, description, tags));
  }

  /** Registers a gauge for each status, which is 1 for the current one. */
  public void registerHealthGauges(Supplier<Health> health) {
    for (Status status : Status.values()) {
      Tags by = tags.and("status", status.name().toLowerCase(Locale.ROOT));
      Meter.Id id = MeterSet.gaugeId("bowline.consumer.health", null, "Consumers of a status", by);
      meters.addSumGauge(id, () -> health.get().status() == status ? 1 : 0);
    }
  }

  /**
   * Counts a message by how it has ended, once it is acknowledged or removed from the retry store.
   */
  public void countSettledMessage(InFlightMessage inFlight) {
    switch (Objects.requireNonNull(inFlight.processingOutcome())) {
      case HANDLED -> acknowledgedMessages.increment();
      case DEAD_LETTERED -> deadLettered.increment();
      case KEY_PARKED -> {
        deadLettered.increment();
        parkedKeyMessages.increment();
      }
      case SHED -> shedMessages.increment();
      case FILTERED -> filteredMessages.increment();
      default ->
          Optional.ofNullable(countersByOutcome.get(inFlight.processingOutcome()))
              .ifPresent(Counter::increment);
    }
  }

  /** Updates the age of the oldest message in memory; called at intervals. */
  public void updateOldestMessageAge(ConsumerMessageBuffer held) {
    if (oldestMessageAge != null) {
      oldestMessageAge.findOldestMessage(held);
    }
  }

  /** Counts a message that was processed after its lane was lost. */
  public void countLostAcknowledgement() {
    lostAcknowledgements.increment();
  }

  /**
   * Counts an arrival if it is a redelivery.
   *
   * @param attempt how many times it was delivered, as far as that is known
   */
  public void countIfRedelivered(int attempt) {
    if (attempt > 1) {
      redeliveredMessages.increment();
    }
  }

  public void countMisplacedMessage() {
    messagesInOutdatedLane.increment();
  }

  public void countAssignedLanes(int lanes) {
    lanesAssigned.increment(lanes);
  }

  public void countRevokedLanes(int lanes) {
    lanesRevoked.increment(lanes);
  }

  public void countLostLanes(int lanes) {
    lanesLost.increment(lanes);
  }

  /** Removes the meters from the registry. */
  @Override
  public void close() {
    meters.close();
  }
}
