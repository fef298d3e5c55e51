// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog.engine;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;

/**
 * The rates at which a backlog grows and is processed, over a sliding window of the last 5 minutes,
 * with at most {@value #MOST} and at least two measurements. Pure; not thread-safe.
 */
public final class BacklogRates {
  /** The most measurements in the window. */
  public static final int MOST = 64;

  /** The length of the window, if it contains two measurements: 5 min. */
  public static final Duration WINDOW = Duration.ofMinutes(5);

  private final Deque<Sample> samples = new ArrayDeque<>();

  /** Begins with an empty window. */
  public BacklogRates() {}

  /**
   * One measurement of the backlog and of this member's progress.
   *
   * @param nanos the time, by a steady clock
   * @param messages the size of the backlog, if known
   * @param acknowledged how many messages this member has acknowledged since its start
   * @param work the sums since its start
   */
  public record Sample(long nanos, OptionalLong messages, long acknowledged, WorkSum work) {}

  /**
   * Rates per second and averages; NaN if two measurements are not enough.
   *
   * @param growth messages by which the backlog grows in a second; negative if it shrinks
   * @param served messages that this member acknowledges in a second
   * @param atWork messages that are being handled
   * @param lines keys in memory, and messages without a key
   * @param held messages in memory
   * @param ofOneKey the share of the key with the most messages, from 0 to 1
   */
  public record Rates(
      double growth, double served, double atWork, double lines, double held, double ofOneKey) {}

  /** Adds a measurement. */
  public void add(Sample sample) {
    samples.addLast(sample);
    long since = sample.nanos - WINDOW.toNanos();
    while (samples.size() > MOST || (samples.size() > 2 && samples.getFirst().nanos < since)) {
      samples.removeFirst();
    }
  }

  /** Clears the window, because earlier measurements are not comparable with later ones. */
  public void restart() {
    samples.clear();
  }

  /** The rates at the last measurement. */
  public Rates rates() {
    Sample first = samples.peekFirst();
    Sample last = samples.peekLast();
    if (first == null || last == null) {
      return new Rates(Double.NaN, Double.NaN, Double.NaN, Double.NaN, Double.NaN, Double.NaN);
    }
    double served = perSecond(last.acknowledged - first.acknowledged, first, last);
    WorkSum work = last.work.minus(first.work);
    return new Rates(
        growthPerSecond(),
        served,
        ratioOrNaN(work.atWork(), work.looks()),
        ratioOrNaN(work.lines(), work.looks()),
        ratioOrNaN(work.held(), work.looks()),
        ratioOrNaN(work.ofOneKey(), work.held()));
  }

  private double growthPerSecond() {
    List<Sample> known = new ArrayList<>(samples);
    known.removeIf(sample -> sample.messages.isEmpty());
    if (known.size() < 2) {
      return Double.NaN;
    }
    Sample first = known.getFirst();
    Sample last = known.getLast();
    return perSecond(last.messages.orElse(0) - first.messages.orElse(0), first, last);
  }

  /** The rate of messages between two samples, or NaN if no time has passed between them. */
  private static double perSecond(long messages, Sample from, Sample to) {
    long nanos = to.nanos - from.nanos;
    return nanos > 0 ? messages * 1e9 / nanos : Double.NaN;
  }

  private static double ratioOrNaN(long part, long whole) {
    return whole > 0 ? (double) part / whole : Double.NaN;
  }
}
