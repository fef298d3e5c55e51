// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Counts;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.ConfirmedNumbers;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The watermarks that a group has read from relays, and since when it has saved all its progress.
 * Like dismissals, they have lanes of their own in the gap store. Times are milliseconds since
 * 1970. Each method throws the store's exceptions. Thread-safe.
 */
public final class WatermarkLedger {
  /** Stands for the first owed number of a chain of which none is known to be owed. */
  public static final long NONE_OWED = Long.MAX_VALUE;

  private static final String NUMBERS_PREFIX = "bowline-confirmed:";
  private static final String NOTES_PREFIX = "bowline-compared:";

  /** The epoch of the notes about the group. Those about a source have {@link #SOURCE_NOTE}. */
  private static final long GROUP_NOTE = 0;

  private static final long SOURCE_NOTE = 1;

  /** The note with the broker's fingerprint, and the time since which the group reads there. */
  private static final String START = "start";

  /** The note with the time until which a member without the gap store may have had a lane. */
  private static final String BREAK = "break";

  /** The note with the margin for the clock of a sender. */
  private static final String MARGIN = "margin";

  /** A full lane has certainly kept each chain that is newer than this many others. */
  private static final int SURELY_KEPT_CHAINS = 100;

  private static final int MAX_SAVE_ATTEMPTS = 5;

  private final GapStore store;
  private final String topic;
  private final String group;

  /**
   * A source whose relay's watermarks are compared with the numbers that a group has received.
   *
   * @param since messages that were confirmed later are compared, in a lane that was in use before
   *     at the latest from the relay's next watermark on
   * @param lastWatermarkAt when the group last read a watermark. A running relay repeats it every 5
   *     minutes while it has kept messages of the topic
   */
  public record ComparedSource(String source, Instant since, Instant lastWatermarkAt) {}

  /** This number of a chain and all higher ones were confirmed at this time or later. */
  private record Mark(long number, long time) {
    static Mark of(ChainState saved) {
      return new Mark(saved.extent().base(), saved.counts().duplicates());
    }
  }

  public WatermarkLedger(GapStore store, String topic, String group) {
    this.store = store;
    this.topic = topic;
    this.group = group;
  }

  /** The sources that are compared by numbers, by name. Changes nothing. */
  public List<ComparedSource> readComparedSources() {
    List<ChainState> notes = readNotes();
    return notes.stream()
        .filter(note -> note.epoch() == SOURCE_NOTE && find(notes, START, GROUP_NOTE).isPresent())
        .map(note ->
            new ComparedSource(
                note.source(),
                Instant.ofEpochMilli(Math.max(unbrokenSince(notes), note.extent().base())),
                Instant.ofEpochMilli(note.extent().watermark())))
        .sorted(Comparator.comparing(ComparedSource::source))
        .toList();
  }

  private List<ChainState> readNotes() {
    return store.read(topic, NOTES_PREFIX + group).getOrDefault(0, List.of());
  }

  private static Optional<ChainState> find(List<ChainState> states, String source, long epoch) {
    return states.stream()
        .filter(one -> one.epoch() == epoch && one.source().equals(source))
        .findFirst();
  }

  private static long valueOf(List<ChainState> notes, String name, long absent) {
    return find(notes, name, GROUP_NOTE).map(note -> note.extent().watermark()).orElse(absent);
  }

  /** The time by a sender's clock after which the group has saved every number that it finished. */
  public long readUnbrokenSince() {
    return unbrokenSince(readNotes());
  }

  private static long unbrokenSince(List<ChainState> notes) {
    return Math.max(valueOf(notes, START, Long.MAX_VALUE / 2), valueOf(notes, BREAK, 0))
        + valueOf(notes, MARGIN, 0);
  }

  /**
   * Notes that a member saves its progress on a broker, unless the group did so before.
   *
   * @param clockMargin by how much the clock of a sender may be ahead
   */
  public void recordStart(long broker, long since, Duration clockMargin) {
    update(
        NOTES_PREFIX,
        0,
        notes ->
            find(notes, START, GROUP_NOTE)
                    .filter(start -> start.extent().base() == broker)
                    .isPresent()
                ? List.of()
                : List.of(
                    note(START, GROUP_NOTE, broker, since),
                    note(MARGIN, GROUP_NOTE, 1, clockMargin.toMillis())));
  }

  /** Notes that the group may have finished messages without saving their numbers until now. */
  public void recordBreak(long now) {
    update(NOTES_PREFIX, 0, _ -> List.of(note(BREAK, GROUP_NOTE, 1, now)));
  }

