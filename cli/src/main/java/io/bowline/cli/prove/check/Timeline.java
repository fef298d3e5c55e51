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
  private static final double GROWTH = 1.1;

  private static final int CLASSES = 240;

  /** Outages that are at most this far apart are one. */
  static final long JOINED_MILLIS = 1_000;

  private final TreeMap<Long, Outage> outages = new TreeMap<>();
  private List<Step> steps = new ArrayList<>();
  private long stepMillis = 1_000;
  private long backlog;
  private long end;
  private long lastHandled;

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
    final long[] latencies = new long[CLASSES];
    long confirmed;
    long handled;
    long backlog;

    void add(Step other) {
      Arrays.setAll(latencies, at -> latencies[at] + other.latencies[at]);
      confirmed += other.confirmed;
      handled += other.handled;
      backlog = Math.max(backlog, other.backlog);
    }

    @Nullable Long percentile(double share) {
      long seen = 0;
      for (int at = 0; at < CLASSES && handled > 0; at++) {
        seen += latencies[at];
        if (seen >= share * handled) {
          return (long) Math.pow(GROWTH, at);
        }
      }
      return null;
    }
  }

  void confirmed(long at) {
    step(at).confirmed++;
  }

  void handled(long sentAt, long at) {
    Step step = step(at);
    step.handled++;
    lastHandled = Math.max(lastHandled, at);
    double size = Math.ceil(Math.log((double) Math.max(1, at - sentAt)) / Math.log(GROWTH));
    step.latencies[Math.min(CLASSES - 1, (int) size)]++;
    if (at - sentAt > Outage.LATE.toMillis()) {
      add(new Outage(sentAt, at, 1, 0, true));
    }
  }

  void failed(long sentAt, long at) {
    add(new Outage(Math.min(sentAt, at), at, 0, 1, true));
  }

  /** Records a message that was still not handled at the end of the run. */
  void unfinished(long sentAt) {
    if (end - sentAt > Outage.LATE.toMillis()) {
      add(new Outage(sentAt, end, 1, 0, false));
    }
  }

  /** Records that a sender's sends failed from this time until the end of the run. */
  void failingSince(long sentAt) {
    add(new Outage(sentAt, end, 0, 0, false));
  }

  void backlog(long at, long messages) {
    Step step = step(at);
    step.backlog = Math.max(step.backlog, messages);
    backlog = messages;
  }

  /** Extends the timeline to a moment, also if nothing has happened. */
  public void reach(long at) {
    backlog(at, backlog);
  }

  public long end() {
    return end;
  }

  private void add(Outage outage) {
    Outage joined = outage;
    var near = outages.floorEntry(joined.to() + JOINED_MILLIS);
    while (near != null && near.getValue().to() + JOINED_MILLIS >= joined.from()) {
      joined = joined.plus(near.getValue());
      outages.remove(near.getKey());
      near = outages.floorEntry(joined.to() + JOINED_MILLIS);
    }
    outages.put(joined.from(), joined);
  }

  private Step step(long at) {
    end = Math.max(end, at);
    while (at / stepMillis >= MAX_STEPS) {
      doubleSteps();
    }
    while (steps.size() <= at / stepMillis) {
      Step next = new Step();
      next.backlog = backlog;
      steps.add(next);
    }
    return steps.get((int) (at / stepMillis));
  }

  private void doubleSteps() {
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
                one.to() <= lastHandled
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
              step.confirmed / seconds,
              step.handled / seconds,
              step.percentile(0.5),
              step.percentile(0.99),
              step.backlog));
    }
    return samples;
  }
}
