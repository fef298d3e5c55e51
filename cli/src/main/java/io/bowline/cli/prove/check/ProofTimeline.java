// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Throughput, latency, backlog and outages. All times are milliseconds since the start of the run.
 */
public final class ProofTimeline {
  /**
   * The most time steps that a timeline keeps. Beyond that, neighbouring steps are merged, which
   * doubles their length.
   */
  private static final int MAX_TIME_STEPS = 600;

  /** Latencies are counted in buckets, each this much wider than the one before. */
  private static final double BUCKET_GROWTH_FACTOR = 1.1;

  private static final int LATENCY_BUCKETS = 240;

  /** Outages that are at most this many milliseconds apart are merged into one. */
  static final long OUTAGE_MERGE_MILLIS = 1_000;

  private final TreeMap<Long, Outage> outagesByStartMillis = new TreeMap<>();
  private List<TimeStep> steps = new ArrayList<>();
  private long stepMillis = 1_000;
  private long backlog;
  private long endMillis;
  private long lastHandledMillis;

  /**
   * The throughput, latency and backlog of one time step. Latencies are rounded up by at most a
   * tenth, and null if nothing was handled.
   */
  public record Sample(
      long second,
      double confirmedPerSecond,
      double handledPerSecond,
      @Nullable Long medianMillis,
      @Nullable Long p99Millis,
      long backlog) {}

  private static final class TimeStep {
    final long[] latencyHistogram = new long[LATENCY_BUCKETS];
    long confirmedCount;
    long handledCount;
    long maxBacklog;

    void add(TimeStep other) {
      Arrays.setAll(latencyHistogram, at -> latencyHistogram[at] + other.latencyHistogram[at]);
      confirmedCount += other.confirmedCount;
      handledCount += other.handledCount;
      maxBacklog = Math.max(maxBacklog, other.maxBacklog);
    }

    @Nullable Long latencyPercentileMillis(double fraction) {
      long seen = 0;
      for (int at = 0; at < LATENCY_BUCKETS && handledCount > 0; at++) {
        seen += latencyHistogram[at];
        if (seen >= fraction * handledCount) {
          return (long) Math.pow(BUCKET_GROWTH_FACTOR, at);
        }
      }
      return null;
    }
  }

  void recordConfirmed(long elapsedMillis) {
    stepAt(elapsedMillis).confirmedCount++;
  }

  void recordHandled(long sentAtMillis, long handledAtMillis) {
    TimeStep step = stepAt(handledAtMillis);
    step.handledCount++;
    lastHandledMillis = Math.max(lastHandledMillis, handledAtMillis);
    double size =
        Math.ceil(
            Math.log((double) Math.max(1, handledAtMillis - sentAtMillis))
                / Math.log(BUCKET_GROWTH_FACTOR));
    step.latencyHistogram[Math.min(LATENCY_BUCKETS - 1, (int) size)]++;
    if (handledAtMillis - sentAtMillis > Outage.LATE_THRESHOLD.toMillis()) {
      addOutage(new Outage(sentAtMillis, handledAtMillis, 1, 0, true));
    }
  }

  void recordFailedSend(long sentAtMillis, long failedAtMillis) {
    addOutage(new Outage(Math.min(sentAtMillis, failedAtMillis), failedAtMillis, 0, 1, true));
  }

  /** Records a message that was still not handled at the end of the run. */
  void recordUnfinished(long sentAtMillis) {
    if (endMillis - sentAtMillis > Outage.LATE_THRESHOLD.toMillis()) {
      addOutage(new Outage(sentAtMillis, endMillis, 1, 0, false));
    }
  }

  /** Records that a sender's sends failed from this time until the end of the run. */
  void recordFailingSince(long sentAtMillis) {
    addOutage(new Outage(sentAtMillis, endMillis, 0, 0, false));
  }

  void recordBacklog(long elapsedMillis, long messages) {
    TimeStep step = stepAt(elapsedMillis);
    step.maxBacklog = Math.max(step.maxBacklog, messages);
    backlog = messages;
  }

  /** Extends the timeline to a moment, also if nothing has happened. */
  public void extendTo(long elapsedMillis) {
    recordBacklog(elapsedMillis, backlog);
  }

  public long endMillis() {
    return endMillis;
  }

  private void addOutage(Outage outage) {
    Outage joined = outage;
    var near = outagesByStartMillis.floorEntry(joined.to() + OUTAGE_MERGE_MILLIS);
    while (near != null && near.getValue().to() + OUTAGE_MERGE_MILLIS >= joined.from()) {
      joined = joined.mergeWith(near.getValue());
      outagesByStartMillis.remove(near.getKey());
      near = outagesByStartMillis.floorEntry(joined.to() + OUTAGE_MERGE_MILLIS);
    }
    outagesByStartMillis.put(joined.from(), joined);
  }

  private TimeStep stepAt(long elapsedMillis) {
    endMillis = Math.max(endMillis, elapsedMillis);
    while (elapsedMillis / stepMillis >= MAX_TIME_STEPS) {
      doubleStepLength();
    }
    while (steps.size() <= elapsedMillis / stepMillis) {
      TimeStep next = new TimeStep();
      next.maxBacklog = backlog;
      steps.add(next);
    }
    return steps.get((int) (elapsedMillis / stepMillis));
  }

  private void doubleStepLength() {
    List<TimeStep> longer = new ArrayList<>();
    for (int at = 0; at < steps.size(); at++) {
      if (at % 2 == 0) {
        longer.add(steps.get(at));
      } else {
        longer.get(at / 2).add(steps.get(at));
      }
    }
    steps = longer;
    stepMillis *= 2;
  }

  public List<Outage> outages() {
    return outagesByStartMillis.values().stream()
        .map(one ->
            one.to() <= lastHandledMillis
                ? one
                : new Outage(one.from(), one.to(), one.late(), one.failed(), false))
        .toList();
  }

  public List<Sample> samples() {
    double seconds = stepMillis / 1000.0;
    List<Sample> samples = new ArrayList<>();
    for (TimeStep step : steps) {
      samples.add(
          new Sample(
              samples.size() * stepMillis / 1000,
              step.confirmedCount / seconds,
              step.handledCount / seconds,
              step.latencyPercentileMillis(0.5),
              step.latencyPercentileMillis(0.99),
              step.maxBacklog));
    }
    return samples;
  }
}