  /**
   * Finds the number from which on a chain was confirmed during the unbroken record, or {@link
   * #NONE_OWED}. The group's progress shows each such number that has arrived.
   *
   * @param progress the group's saved chains by lane
   */
  public ToLongFunction<Gap.Chain> readFirstOwedNumbers(Map<Integer, List<ChainState>> progress) {
    long unbrokenSince = readUnbrokenSince();
    Map<Integer, List<ChainState>> watermarks = store.read(topic, NUMBERS_PREFIX + group);
    return chain ->
        find(watermarks.getOrDefault(chain.lane(), List.of()), chain.source(), chain.epoch())
            .map(Mark::of)
            .filter(mark -> mark.time > unbrokenSince)
            .filter(_ -> !mayHaveBeenRemoved(chain, progress.getOrDefault(chain.lane(), List.of())))
            .map(Mark::number)
            .orElse(NONE_OWED);
  }

  private static boolean mayHaveBeenRemoved(Gap.Chain chain, List<ChainState> ofLane) {
    return ofLane.size() >= ChainRetentionPolicy.MAX_CHAINS_WITHOUT_GAPS
        && ofLane.stream().filter(saved -> saved.epoch() > chain.epoch()).count()
            >= SURELY_KEPT_CHAINS;
  }

  /** Saves the watermarks that are not lower than the saved ones. */
  public void saveWatermarks(List<ConfirmedNumbers> watermarks, long now) {
    long since = readUnbrokenSince();
    watermarks.stream()
        .collect(Collectors.groupingBy(ConfirmedNumbers::lane))
        .forEach((lane, ofLane) ->
            update(NUMBERS_PREFIX, lane, saved -> changesOf(ofLane, saved, since)));
    Map<String, Long> firstRuns =
        watermarks.stream()
            .collect(
                Collectors.toMap(
                    ConfirmedNumbers::source,
                    one -> ConfirmedNumbers.startOfRun(one.epoch()),
                    Math::min));
    update(
        NOTES_PREFIX,
        0,
        notes -> {
          // Saving the group's own notes again keeps them from being removed as old chains.
          List<ChainState> changed =
              new ArrayList<>(notes.stream().filter(note -> note.epoch() == GROUP_NOTE).toList());
          firstRuns.forEach((source, began) -> {
            long first =
                find(notes, source, SOURCE_NOTE)
                    .map(note -> note.extent().base())
                    .orElse(Math.max(1, began));
            changed.add(note(source, SOURCE_NOTE, first, now));
          });
          return changed;
        });
  }

  private static List<ChainState> changesOf(
      List<ConfirmedNumbers> watermarks, List<ChainState> saved, long unbrokenSince) {
    Map<List<?>, ChainState> highest = new HashMap<>();
    saved.forEach(state -> highest.put(List.of(state.source(), state.epoch()), state));
    for (ConfirmedNumbers one : watermarks) {
      highest.compute(
          List.of(one.source(), one.epoch()), (_, old) -> merge(old, one, unbrokenSince));
    }
    Set<ChainState> unchanged = new HashSet<>(saved);
    return highest.values().stream().filter(state -> !unchanged.contains(state)).toList();
  }

  /** Keeps the higher numbers, and the lowest mark that lies in the unbroken record. */
  private static ChainState merge(
      @Nullable ChainState old, ConfirmedNumbers next, long unbrokenSince) {
    Mark begin = new Mark(1, next.beganAt());
    Mark mark =
        Stream.of(
                old == null ? begin : Mark.of(old),
                begin,
                new Mark(next.highest() + 1, next.readAt()))
            .filter(one -> one.time > unbrokenSince)
            .min(Comparator.comparingLong(Mark::number))
            .orElse(begin);
    List<Range> ranges =
        old != null && old.extent().watermark() > next.highest() ? old.explained() : next.ranges();
    Extent extent = new Extent(mark.number, ranges.getLast().to(), true);
    return state(next.source(), next.epoch(), extent, ranges, new Counts(List.of(), mark.time));
  }

  public List<ConfirmedNumbers> readWatermarks() {
    List<ConfirmedNumbers> all = new ArrayList<>();
    store
        .read(topic, NUMBERS_PREFIX + group)
        .forEach((lane, states) ->
            states.forEach(one ->
                all.add(new ConfirmedNumbers(one.source(), one.epoch(), lane, one.explained()))));
    return all;
  }

  private static ChainState note(String name, long kind, long first, long second) {
    return state(name, kind, new Extent(first, second, true), List.of(), Counts.NONE);
  }

  private static ChainState state(
      String source, long epoch, Extent extent, List<Range> ranges, Counts counts) {
    return new ChainState(source, epoch, extent, List.of(), List.of(), ranges, List.of(), counts);
  }

  private void update(
      String prefix, int lane, Function<List<ChainState>, List<ChainState>> changes) {
    for (int tried = 0; tried < MAX_SAVE_ATTEMPTS; tried++) {
      Claim claim = store.claim(new GroupLane(topic, prefix + group, lane));
      List<ChainState> changed = changes.apply(claim.chains());
      if (changed.isEmpty() || store.save(claim, changed)) {
        return;
      }
    }
    throw new IllegalStateException(
        "Saving the watermarks of group %s of %s: other members saved theirs %d times meanwhile. It is tried again"
            .formatted(group, topic, MAX_SAVE_ATTEMPTS));
  }
}
