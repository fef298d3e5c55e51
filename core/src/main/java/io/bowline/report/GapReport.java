// SPDX-License-Identifier: Apache-2.0
package io.bowline.report;

import io.bowline.engine.Names;
import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.NumberRangeSet;
import io.bowline.report.SentMark.SentChain;
import io.bowline.report.SourceReport.Counts;
import io.bowline.report.SourceReport.Missing;
import io.bowline.report.engine.ChainReconciliation;
import io.bowline.report.engine.GapReportJsonFormatter;
import io.bowline.report.engine.GapReportTextFormatter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Compares what was sent to a topic during a time with what a group has completed, and lists
 * missing messages. Every number that a producer declared as stored is accounted for. Immutable.
 *
 * @param scope the topic, the group and the time
 * @param sources one entry for each source that sent anything, and for each {@linkplain
 *     Gap.Cause#source() cause} of open losses at the broker that may concern the time; by name
 */
public record GapReport(Scope scope, List<SourceReport> sources) {

  /** Makes the list unmodifiable. */
  public GapReport {
    sources = List.copyOf(sources);
  }

  /**
   * The subject of a report.
   *
   * @param topic the topic
   * @param group the group that should have completed the messages
   * @param from excludes numbers that were declared up to this time
   * @param to excludes numbers that were declared later
   */
  public record Scope(String topic, String group, Instant from, Instant to) {
    /**
     * Validates the names and the period.
     *
     * @throws IllegalArgumentException if a name is blank, or the time ends before it begins
     */
    public Scope {
      Names.required("topic", topic);
      Names.required("group", group);
      if (to.isBefore(from)) {
        throw new IllegalArgumentException(
            "A time begins before it ends, but it was from " + from + " to " + to);
      }
    }
  }

  /**
   * How far a producer had numbered a chain, by the sent log's last entry before the report's
   * period and by its last entry within it.
   */
  private static final class SentNumberRange {
    long numberBeforePeriod;
    long lastNumber;

    void add(SentMark mark, Instant periodStart) {
      lastNumber = Math.max(lastNumber, mark.number());
      if (mark.at().isBefore(periodStart)) {
        numberBeforePeriod = Math.max(numberBeforePeriod, mark.number());
      }
    }
  }

  /**
   * Creates the report. A chain is checked from the last mark before the time on, or from its first
   * number if there is none.
   *
   * @param sentLog the log of the sources
   * @param gapStore the gap store of the group
   * @throws RuntimeException if one of them cannot be read
   */
  public static GapReport make(Scope scope, SentLog sentLog, GapStore gapStore) {
    Map<SentChain, SentNumberRange> stretches = new LinkedHashMap<>();
    for (SentMark mark : sentLog.read(scope.topic, scope.from, scope.to)) {
      stretches.computeIfAbsent(mark.chain(), _ -> new SentNumberRange()).add(mark, scope.from);
    }
    Map<Integer, List<ChainState>> states = gapStore.read(scope.topic, scope.group);
    Map<String, SourceReport> bySource = new TreeMap<>();
    Set<Integer> unaccounted = new HashSet<>();
    stretches.forEach((chain, stretch) -> {
      NumberRangeSet numbers =
          NumberRangeSet.between(stretch.numberBeforePeriod + 1, stretch.lastNumber);
      ChainReconciliation account = ChainReconciliation.of(numbers, findChainState(chain, states));
      if (numbers.cardinality() > 0) {
        bySource.merge(
            chain.source(), toSourceReport(chain, numbers, account), GapReport::mergeReports);
      }
      if (account.unfinished().cardinality() + account.unseen().cardinality() > 0) {
        unaccounted.add(chain.lane());
      }
    });
    for (Gap loss : gapStore.losses(scope.topic, scope.group)) {
      // Messages are sent before their loss is noticed, by any length of time.
      boolean noticedLater = loss.since().isAfter(scope.to);
      if (noticedLater ? unaccounted.contains(loss.lane()) : !loss.since().isBefore(scope.from)) {
        bySource.merge(loss.source(), toSourceReport(loss), GapReport::mergeReports);
      }
    }
    return new GapReport(scope, List.copyOf(bySource.values()));
  }

  private static @Nullable ChainState findChainState(
      SentChain chain, Map<Integer, List<ChainState>> states) {
    return states.getOrDefault(chain.lane(), List.of()).stream()
        .filter(state -> state.epoch() == chain.epoch() && state.source().equals(chain.source()))
        .findFirst()
        .orElse(null);
  }

  private static SourceReport toSourceReport(
      SentChain chain, NumberRangeSet numbers, ChainReconciliation account) {
    List<Missing> missing = new ArrayList<>();
    if (account.lost().cardinality() > 0) {
      missing.add(
          new Missing(
              chain.lane(),
              chain.epoch(),
              account.lost().ranges(),
              account.keysWithMissingNumbers()));
    }
    long sent = numbers.cardinality() - account.dismissed().cardinality();
    return new SourceReport(chain.source(), sent, Counts.of(account), missing);
  }

  private static SourceReport toSourceReport(Gap loss) {
    List<Range> numbers = loss.to() == 0 ? List.of() : List.of(new Range(loss.from(), loss.to()));
    return new SourceReport(
        loss.source(),
        0,
        new Counts(0, 0, Math.max(1, loss.to()), 0, 0, 0),
        List.of(new Missing(loss.lane(), loss.epoch(), numbers, List.of())));
  }

  private static SourceReport mergeReports(SourceReport one, SourceReport two) {
    List<Missing> missing = new ArrayList<>(one.missing());
    missing.addAll(two.missing());
    missing.sort(Comparator.comparingLong(Missing::epoch).thenComparingInt(Missing::lane));
    return new SourceReport(
        one.source(), one.sent() + two.sent(), one.counts().plus(two.counts()), missing);
  }

  /**
   * Whether the report accounts for every message: the sent log has some for this topic and time,
   * and none is open or unverified. Only then does the absence of {@linkplain #hasMissing missing}
   * ones prove that nothing was lost.
   */
  public boolean isComplete() {
    return GapReportTextFormatter.describeUnchecked(this).isEmpty();
  }

  /** Whether anything is known to be missing; see also {@link #isComplete}. */
  public boolean hasMissing() {
    return sources.stream().anyMatch(source -> source.counts().missing() > 0);
  }

  /** The report as a table for people. */
  public String text() {
    return GapReportTextFormatter.of(this);
  }

  /** The report as one JSON object. */
  public String json() {
    return GapReportJsonFormatter.of(this);
  }
}
