// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.gap.engine.WatermarkLedger;
import io.bowline.message.engine.ConfirmedNumbers;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.repair.engine.GroupProgress.KnownChain;
import io.bowline.report.SentMark.SentChain;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A source that a group has seen, and how its messages are compared. Times are milliseconds since
 * 1970, and 0 if they are not known.
 *
 * @param name empty for the messages that name no source
 * @param numbersSince since when its numbers are compared whole
 * @param lastWatermarkAt when the group last read a watermark of it
 * @param lastSentAt when its relay is last known to have sent; 0 if it is compared by ids
 */
public record SeenSource(
    String name, Comparison comparison, long numbersSince, long lastWatermarkAt, long lastSentAt) {
  /** Watermarks have stopped if a message is so much later: three repetitions, 15 min. */
  static final long MAX_WATERMARK_LAG_MILLIS = Duration.ofMinutes(15).toMillis();

  /** How much of a busy inbox is read, unless the user has asked for more: 1 h. */
  public static final long LOOK_BACK_MILLIS = Duration.ofHours(1).toMillis();

  /** How many of a source's newest chains may show its outbox. */
  private static final int CHAINS_TRIED = 20;

  /** How the messages of a source are compared. */
  public enum Comparison {
    /** With the messages that its outbox keeps. */
    IDS,
    /** With the watermarks of its relay. */
    NUMBERS,
    /** Not at all, although it is a relay that keeps its messages. */
    NONE_OF_RELAY,
    /** Not at all, and nothing shows that it could be. */
    NONE_OF_UNKNOWN_KIND
  }

  /**
   * Lists the sources of a group by name; none unless it has an inbox and a gap store. Only a relay
   * that keeps its messages gives them the time of their append, so the inbox's rows show the kind.
   *
   * @param senders the outboxes with which the group is compared
   * @param since older rows of the inbox are not read
   * @param earlierSends the {@link #lastSentAt} of earlier calls, by source
   */
  public static List<SeenSource> readAll(
      Receiver receiver, Collection<Sender> senders, long since, Map<String, Long> earlierSends) {
    try {
      return receiver.effects().findCompleteSince().isEmpty()
          ? List.of()
          : classify(receiver, senders, since, earlierSends);
    } catch (UnreadableTable unreadable) {
      if (unreadable.isMissing()) {
        return List.of();
      }
      throw unreadable;
    }
  }

  private static List<SeenSource> classify(
      Receiver receiver, Collection<Sender> senders, long since, Map<String, Long> earlierSends) {
    Map<String, List<SentChain>> chains = new TreeMap<>();
    GroupProgress.read(receiver).chains().stream()
        .map(KnownChain::id)
        .filter(chain -> !ReplayGroups.isReplayGroup(chain.source()))
        .sorted(Comparator.comparingLong(SentChain::epoch).reversed())
        .forEach(one -> chains.computeIfAbsent(one.source(), _ -> new ArrayList<>()).add(one));
    Map<String, Long> watermarks = new HashMap<>();
    Map<String, Long> starts = new HashMap<>();
    for (var one :
        new WatermarkLedger(receiver.gaps(), receiver.topic(), receiver.group())
            .readComparedSources()) {
      watermarks.put(one.source(), one.lastWatermarkAt().toEpochMilli());
      starts.put(one.source(), one.since().toEpochMilli());
      chains.putIfAbsent(one.source(), List.of());
    }
    List<SeenSource> sources = new ArrayList<>();
    Map<String, Long> sends = new HashMap<>();
    long from = receiver.effects().queryNowMillis() - LOOK_BACK_MILLIS;
    for (var source : chains.entrySet()) {
      String name = source.getKey();
      long watermarkAt = watermarks.getOrDefault(name, 0L);
      if (isKeptByAny(senders, source.getValue())) {
        sources.add(new SeenSource(name, Comparison.IDS, 0, watermarkAt, 0));
        continue;
      }
      // A relay that no longer keeps its messages shows only by its new run.
      long runBegan =
          watermarkAt == 0 || source.getValue().isEmpty()
              ? 0
              : ConfirmedNumbers.startOfRun(source.getValue().getFirst().epoch());
      sends.put(name, Math.max(runBegan, earlierSends.getOrDefault(name, 0L)));
      from = Math.min(from, watermarkAt);
    }
    boolean hasUnnamed = addAppends(receiver.effects(), Math.max(since, from), sends);
    sends.forEach((name, at) ->
        sources.add(
            of(name, starts.getOrDefault(name, 0L), watermarks.getOrDefault(name, 0L), at)));
    if (hasUnnamed && !sends.containsValue(0L)) {
      sources.add(of("", 0, 0, 0));
    }
    sources.sort(Comparator.comparing(SeenSource::name));
    return sources;
  }

  private static boolean isKeptByAny(Collection<Sender> senders, List<SentChain> newestFirst) {
    return senders.stream()
        .map(Sender::numbers)
        .anyMatch(numbers ->
            newestFirst.stream()
                .limit(CHAINS_TRIED)
                .anyMatch(
                    one -> numbers.findHighestNumber(numbers.keyOf(one), Long.MAX_VALUE) > 0));
  }

  /** Raises the times of these sources, and returns whether a row names no source. */
  private static boolean addAppends(Effects effects, long since, Map<String, Long> sends) {
    Map<String, Long> appends = new HashMap<>();
    effects.forEachPage(
        since,
        Long.MAX_VALUE,
        page -> {
          page.stream()
              .filter(row -> row.source().isEmpty() || sends.containsKey(row.source()))
              .forEach(row -> appends.merge(row.source(), row.appendedAt(), Math::max));
          return true;
        });
    sends.replaceAll((name, at) -> Math.max(at, appends.getOrDefault(name, 0L)));
    return appends.containsKey("");
  }

  private static SeenSource of(String name, long since, long watermarkAt, long sentAt) {
    Comparison comparison =
        watermarkAt > 0 && sentAt <= watermarkAt + MAX_WATERMARK_LAG_MILLIS
            ? Comparison.NUMBERS
            : sentAt > 0 ? Comparison.NONE_OF_RELAY : Comparison.NONE_OF_UNKNOWN_KIND;
    return new SeenSource(name, comparison, since, watermarkAt, sentAt);
  }

  /** Says in whole sentences how it is compared, and what is to do. */
  public String describe() {
    if (name.isEmpty()) {
      return "Messages without a source are not compared. They are probably of another client.";
    }
    return "Source %s is %s."
        .formatted(
            LogSafeText.formatName(name),
            switch (comparison) {
              case IDS -> "compared by ids";
              case NUMBERS ->
                  "compared by numbers, with the watermarks read until %s. The loss of a message from before %s can go unnoticed"
                      .formatted(
                          Instant.ofEpochMilli(lastWatermarkAt),
                          Instant.ofEpochMilli(numbersSince));
              case NONE_OF_RELAY ->
                  "a relay that is not compared, so the loss of its last messages goes unnoticed. "
                      + (lastWatermarkAt == 0
                          ? "The group has read no watermark of it, and the first can take six"
                              + " minutes"
                          : "Its watermarks stopped at " + Instant.ofEpochMilli(lastWatermarkAt))
                      + ". They need Bowline 2.1 at the sender, and the rights that the broker's"
                      + " page in docs/operation names";
              case NONE_OF_UNKNOWN_KIND ->
                  "not compared, and its kind is not known: a direct producer, another client, or"
                      + " a relay that keeps no messages, is older than 2.0.0 or has been quiet";
            });
  }
}
