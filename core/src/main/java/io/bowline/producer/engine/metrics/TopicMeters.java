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
public final class TopicMeters {
  /** Meters that record nothing, for a producer without a registry. */
  static final TopicMeters NONE = new TopicMeters(new MeterSet(null), Tags.empty());

  private final Timer confirmed;
  private final Timer rejected;
  private final Timer unknown;
  private final Counter retries;
  private final Counter reordered;
  private final Counter keyWaits;
  private final Counter unprotected;

  TopicMeters(MeterSet meters, Tags tags) {
    confirmed = sends(meters, tags, Outcome.CONFIRMED);
    rejected = sends(meters, tags, Outcome.REJECTED);
    unknown = sends(meters, tags, Outcome.UNKNOWN);
    retries = meters.counter("bowline.producer.retries", "Tries of sends after the first", tags);
    reordered =
        meters.counter(
            "bowline.producer.reordered", "Messages confirmed after later ones of their key", tags);
    keyWaits =
        meters.counter(
            "bowline.producer.key.waits",
            "Messages that waited for the previous one of their key",
            tags);
    unprotected =
        meters.counter(
            "bowline.producer.unprotected.moves",
            "Changes to more lanes that did not protect the order of keys",
            tags);
  }

  private static Timer sends(MeterSet meters, Tags tags, Outcome outcome) {
    String what = "Sends, from the call to the outcome";
    return meters.timer("bowline.producer.sends", what, tags.and("outcome", tag(outcome)));
  }

  /** An outcome as a tag's value. */
  static String tag(Outcome outcome) {
    return outcome.name().toLowerCase(Locale.ROOT);
  }

  /** A send ended this long after its call. */
  public void ended(Outcome outcome, long nanos) {
    Timer timer =
        switch (outcome) {
          case CONFIRMED -> confirmed;
          case REJECTED -> rejected;
          case UNKNOWN -> unknown;
        };
    timer.record(nanos, TimeUnit.NANOSECONDS);
  }

  public void retried() {
    retries.increment();
  }

  /** A message was confirmed after later ones of its key. */
  public void reordered() {
    reordered.increment();
  }

  /** The producer has changed to more lanes without protecting the order of keys. */
  public void movedUnprotected() {
    unprotected.increment();
  }

  /** A message waited for the outcome of the previous one of its key. */
  public void waitedForKey() {
    keyWaits.increment();
  }
}
