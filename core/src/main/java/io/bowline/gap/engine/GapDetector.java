// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.gap.Gap.State;
import io.bowline.gap.Silence;
import io.bowline.message.LaneNumber;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.Watermark;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Detects lost messages by missing numbers in what a group receives of a topic, and reports them
 * after a grace period, in which they may still arrive. A number counts as missing only if a later
 * message says that it was stored; so the retries of a producer cause no false alarm, however long
 * they take. Pure: times are passed in, as milliseconds since 1970. Confined to one thread.
 *
 * <p>The state of a lane is kept while it is assigned. The first message after an assignment is the
 * baseline, before which nothing is expected, unless the state was {@linkplain #restore restored}.
 * Of a long history only the recent chains are in memory, and the others are loaded when needed.
 */
public final class GapDetector {
  /** How late a stored message may arrive before it is reported: 5 s. */
  public static final Duration DEFAULT_GRACE = Duration.ofSeconds(5);

  /** How many of a lane's newest chains are restored at once, if the others can be loaded later. */
  private static final int RESTORED_AT_ONCE = 100;

  private final String topic;
  private final String group;
  private final long grace;
  private final @Nullable SavedChains store;
  private final ChainTable chains = new ChainTable(this::evicted);
  private final KeyTable keys = new KeyTable();
  private final LaneKeys laneKeys = new LaneKeys(keys);
  private final KeyGaps keyGaps = new KeyGaps(keys);
  private final WatermarkDeadlines watermarkDeadlines = new WatermarkDeadlines();
  private final OpenGaps open;
  private final Set<Integer> kept = new HashSet<>();
  private final Set<Integer> known = new HashSet<>();

  /** Lanes in which the group has acknowledged nothing without saving it first. */
  private final Set<Integer> alwaysSaved = new HashSet<>();

  /**
   * For lanes with chains that are not in memory, the highest epoch of those. New runs usually have
   * a higher one, so they need not be looked up.
   */
  private final Map<Integer, Long> absentUpTo = new HashMap<>();

  private final List<LaneTrack> touched = new ArrayList<>();
  private long tracks;

  public GapDetector(String topic, String group, Duration grace) {
    this(topic, group, grace, null);
  }

  /** A detector whose methods may load a chain, and then throw what the store throws. */
  public GapDetector(String topic, String group, Duration grace, @Nullable SavedChains store) {
    this.store = store;
    this.topic = topic;
    this.group = group;
    this.grace = grace.toMillis();
    this.open = new OpenGaps(topic, group, this::touch);
  }

  /**
   * Adds a message; returns what its number shows.
   *
   * @param again whether the broker says that it was delivered before, to this member or another
   */
  public ArrivalKind arrived(int lane, Received message, boolean again, long now) {
    Stamp stamp = message.stamp().orElse(null);
    if (stamp == null) {
      return ArrivalKind.UNNUMBERED;
    }
    LaneNumber number = stamp.lane();
    if (number == null) {
      keyGaps.arrived(lane, message, stamp, now);
      return ArrivalKind.UNNUMBERED;
    }
    if (number.lane() != lane) {
      return ArrivalKind.OTHER_LANE;
    }
    LaneTrack chain = find(lane, stamp.source(), stamp.epoch(), now);
    if (chain == null) {
      chain = began(number, stamp.source(), stamp.epoch());
      if (kept.contains(lane) && number.sequence() == number.opens()) {
        // This is the chain's first message: had a later one been finished, the chain would be
        // saved.
        chain.endProvisionalPhase();
      }
      chain.arrived(number, mayFollowAcknowledged(lane, again), now);
      laneKeys.arrived(message, stamp.number(), number.sequence(), chain);
      return supersedes(chain, number) ? ArrivalKind.RESTARTED : ArrivalKind.BASELINE;
    }
    ArrivalKind sight = chain.arrived(number, mayFollowAcknowledged(lane, again), now);
    laneKeys.arrived(message, stamp.number(), number.sequence(), chain);
    return sight;
  }

  /**
   * Adds a watermark: numbers that it covers and that have not arrived are missing.
   *
   * @param again as for a message
   */
  public void marked(int lane, Watermark mark, boolean again, long now) {
    LaneNumber number = mark.lane();
    if (number.lane() != lane) {
      return; // the watermark was moved to another lane
    }
    LaneTrack chain = find(lane, mark.source(), mark.epoch(), now);
    if (chain == null) {
      chain = began(number, mark.source(), mark.epoch());
      supersedes(chain, number);
    }
    chain.marked(number, mayFollowAcknowledged(lane, again), now);
    watermarkDeadlines.marked(chain, mark.withinMillis(), mark.last());
    touch(chain);
  }

  /**
   * Adds a message that arrived before its lane was restored. What it says about other numbers is
   * ignored, as other members may be processing those.
   */
  public void arrivedEarlier(int lane, Received message, long now) {
    LaneNumber number = number(message);
    Stamp stamp = message.stamp().orElse(null);
    if (number != null && stamp != null && number.lane() == lane) {
      LaneTrack chain = find(lane, stamp.source(), stamp.epoch(), now);
      chain = chain == null ? began(number, stamp.source(), stamp.epoch()) : chain;
      chain.arrived(number.promisingNothing(), true, now);
    }
  }

  /** Whether messages before this one may have been acknowledged without a trace in the state. */
  private boolean mayFollowAcknowledged(int lane, boolean again) {
    return again && !alwaysSaved.contains(lane);
  }

  /**
   * Notes that the previous owner of a restored lane used the store too. Redelivered messages are
   * then checked like new ones, since any acknowledged message between them would have been saved.
   */
  public void ownerSavedToo(int lane) {
    alwaysSaved.add(lane);
  }

  /** A chain from memory or from the store; null if it is unknown. */
  private @Nullable LaneTrack find(int lane, String source, long epoch, long now) {
    LaneTrack chain = chains.find(lane, source, epoch);
    if (chain != null || store == null || !kept.contains(lane)) {
      return chain;
    }
    Long absent = absentUpTo.get(lane);
    ChainState state =
        absent == null || epoch > absent
            ? null
            : store.load(new Gap.Chain(topic, group, source, epoch, lane));
    return state == null ? null : restored(lane, state, now, false);
  }

  private void evicted(LaneTrack chain) {
    absentUpTo.merge(chain.lane, chain.epoch, Math::max);
    open.evicted(chain, kept.contains(chain.lane));
    watermarkDeadlines.remove(chain);
  }

  private LaneTrack began(LaneNumber first, String source, long epoch) {
    int lane = first.lane();
    LaneTrack chain = track(lane, source, epoch);
    if (first.opens() == 0 && first.sequence() > 1 && absentUpTo.containsKey(lane)) {
      open.forgotten(chain, first.sequence());
    }
    if (store != null) {
      store.added(lane);
    }
    if (kept.contains(lane)) {
      chain.keepCompleted();
    }
    if (known.contains(lane)) {
      chain.endProvisionalPhase();
    }
    chains.add(chain);
    return chain;
  }

  private boolean supersedes(LaneTrack chain, LaneNumber number) {
    long before = number.previousEpoch();
    LaneTrack previous =
        before == LaneNumber.NOT_KNOWN ? null : chains.find(chain.lane, chain.source, before);
    if (previous != null) {
      previous.superseded = true;
    }
    return previous != null;
  }

  private LaneTrack track(int lane, String source, long epoch) {
    return new LaneTrack(lane, source, epoch, ++tracks, open);
  }

  /**
   * Stops expecting the numbers that would be reported next, because the broker removes messages on
   * purpose. Gaps that were reported stay open.
   */
  public void expectNothing(long now) {
    open.giveUpSuspects();
    keyGaps.due(now, (id, range) -> {});
  }

  /** The gaps among the {@link #news}, whether found or changed. */
  public List<Gap> due(long now) {
    List<Gap> gaps = new ArrayList<>();
    for (GapNews one : news(now)) {
      if (one instanceof GapNews.Found found) {
        gaps.add(found.gap());
      } else if (one instanceof GapNews.Changed changed) {
        gaps.add(changed.gap());
      }
    }
    return gaps;
  }

  /** Returns what is to be reported now. Each item is returned only once. */
  public List<GapNews> news(long now) {
    open.reportOverdue(now - grace);
    if (!keyGaps.isEmpty()) {
      keyGaps.due(
          now - grace,
          (id, range) -> {
            KeyNumbers missing = new KeyNumbers(id.key(), range.from(), range.to());
            Gap.Chain chain = new Gap.Chain(topic, group, id.source(), id.epoch(), id.lane());
            Instant since = Instant.ofEpochMilli(range.since());
            open.report(new Gap(chain, 0, 0, List.of(missing), since, State.GAP));
          });
    }
    return open.takeNews();
  }

  /**
   * Producers that stopped without being closed, each once. Call this only after everything that
   * the broker had until now has arrived.
   */
  public List<Silence> silent(long now) {
    return silent(now, lane -> true);
  }

  /** Producers that stopped without being closed, in lanes that were read to their ends. */
  public List<Silence> silent(long now, IntPredicate lanes) {
    return watermarkDeadlines.due(now, lanes, open::name);
  }

  /** What is missing now: reported gaps before suspected ones, the oldest first. */
  public List<Gap> open() {
    return open.all();
  }

  /** A counter that changes whenever {@linkplain #open the open gaps} may have changed. */
  public long changes() {
    return open.changes();
  }

  /** Brings the chain of a gap into memory, if it is only in the store. */
  public void load(Gap gap, long now) {
    var unused = find(gap.lane(), gap.source(), gap.epoch(), now);
  }

  /** Removes numbers that were repaired or dismissed from a gap; whether any was open. */
  public boolean explain(Gap gap, State why) {
    LaneTrack chain = chains.find(gap.lane(), gap.source(), gap.epoch());
    if (chain == null || !chain.explain(gap.from(), gap.to(), why)) {
      return false;
    }
    touch(chain);
    return true;
  }

  /** Drops the state of revoked and lost lanes. */
  public void forget(Set<Integer> lanes) {
    Set<Integer> gone = new HashSet<>(lanes);
    chains.removeIf(chain -> gone.contains(chain.lane));
    open.forget(gone);
    watermarkDeadlines.removeIf(chain -> gone.contains(chain.lane));
    keyGaps.forget(gone);
    kept.removeAll(gone);
    known.removeAll(gone);
    alwaysSaved.removeAll(gone);
    absentUpTo.keySet().removeAll(gone);
    touched.removeIf(chain -> gone.contains(chain.lane));
  }

  /**
   * Restores the saved state of an assigned lane. If it has any, sequences that are not in it are
   * new. The grace period of missing numbers starts again, since messages of the previous owner may
   * have to be redelivered first.
   */
  public void restore(int lane, List<ChainState> saved, long now) {
    restore(lane, saved, now, false);
  }

  /**
   * Restores a lane that the broker passes from member to member with nothing in flight: the grace
   * period continues.
   */
  public void restoreInTurn(int lane, List<ChainState> saved, long now) {
    restore(lane, saved, now, true);
  }

  private void restore(int lane, List<ChainState> saved, long now, boolean inTurn) {
    kept.add(lane);
    if (!saved.isEmpty()) {
      known.add(lane);
    }
    List<ChainState> newestFirst = new ArrayList<>(saved);
    newestFirst.sort(Comparator.comparingLong(ChainState::epoch).reversed());
    for (int i = 0; i < newestFirst.size(); i++) {
      ChainState state = newestFirst.get(i);
      if (store == null || i < RESTORED_AT_ONCE || ChainRetention.isOpen(state)) {
        restored(lane, state, now, inTurn);
      } else {
        absentUpTo.merge(lane, state.epoch(), Math::max);
      }
    }
  }

  /**
   * Brings a saved chain into memory. Until a message arrives, it counts as the least recently
   * seen.
   */
  private LaneTrack restored(int lane, ChainState state, long now, boolean inTurn) {
    LaneTrack chain = track(lane, state.source(), state.epoch());
    chain.restore(state, now, inTurn);
    chains.add(chain);
    return chain;
  }

  /** Notes that the store has further chains of a restored lane, of any epoch. */
  public void restoredInPart(int lane) {
    known.add(lane);
    absentUpTo.put(lane, Long.MAX_VALUE);
  }

  /**
   * Records a finished message, before it is acknowledged.
   *
   * @param setAside whether it was dead-lettered or diverted instead of processed
   */
  public void completed(int lane, Received message, boolean setAside) {
    LaneTrack chain = chain(lane, message);
    LaneNumber number = chain == null ? null : number(message);
    if (chain != null && number != null) {
      chain.completed(number.sequence(), setAside);
      touch(chain);
    }
  }

  private void touch(LaneTrack chain) {
    if (!chain.listed && kept.contains(chain.lane)) {
      chain.listed = true;
      touched.add(chain);
    }
  }

  /** The states that changed since the last call, by lane. */
  public Map<Integer, List<ChainState>> takeChanged() {
    if (touched.isEmpty()) {
      return Map.of();
    }
    Map<Integer, List<ChainState>> changed = new HashMap<>();
    for (LaneTrack chain : touched) {
      chain.listed = false;
      ChainState state = chain.unsaved ? chain.state() : null;
      if (state != null) {
        chain.unsaved = false;
        changed.computeIfAbsent(chain.lane, lane -> new ArrayList<>()).add(state);
      }
    }
    touched.clear();
    return changed;
  }

  /** Whether a message was finished before, as far as the state of its lane is saved. */
  public boolean isCompleted(int lane, Received message) {
    LaneTrack chain = chain(lane, message);
    LaneNumber number = chain == null ? null : number(message);
    return chain != null && number != null && chain.isCompleted(number.sequence());
  }

  private static @Nullable LaneNumber number(Received message) {
    Stamp stamp = message.stamp().orElse(null);
    return stamp == null ? null : stamp.lane();
  }

  private @Nullable LaneTrack chain(int lane, Received message) {
    Stamp stamp = message.stamp().orElse(null);
    LaneNumber number = number(message);
    return stamp == null || number == null || number.lane() != lane
        ? null
        : chains.find(number.lane(), stamp.source(), stamp.epoch());
  }
}
