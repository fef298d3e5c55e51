// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import io.bowline.backlog.engine.BacklogAdvisor;
import io.bowline.backlog.engine.BacklogLevel;
import io.bowline.backlog.engine.BacklogRates;
import io.bowline.backlog.engine.ScalingConstraints;
import io.bowline.backlog.engine.Team;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The samples from which advice on a backlog is computed: those since the last burst, or the last
 * change of the consumer. Not thread-safe.
 */
final class BacklogRateWindow {
  /** The handlers are sampled once a second, so rates over a shorter time mean nothing. */
  private static final long MIN_MEASURED_NANOS = Duration.ofSeconds(2).toNanos();

  private final BacklogRates rates = new BacklogRates();
  private @Nullable Conditions conditions;
  private long measuredSinceNanos;
  private BacklogRates.@Nullable Sample lastSample;
  private boolean wasBehind;

  /** What must stay the same for measurements to be averaged. */
  private record Conditions(
      int ownedLaneCount, int concurrency, double rateLimit, String heldBack) {}

  /** Adds a sample, and returns whether it has made the earlier ones obsolete. */
  boolean addSample(
      BacklogRates.Sample sample,
      int ownedLanes,
      Team team,
      ScalingConstraints scaling,
      BacklogLevel.Change change,
      boolean isBehind) {
    Conditions current =
        new Conditions(ownedLanes, team.concurrency(), team.perSecond(), team.heldBack());
    boolean restarted = true;
    if (!current.equals(conditions) && change != BacklogLevel.Change.FELL) {
      conditions = current;
      restartRates(sample.nanos());
    } else if (lastSample != null
        && isBehind
        && (!wasBehind || isBurst(lastSample, sample, change))) {
      // The last interval began before the burst, and counts only if that was no quiet time.
      boolean wasBusy =
          rates.rates().atWork()
              >= BacklogAdvisor.SATURATION_THRESHOLD * team.concurrency() * scaling.busyDatabases();
      restartRates(wasBusy ? lastSample.nanos() : sample.nanos());
      if (wasBusy) {
        rates.add(lastSample);
      }
    } else {
      restarted = false;
    }
    wasBehind = isBehind;
    rates.add(sample);
    lastSample = sample;
    return restarted;
  }

  /** The measured rates; empty ones while the window is too short. */
  BacklogRates ratesAt(long nowNanos) {
    return nowNanos - measuredSinceNanos < MIN_MEASURED_NANOS ? new BacklogRates() : rates;
  }

  private void restartRates(long sinceNanos) {
    rates.restart();
    measuredSinceNanos = sinceNanos;
  }

  /**
   * Whether the backlog has turned high or doubled, and grown more than twice as fast as before.
   */
  private boolean isBurst(
      BacklogRates.Sample before, BacklogRates.Sample now, BacklogLevel.Change change) {
    if (before.messages().isEmpty()) {
      return change == BacklogLevel.Change.ROSE;
    }
    long added = now.messages().orElse(0) - before.messages().getAsLong();
    double expected = Math.max(0, rates.rates().growth()) * (now.nanos() - before.nanos()) / 1e9;
    return added > 2 * expected
        && (change == BacklogLevel.Change.ROSE || added > before.messages().getAsLong());
  }
}
