// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Tags;

/**
 * The metrics of messages that a dedupe store knew already. Thread-safe.
 *
 * @param done messages that were processed before
 * @param busy messages that another member is processing
 * @param doubtful messages that may have been processed twice
 */
public record ClaimMeters(Counter done, Counter busy, Counter doubtful) {
  public ClaimMeters(MeterSet meters, Tags tags) {
    this(seen("done", meters, tags), seen("busy", meters, tags), seen("doubtful", meters, tags));
  }

  private static Counter seen(String state, MeterSet meters, Tags tags) {
    String what = "Messages that the dedupe store knew already";
    return meters.counter("bowline.consumer.duplicates", what, tags.and("seen", state));
  }
}
