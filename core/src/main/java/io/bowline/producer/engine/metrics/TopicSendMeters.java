// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.metrics;

import io.bowline.producer.Outcome;
import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** The metrics of one producer for one topic. Thread-safe; allocates nothing. */
public final class TopicSendMeters {
  /** Meters that record nothing, for a producer without a registry. */
  static final TopicSendMeters NONE = new TopicSendMeters(new MeterSet(null), Tags.empty(), "");

  private final Timer confirmedSends;
  private final Timer rejectedSends;
  private final Timer unknownSends;
  private final Counter retries;
  private final Counter reorderedMessages;
  private final Counter waitsBehindSameKey;
  private final Counter laneChangesRiskingOrder;

  TopicSendMeters(MeterSet meters, Tags tags, String sender) {
    Tags ofSends = tags.and("sender", sender);
    confirmedSends = sendTimer(meters, ofSends, Outcome.CONFIRMED);
    rejectedSends = sendTimer(meters, ofSends, Outcome.REJECTED);
    unknownSends = sendTimer(meters, ofSends, Outcome.UNKNOWN);
    retries = meters.counter("bowline.producer.retries", "Tries of sends after the first", tags);
    reorderedMessages =
        meters.counter(
            "bowline.producer.reordered", "Messages confirmed after later ones of their key", tags);
    waitsBehindSameKey =
        meters.counter(
            "bowline.producer.key.waits",
            "Messages that waited for the previous one of their key",
            tags);
    laneChangesRiskingOrder =
        meters.counter(
            "bowline.producer.unprotected.moves",
            "Changes to more lanes that did not protect the order of keys",
            tags);
  }

  private static Timer sendTimer(MeterSet meters, Tags tags, Outcome outcome) {
    String what = "Sends, from the call to the outcome";
    return meters.timer("bowline.producer.sends", what, tags.and("outcome", toTagValue(outcome)));
  }

  /** An outcome as a tag's value. */
  static String toTagValue(Outcome outcome) {
    return outcome.name().toLowerCase(Locale.ROOT);
  }

  /** A send ended this long after its call. */
  public void recordSend(Outcome outcome, long durationNanos) {
    Timer timer =
        switch (outcome) {
          case CONFIRMED -> confirmedSends;
          case REJECTED -> rejectedSends;
          case UNKNOWN -> unknownSends;
        };
    timer.record(durationNanos, TimeUnit.NANOSECONDS);
  }

  public void countRetry() {
    retries.increment();
  }

  /** A message was confirmed after later ones of its key. */
  public void countReordering() {
    reorderedMessages.increment();
  }

  /** The producer has changed to more lanes without protecting the order of keys. */
  public void countLaneChangeRiskingOrder() {
    laneChangesRiskingOrder.increment();
  }

  /** A message waited for the outcome of the previous one of its key. */
  public void countWaitForKey() {
    waitsBehindSameKey.increment();
  }
}
