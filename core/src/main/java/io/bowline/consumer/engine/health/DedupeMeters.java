// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Tags;

/**
 * The metrics of messages that a dedupe store knew already. Thread-safe.
 *
 * @param alreadyProcessed messages that were processed before
 * @param claimedByOthers messages that another member is processing
 * @param possiblyProcessedTwice messages that may have been processed twice
 */
public record DedupeMeters(
    Counter alreadyProcessed, Counter claimedByOthers, Counter possiblyProcessedTwice) {
  public DedupeMeters(MeterSet meters, Tags tags) {
    this(
        duplicateCounter("done", meters, tags),
        duplicateCounter("busy", meters, tags),
        duplicateCounter("doubtful", meters, tags));
  }

  private static Counter duplicateCounter(String state, MeterSet meters, Tags tags) {
    String what = "Messages that the dedupe store knew already";
    return meters.counter("bowline.consumer.duplicates", what, tags.and("seen", state));
  }
}
