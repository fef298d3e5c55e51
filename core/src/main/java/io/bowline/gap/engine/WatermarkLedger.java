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
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The watermarks that a group has read from relays, and since when it has saved all its progress.
 * Like dismissals, they have lanes of their own in the gap store. Times are milliseconds since
 * 1970. Each method throws the store's exceptions. Thread-safe.
 */
public final class WatermarkLedger {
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
   * @param since runs that began later are compared whole, and earlier ones from the first numbers
   *     that the group has received of them
   * @param lastWatermarkAt when the group last read a watermark. A running relay repeats it every 5
   *     minutes while it has kept messages of the topic
   */
  public record ComparedSource(String source, Instant since, Instant lastWatermarkAt) {}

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
   * Tests whether the group must have received a chain from its first number on, and would still
   * have its state: it is of a relay's source, and its run began during the unbroken record.
   *
   * @param progress the group's saved chains by lane
   */
  public Predicate<Gap.Chain> readOwedChains(Map<Integer, List<ChainState>> progress) {
    return owedChains(readNotes(), progress);
  }

  /** Does the test of {@link #readOwedChains} for one chain. */
  public boolean isOwedFromStart(Gap.Chain chain) {
    List<ChainState> notes = readNotes();
    return owedChains(notes, Map.of()).test(chain)
        && owedChains(notes, store.read(topic, group)).test(chain);
  }

  private static Predicate<Gap.Chain> owedChains(
      List<ChainState> notes, Map<Integer, List<ChainState>> progress) {
    return chain ->
        find(notes, chain.source(), SOURCE_NOTE).isPresent()
            && ConfirmedNumbers.startOfRun(chain.epoch()) > unbrokenSince(notes)
            && !mayHaveBeenRemoved(chain, progress.getOrDefault(chain.lane(), List.of()));
  }

  private static boolean mayHaveBeenRemoved(Gap.Chain chain, List<ChainState> ofLane) {
    return ofLane.size() >= ChainRetentionPolicy.MAX_CHAINS_WITHOUT_GAPS
        && ofLane.stream().filter(saved -> saved.epoch() > chain.epoch()).count()
            >= SURELY_KEPT_CHAINS;
  }

  /** Saves the watermarks that are not lower than the saved ones. */
  public void saveWatermarks(List<ConfirmedNumbers> watermarks, long now) {
    watermarks.stream()
        .collect(Collectors.groupingBy(ConfirmedNumbers::lane))
        .forEach((lane, ofLane) -> update(NUMBERS_PREFIX, lane, saved -> changesOf(ofLane, saved)));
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
      List<ConfirmedNumbers> watermarks, List<ChainState> saved) {
    Map<List<?>, ChainState> highest = new HashMap<>();
    saved.forEach(state -> highest.put(List.of(state.source(), state.epoch()), state));
    for (ConfirmedNumbers one : watermarks) {
      highest.merge(
          List.of(one.source(), one.epoch()),
          state(one.source(), one.epoch(), new Extent(1, one.highest(), true), one.ranges()),
          (old, next) -> next.extent().watermark() >= old.extent().watermark() ? next : old);
    }
    Set<ChainState> unchanged = new HashSet<>(saved);
    return highest.values().stream().filter(state -> !unchanged.contains(state)).toList();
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
    return state(name, kind, new Extent(first, second, true), List.of());
  }

  private static ChainState state(String source, long epoch, Extent extent, List<Range> ranges) {
    return new ChainState(
        source, epoch, extent, List.of(), List.of(), ranges, List.of(), Counts.NONE);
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
