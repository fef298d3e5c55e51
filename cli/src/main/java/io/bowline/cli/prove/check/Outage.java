// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import java.time.Duration;

/**
 * A period in which sends failed or messages were late, from the first such send until the last
 * such message was handled.
 *
 * @param from milliseconds since the start, like {@code to}
 * @param recovered false if it lasted until the end of the run
 */
public record Outage(long from, long to, long late, long failed, boolean recovered) {
  /** A message is late if it takes longer than this from its send to the end of its handler. */
  public static final Duration LATE_THRESHOLD = Duration.ofSeconds(5);

  Outage mergeWith(Outage other) {
    return new Outage(
        Math.min(from, other.from),
        Math.max(to, other.to),
        late + other.late,
        failed + other.failed,
        recovered && other.recovered);
  }
}
