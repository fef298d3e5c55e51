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
public final class Timeline {
  /** Beyond this many steps, their length is doubled. */
  private static final int MAX_STEPS = 600;

  /** Latencies are counted in buckets, each this much wider than the one before. */
  private static final double BUCKET_GROWTH_FACTOR = 1.1;

  private static final int LATENCY_BUCKETS = 240;

  /** Outages that are at most this far apart are one. */
  static final long OUTAGE_MERGE_MILLIS = 1_000;

  private final TreeMap<Long, Outage> outages = new TreeMap<>();
  private List<Step> steps = new ArrayList<>();
  private long stepMillis = 1_000;
  private long backlog;
  private long endMillis;
  private long lastHandledMillis;

  /**
   * The values of one step. Latencies are rounded up by at most a tenth, and null if nothing was
   * handled.
   */
  public record Sample(
      long second,
      double confirmedPerSecond,
      double handledPerSecond,
      @Nullable Long medianMillis,
      @Nullable Long p99Millis,
      long backlog) {}

  private static final class Step {
    final long[] latencyHistogram = new long[LATENCY_BUCKETS];
    long confirmedCount;
    long handledCount;
    long maxBacklog;

    void add(Step other) {
      Arrays.setAll(latencyHistogram, at -> latencyHistogram[at] + other.latencyHistogram[at]);
      confirmedCount += other.confirmedCount;
      handledCount += other.handledCount;
      maxBacklog = Math.max(maxBacklog, other.maxBacklog);
    }

    @Nullable Long latencyPercentileMillis(double share) {
      long seen = 0;
      for (int at = 0; at < LATENCY_BUCKETS && handledCount > 0; at++) {
        seen += latencyHistogram[at];
        if (seen >= share * handledCount) {
          return (long) Math.pow(BUCKET_GROWTH_FACTOR, at);
        }
      }
      return null;
    }
  }

  void recordConfirmed(long at) {
    stepAt(at).confirmedCount++;
  }

  void recordHandled(long sentAt, long at) {
    Step step = stepAt(at);
    step.handledCount++;
    lastHandledMillis = Math.max(lastHandledMillis, at);
    double size =
        Math.ceil(Math.log((double) Math.max(1, at - sentAt)) / Math.log(BUCKET_GROWTH_FACTOR));
    step.latencyHistogram[Math.min(LATENCY_BUCKETS - 1, (int) size)]++;
    if (at - sentAt > Outage.LATE_THRESHOLD.toMillis()) {
      addOutage(new Outage(sentAt, at, 1, 0, true));
    }
  }

  void recordFailedSend(long sentAt, long at) {
    addOutage(new Outage(Math.min(sentAt, at), at, 0, 1, true));
  }

  /** Records a message that was still not handled at the end of the run. */
  void recordUnfinished(long sentAt) {
    if (endMillis - sentAt > Outage.LATE_THRESHOLD.toMillis()) {
      addOutage(new Outage(sentAt, endMillis, 1, 0, false));
    }
  }

  /** Records that a sender's sends failed from this time until the end of the run. */
  void recordFailingSince(long sentAt) {
    addOutage(new Outage(sentAt, endMillis, 0, 0, false));
  }

  void recordBacklog(long at, long messages) {
    Step step = stepAt(at);
    step.maxBacklog = Math.max(step.maxBacklog, messages);
    backlog = messages;
  }

  /** Extends the timeline to a moment, also if nothing has happened. */
  public void extendTo(long at) {
    recordBacklog(at, backlog);
  }

  public long endMillis() {
    return endMillis;
  }

  private void addOutage(Outage outage) {
    Outage joined = outage;
    var near = outages.floorEntry(joined.to() + OUTAGE_MERGE_MILLIS);
    while (near != null && near.getValue().to() + OUTAGE_MERGE_MILLIS >= joined.from()) {
      joined = joined.mergeWith(near.getValue());
      outages.remove(near.getKey());
      near = outages.floorEntry(joined.to() + OUTAGE_MERGE_MILLIS);
    }
    outages.put(joined.from(), joined);
  }

  private Step stepAt(long at) {
    endMillis = Math.max(endMillis, at);
    while (at / stepMillis >= MAX_STEPS) {
      doubleStepLength();
    }
    while (steps.size() <= at / stepMillis) {
      Step next = new Step();
      next.maxBacklog = backlog;
      steps.add(next);
    }
    return steps.get((int) (at / stepMillis));
  }

  private void doubleStepLength() {
    List<Step> longer = new ArrayList<>();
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
    return outages.values().stream()
        .map(
            one ->
                one.to() <= lastHandledMillis
                    ? one
                    : new Outage(one.from(), one.to(), one.late(), one.failed(), false))
        .toList();
  }

  public List<Sample> samples() {
    double seconds = stepMillis / 1000.0;
    List<Sample> samples = new ArrayList<>();
    for (Step step : steps) {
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
