// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.metrics;

import io.bowline.telemetry.Telemetry;
import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * The metrics of a producer; names and tags are in {@code docs/reference/metrics.md}. Without a
 * registry each call only reads a field. The first {@value #MAX_TAGGED_TOPICS} topics have their
 * own tag, further ones share {@value #OTHER_TOPICS_TAG}. Thread-safe.
 */
public final class SendMeters implements AutoCloseable {
  /** The most topics of a producer with a tag of their own. */
  static final int MAX_TAGGED_TOPICS = 256;

  /** The tag of all further topics. */
  static final String OTHER_TOPICS_TAG = "(other)";

  private final Map<String, TopicSendMeters> metersByTopic = new ConcurrentHashMap<>();
  private final Tags tags;
  private final String sender;
  private final MeterSet meters;
  private final Timer windowWaitTimer;

  public SendMeters(Telemetry telemetry, String source, boolean belongsToRelay) {
    this.sender = belongsToRelay ? "relay" : "direct";
    this.tags = Tags.of("source", source);
    this.meters = new MeterSet(telemetry.meters().orElse(null));
    this.windowWaitTimer =
        meters.timer(
            "bowline.producer.window.wait",
            "How long sends waited for room or for a blocked broker, if they had to",
            tags);
  }

  /** Whether there is a registry; if not, values need not be computed. */
  public boolean isEnabled() {
    return meters.isEnabled();
  }

  /** Registers gauges for the messages in flight and the bytes of their bodies. */
  public void registerInFlightGauges(DoubleSupplier messages, DoubleSupplier bytes) {
    registerGauge(
        "bowline.producer.inflight.messages", "messages", "Unresolved messages", messages);
    registerGauge("bowline.producer.inflight.bytes", "bytes", "Unresolved bytes", bytes);
  }

  /** Registers gauges for the limits of the window. */
  public void registerWindowGauges(long messages, LongSupplier bytes) {
    registerGauge(
        "bowline.producer.window.messages",
        "messages",
        "The most unresolved messages",
        () -> messages);
    registerGauge(
        "bowline.producer.window.bytes", "bytes", "The most unresolved bytes", bytes::getAsLong);
  }

  /** Registers gauges for the adaptive limit. */
  public void registerAdaptiveLimitGauges(DoubleSupplier messages, DoubleSupplier bytes) {
    String what = "The adaptive limit of what is handed to the broker's client";
    registerGauge("bowline.producer.limit.messages", "messages", what, messages);
    registerGauge("bowline.producer.limit.bytes", "bytes", what, bytes);
  }

  /** Registers a gauge for the lanes in which messages wait for a probe. */
  public void registerPausedLanesGauge(DoubleSupplier lanes) {
    registerGauge(
        "bowline.producer.paused.lanes", "lanes", "Lanes paused after repeated failures", lanes);
  }

  /** Registers a gauge for how far the purge of the sent log is behind. */
  public void registerPurgeLagGauge(DoubleSupplier seconds) {
    String what = "How far the purge of its sent log is behind";
    meters.addMaxGauge(
        MeterSet.gaugeId("bowline.producer.purge.lag", "seconds", what, tags), seconds);
  }

  private void registerGauge(String name, String unit, String description, DoubleSupplier value) {
    meters.addSumGauge(MeterSet.gaugeId(name, unit, description, tags), value);
  }

  /** Records how long a send waited for room or for a blocked broker. */
  public void recordWindowWait(long nanos) {
    windowWaitTimer.record(nanos, TimeUnit.NANOSECONDS);
  }

  /** The metrics of a topic. */
  public TopicSendMeters metersOfTopic(String topic) {
    if (!isEnabled()) {
      return TopicSendMeters.NONE;
    }
    TopicSendMeters known = metersByTopic.get(topic);
    return known == null ? registerTopic(topic) : known;
  }

  private synchronized TopicSendMeters registerTopic(String topic) {
    String name =
        metersByTopic.containsKey(topic) || metersByTopic.size() < MAX_TAGGED_TOPICS
            ? topic
            : OTHER_TOPICS_TAG;
    return metersByTopic.computeIfAbsent(
        name, first -> new TopicSendMeters(meters, tags.and("topic", first), sender));
  }

  /** Removes the meters from the registry. */
  @Override
  public void close() {
    meters.close();
  }
}
