// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Tags;
import org.jspecify.annotations.Nullable;

/** The metrics of messages that a dedupe store knew already. Thread-safe. */
public final class ClaimMeters {
  /** Without a registry. */
  static final ClaimMeters NONE = new ClaimMeters();

  private final @Nullable Counter done;
  private final @Nullable Counter busy;
  private final @Nullable Counter doubtful;

  private ClaimMeters() {
    done = null;
    busy = null;
    doubtful = null;
  }

  public ClaimMeters(MeterSet meters, Tags tags) {
    done = counter(meters, tags.and("seen", "done"));
    busy = counter(meters, tags.and("seen", "busy"));
    doubtful = counter(meters, tags.and("seen", "doubtful"));
  }

  private static Counter counter(MeterSet meters, Tags tags) {
    return meters.add(
        Counter.builder("bowline.consumer.duplicates")
                .description("Messages that the dedupe store knew already")
                .tags(tags)
            ::register);
  }

  private static void count(@Nullable Counter counter) {
    if (counter != null) {
      counter.increment();
    }
  }

  /** Counts a message that was processed before. */
  public void done() {
    count(done);
  }

  /** Counts a message that another member is processing. */
  public void busy() {
    count(busy);
  }

  /** Counts a message that may have been processed twice. */
  public void doubtful() {
    count(doubtful);
  }
}
