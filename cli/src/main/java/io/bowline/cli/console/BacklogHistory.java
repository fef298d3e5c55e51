// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.transport.Backlog;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The last counts of a group's backlog. Immutable.
 *
 * @param samples at most {@value #MAX_SAMPLES}, the oldest first
 * @param lastKnownBacklog the last count that succeeded
 * @param lastRefusalReason why the last count was refused; empty if it was not
 */
record BacklogHistory(
    List<Sample> samples, @Nullable Backlog lastKnownBacklog, String lastRefusalReason) {
  /** The most samples that are kept: an hour's worth, at the default pause of 5 s. */
  static final int MAX_SAMPLES = 720;

  static final BacklogHistory EMPTY = new BacklogHistory(List.of(), null, "");

  /** One count of a backlog. The number of messages is negative if the count failed. */
  record Sample(Instant countedAt, long messages) {
    boolean isFailure() {
      return messages < 0;
    }
  }

  BacklogHistory withCount(Instant at, Backlog currentBacklog) {
    return new BacklogHistory(
        samplesWith(new Sample(at, currentBacklog.messages())), currentBacklog, "");
  }

  BacklogHistory withFailure(Instant at, String reason) {
    return new BacklogHistory(samplesWith(new Sample(at, -1)), lastKnownBacklog, reason);
  }

  private List<Sample> samplesWith(Sample next) {
    return Stream.concat(samples.stream(), Stream.of(next))
        .skip(Math.max(0, samples.size() + 1 - MAX_SAMPLES))
        .toList();
  }

  /** Whether the last count succeeded. */
  boolean hasLastCountSucceeded() {
    return !samples.isEmpty() && !samples.getLast().isFailure();
  }

  /**
   * The growth of the backlog in messages per second, over the last twelve counts or over those
   * since the last failed count.
   */
  double growthPerSecond() {
    int last = samples.size() - 1;
    int first = last;
    while (first > Math.max(0, last - 12) && !samples.get(first - 1).isFailure()) {
      first--;
    }
    if (!hasLastCountSucceeded() || first == last) {
      return 0;
    }
    long millis =
        Duration.between(samples.get(first).countedAt, samples.get(last).countedAt).toMillis();
    return (samples.get(last).messages - samples.get(first).messages)
        * 1_000.0
        / Math.max(1, millis);
  }
}
