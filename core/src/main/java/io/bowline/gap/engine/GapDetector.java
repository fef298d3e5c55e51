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
import io.bowline.message.engine.ConfirmedNumbers;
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
 * baseline, before which nothing is expected, unless the state was {@linkplain #restoreLane
 * restored}. Of a long history only the recent chains are in memory, and the others are loaded when
 * needed.
 */
public final class GapDetector {
  /** How late a stored message may arrive before it is reported: 5 s. */
  public static final Duration DEFAULT_GRACE = Duration.ofSeconds(5);

  /** How many of a lane's newest chains are restored at once, if the others can be loaded later. */
  private static final int EAGERLY_RESTORED_CHAINS = 100;

  private final String topic;
  private final String group;
  private final long graceMillis;
  private final @Nullable ChainStateLoader store;
  private final ChainTrackerTable chains = new ChainTrackerTable(this::onChainEvicted);
  private final LastKeyNumberTable keys = new LastKeyNumberTable();
  private final GapKeyFinder affectedKeyFinder = new GapKeyFinder(keys);
  private final KeyNumberGapDetector keyGapDetector = new KeyNumberGapDetector(keys);
  private final SilentProducerDetector silentProducerDetector = new SilentProducerDetector();
  private final OpenGapRegistry openGaps;
  private final Set<Integer> restoredLanes = new HashSet<>();
  private final Set<Integer> lanesWithSavedChains = new HashSet<>();

  /** Lanes in which the group has acknowledged nothing without saving it first. */
  private final Set<Integer> lanesSavedBeforeEachAck = new HashSet<>();

  /**
   * For each lane, the highest producer epoch among the chains that are not in memory. A newly
   * started producer usually has a higher epoch, so its chain need not be looked up in the gap
   * store.
   */
  private final Map<Integer, Long> highestUnloadedEpochByLane = new HashMap<>();

  private final List<ChainSequenceTracker> chainsToSave = new ArrayList<>();
  private long createdTrackerCount;

  public GapDetector(String topic, String group, Duration grace) {
    this(topic, group, grace, null);
  }

  /**
   * Creates a detector of lost messages for one group and topic. If a store is given, the detector
   * loads from it the saved sequence numbers that are not in memory, so its methods may throw the
   * store's exceptions.
   */
  public GapDetector(String topic, String group, Duration grace, @Nullable ChainStateLoader store) {
    this.store = store;
    this.topic = topic;
    this.group = group;
    this.graceMillis = grace.toMillis();
    this.openGaps = new OpenGapRegistry(topic, group, this::queueChainForSave);
  }

  /**
   * Records an arriving message, and returns how its sequence number compares with the expected
   * one.
   *
   * @param redelivered whether the broker says that it was delivered before, to this member or
   *     another
   */
  public SequenceCheckResult onMessageArrived(
      int lane, Received message, boolean redelivered, long nowMillis) {
    Stamp stamp = message.stamp().orElse(null);
    if (stamp == null) {
      return SequenceCheckResult.UNNUMBERED;
    }
    LaneNumber number = stamp.lane();
    if (number == null) {
      keyGapDetector.onMessageArrived(lane, message, stamp, nowMillis);
      return SequenceCheckResult.UNNUMBERED;
    }
    if (number.lane() != lane) {
      return SequenceCheckResult.OTHER_LANE;
    }
    ChainSequenceTracker chain = findOrLoadChain(lane, stamp.source(), stamp.epoch(), nowMillis);
    if (chain == null) {
      chain = beginChain(number, stamp.source(), stamp.epoch());
      if (restoredLanes.contains(lane) && number.sequence() == number.opens()) {
        // This is the chain's first message: had a later one been finished, the chain would be
        // saved.
        chain.skipBaselineSearch();
      }
      chain.rememberSkippedNumbers(message, number);
      chain.onMessageArrived(
          number, mayFollowUnsavedAcknowledgements(lane, redelivered), nowMillis);
      affectedKeyFinder.onMessageArrived(message, stamp.number(), number.sequence(), chain);
      return supersedePreviousChain(chain, number)
          ? SequenceCheckResult.RESTARTED
          : SequenceCheckResult.BASELINE;
    }
    chain.rememberSkippedNumbers(message, number);
    SequenceCheckResult sight =
        chain.onMessageArrived(
            number, mayFollowUnsavedAcknowledgements(lane, redelivered), nowMillis);
    affectedKeyFinder.onMessageArrived(message, stamp.number(), number.sequence(), chain);
    return sight;
  }

  /**
   * Adds a watermark: numbers that it covers and that have not arrived are missing.
   *
   * @param redelivered as for a message
   */
  public void onWatermarkArrived(
      int lane, Watermark watermark, boolean redelivered, long nowMillis) {
    LaneNumber number = watermark.lane();
    if (number.lane() != lane) {
      return; // the watermark was moved to another lane
    }
    ChainSequenceTracker chain =
        findOrLoadChain(lane, watermark.source(), watermark.epoch(), nowMillis);
    if (chain == null) {
      chain = beginChain(number, watermark.source(), watermark.epoch());
      supersedePreviousChain(chain, number);
    }
    chain.onWatermarkArrived(
        number, mayFollowUnsavedAcknowledgements(lane, redelivered), nowMillis);
    silentProducerDetector.onWatermarkArrived(chain, watermark.withinMillis(), watermark.last());
    queueChainForSave(chain);
  }

  /**
   * Adds what a relay has published beside the topic. Call it only on proof that the lane was read
   * beyond these numbers: those that have not arrived are missing.
   */
  public void onLaneReadBeyond(ConfirmedNumbers confirmed, long nowMillis) {
    int lane = confirmed.lane();
    ChainSequenceTracker chain =
        findOrLoadChain(lane, confirmed.source(), confirmed.epoch(), nowMillis);
    long firstOwed =
        store != null
                && restoredLanes.contains(lane)
                && (chain == null || chain.hasUncheckedNumbers())
            ? store.findFirstOwedNumber(
                new Gap.Chain(topic, group, confirmed.source(), confirmed.epoch(), lane))
            : WatermarkLedger.NONE_OWED;
    if (chain == null && firstOwed <= confirmed.highest()) {
      chain = beginChain(LaneNumber.of(lane, 1), confirmed.source(), confirmed.epoch());
    }
    if (chain != null) {
      chain.onReadBeyond(confirmed.ranges(), firstOwed, nowMillis);
      queueChainForSave(chain);
    }
  }

  /**
   * Adds a message that arrived before its lane was restored. What it says about other numbers is
   * ignored, as other members may be processing those.
   */
  public void addArrivalFromBeforeRestore(int lane, Received message, long nowMillis) {
    LaneNumber number = laneNumberOf(message);
    Stamp stamp = message.stamp().orElse(null);
    if (number != null && stamp != null && number.lane() == lane) {
      ChainSequenceTracker chain = findOrLoadChain(lane, stamp.source(), stamp.epoch(), nowMillis);
      chain = chain == null ? beginChain(number, stamp.source(), stamp.epoch()) : chain;
      chain.onMessageArrived(number.promisingNothing(), true, nowMillis);
    }
  }

  /** Whether messages before this one might have been acknowledged without a trace in the state. */
  private boolean mayFollowUnsavedAcknowledgements(int lane, boolean redelivered) {
    return redelivered && !lanesSavedBeforeEachAck.contains(lane);
  }

  /**
   * Notes that the previous owner of a restored lane used the store too. Redelivered messages are
   * then checked like new ones, since any acknowledged message between them would have been saved.
   */
  public void markSavedByPreviousOwner(int lane) {
    lanesSavedBeforeEachAck.add(lane);
  }

  /** Notes that the group may have read chains of a restored lane which the store does not have. */
  public void markIncompletelySaved(int lane) {
    lanesWithSavedChains.remove(lane);
  }

  /** A chain from memory or from the store; null if it is unknown. */
  private @Nullable ChainSequenceTracker findOrLoadChain(
      int lane, String source, long epoch, long nowMillis) {
    ChainSequenceTracker chain = chains.find(lane, source, epoch);
    if (chain != null || store == null || !restoredLanes.contains(lane)) {
      return chain;
    }
    Long absent = highestUnloadedEpochByLane.get(lane);
    ChainState state =
        absent == null || epoch > absent
            ? null
            : store.load(new Gap.Chain(topic, group, source, epoch, lane));
    return state == null ? null : restoreChain(lane, state, nowMillis, false);
  }

  private void onChainEvicted(ChainSequenceTracker chain) {
    highestUnloadedEpochByLane.merge(chain.lane, chain.epoch, Math::max);
    openGaps.onChainEvicted(chain, restoredLanes.contains(chain.lane));
    silentProducerDetector.remove(chain);
  }

  private ChainSequenceTracker beginChain(LaneNumber firstNumber, String source, long epoch) {
    int lane = firstNumber.lane();
    ChainSequenceTracker chain = newChainTracker(lane, source, epoch);
    if (firstNumber.opens() == 0
        && firstNumber.sequence() > 1
        && highestUnloadedEpochByLane.containsKey(lane)) {
      openGaps.reportForgottenChain(chain, firstNumber.sequence());
    }
    if (store != null) {
      store.onChainAdded(lane);
    }
    if (restoredLanes.contains(lane)) {
      chain.startTrackingCompleted();
    }
    if (lanesWithSavedChains.contains(lane)) {
      chain.skipBaselineSearch();
    }
    chains.add(chain);
    return chain;
  }

  private boolean supersedePreviousChain(ChainSequenceTracker chain, LaneNumber number) {
    long before = number.previousEpoch();
    ChainSequenceTracker previous =
        before == LaneNumber.NOT_KNOWN ? null : chains.find(chain.lane, chain.source, before);
    if (previous != null) {
      previous.supersededByNewerEpoch = true;
    }
    return previous != null;
  }

  private ChainSequenceTracker newChainTracker(int lane, String source, long epoch) {
    return new ChainSequenceTracker(lane, source, epoch, ++createdTrackerCount, openGaps);
  }

  /**
   * Stops expecting the numbers that would be reported next, because the broker removes messages on
   * purpose. Gaps that were reported stay open.
   */
  public void discardSuspectedGaps(long nowMillis) {
    openGaps.voidSuspectedRanges();
    keyGapDetector.reportOverdue(nowMillis, (_, _) -> {});
  }

  /** Returns what is to be reported now. Each item is returned only once. */
  public List<GapEvent> takeGapEvents(long nowMillis) {
    openGaps.reportOverdue(nowMillis - graceMillis, store != null && store.isBesideInbox());
    if (!keyGapDetector.isEmpty()) {
      keyGapDetector.reportOverdue(
          nowMillis - graceMillis,
          (id, range) -> {
            KeyNumbers missing = new KeyNumbers(id.key(), range.from(), range.to());
            Gap.Chain chain = new Gap.Chain(topic, group, id.source(), id.epoch(), id.lane());
            Instant since = Instant.ofEpochMilli(range.sinceMillis());
            openGaps.report(new Gap(chain, 0, 0, List.of(missing), since, State.GAP));
          });
    }
    return openGaps.takeEvents();
  }

  /**
   * Producers that stopped without being closed, each once. Call this only after everything that
   * the broker had until now has arrived.
   */
  public List<Silence> takeSilentProducers(long nowMillis) {
    return takeSilentProducers(nowMillis, _ -> true);
  }

  /** Producers that stopped without being closed, in lanes that were read to their ends. */
  public List<Silence> takeSilentProducers(long nowMillis, IntPredicate isLaneCaughtUp) {
    return silentProducerDetector.takeOverdue(nowMillis, isLaneCaughtUp, openGaps::toChainId);
  }

  /** What is missing now: reported gaps before suspected ones, the oldest first. */
  public List<Gap> openGaps() {
    return openGaps.all();
  }

  /** A counter that changes whenever {@linkplain #openGaps the open gaps} may have changed. */
  public long changeCount() {
    return openGaps.changeCount();
  }

  /** Brings the chain of a gap into memory, if it is only in the store. */
  public void loadChainOf(Gap gap, long nowMillis) {
    var _ = findOrLoadChain(gap.lane(), gap.source(), gap.epoch(), nowMillis);
  }

  /** Removes numbers that were repaired or dismissed from a gap; whether any was open. */
  public boolean closeGap(Gap gap, State closedState) {
    ChainSequenceTracker chain = chains.find(gap.lane(), gap.source(), gap.epoch());
    if (chain == null || !chain.closeMissingRange(gap.from(), gap.to(), closedState)) {
      return false;
    }
    queueChainForSave(chain);
    return true;
  }

  /** Drops the state of revoked and lost lanes. */
  public void forgetLanes(Set<Integer> lanes) {
    Set<Integer> gone = new HashSet<>(lanes);
    chains.removeIf(chain -> gone.contains(chain.lane));
    openGaps.forgetLanes(gone);
    silentProducerDetector.removeIf(chain -> gone.contains(chain.lane));
    keyGapDetector.forgetLanes(gone);
    restoredLanes.removeAll(gone);
    lanesWithSavedChains.removeAll(gone);
    lanesSavedBeforeEachAck.removeAll(gone);
    highestUnloadedEpochByLane.keySet().removeAll(gone);
    chainsToSave.removeIf(chain -> gone.contains(chain.lane));
  }

  /**
   * Restores the saved state of an assigned lane. If it has any, sequences that are not in it are
   * new. The grace period of missing numbers starts again, since messages of the previous owner may
   * have to be redelivered first.
   */
  public void restoreLane(int lane, List<ChainState> saved, long nowMillis) {
    restoreLane(lane, saved, nowMillis, false);
  }

  /**
   * Restores a lane that the broker passes from member to member with nothing in flight: the grace
   * period continues.
   */
  public void restoreRotatingLane(int lane, List<ChainState> saved, long nowMillis) {
    restoreLane(lane, saved, nowMillis, true);
  }

  private void restoreLane(
      int lane, List<ChainState> saved, long nowMillis, boolean continuesGracePeriod) {
    restoredLanes.add(lane);
    if (!saved.isEmpty()) {
      lanesWithSavedChains.add(lane);
    }
    List<ChainState> newestFirst = new ArrayList<>(saved);
    newestFirst.sort(Comparator.comparingLong(ChainState::epoch).reversed());
    for (int i = 0; i < newestFirst.size(); i++) {
      ChainState state = newestFirst.get(i);
      if (store == null
          || i < EAGERLY_RESTORED_CHAINS
          || ChainRetentionPolicy.hasMissingNumbers(state)) {
        restoreChain(lane, state, nowMillis, continuesGracePeriod);
      } else {
        highestUnloadedEpochByLane.merge(lane, state.epoch(), Math::max);
      }
    }
  }

  /**
   * Brings a saved chain into memory. Until a message arrives, it counts as the least recently
   * seen.
   */
  private ChainSequenceTracker restoreChain(
      int lane, ChainState state, long nowMillis, boolean continuesGracePeriod) {
    ChainSequenceTracker chain = newChainTracker(lane, state.source(), state.epoch());
    chain.restore(state, nowMillis, continuesGracePeriod);
    chains.add(chain);
    return chain;
  }

  /** Notes that the store has further chains of a restored lane, of any epoch. */
  public void markPartlyRestored(int lane) {
    lanesWithSavedChains.add(lane);
    highestUnloadedEpochByLane.put(lane, Long.MAX_VALUE);
  }

  /**
   * Records a finished message, before it is acknowledged.
   *
   * @param deadLetteredOrShed whether it was dead-lettered or diverted instead of processed
   */
  public void markCompleted(int lane, Received message, boolean deadLetteredOrShed) {
    ChainSequenceTracker chain = chainOf(lane, message);
    LaneNumber number = chain == null ? null : laneNumberOf(message);
    if (chain != null && number != null) {
      chain.markCompleted(number.sequence(), deadLetteredOrShed);
      queueChainForSave(chain);
    }
  }

  private void queueChainForSave(ChainSequenceTracker chain) {
    if (!chain.queuedForSave && restoredLanes.contains(chain.lane)) {
      chain.queuedForSave = true;
      chainsToSave.add(chain);
    }
  }

  /** The states that changed since the last call, by lane. */
  public Map<Integer, List<ChainState>> takeChangedStates() {
    if (chainsToSave.isEmpty()) {
      return Map.of();
    }
    Map<Integer, List<ChainState>> changed = new HashMap<>();
    for (ChainSequenceTracker chain : chainsToSave) {
      chain.queuedForSave = false;
      ChainState state = chain.hasUnsavedChanges ? chain.stateToSave() : null;
      if (state != null) {
        chain.hasUnsavedChanges = false;
        changed.computeIfAbsent(chain.lane, _ -> new ArrayList<>()).add(state);
      }
    }
    chainsToSave.clear();
    return changed;
  }

  /** Whether a message was finished before, as far as the state of its lane is saved. */
  public boolean isCompleted(int lane, Received message) {
    ChainSequenceTracker chain = chainOf(lane, message);
    LaneNumber number = chain == null ? null : laneNumberOf(message);
    return chain != null && number != null && chain.isCompleted(number.sequence());
  }

  private static @Nullable LaneNumber laneNumberOf(Received message) {
    Stamp stamp = message.stamp().orElse(null);
    return stamp == null ? null : stamp.lane();
  }

  private @Nullable ChainSequenceTracker chainOf(int lane, Received message) {
    Stamp stamp = message.stamp().orElse(null);
    LaneNumber number = laneNumberOf(message);
    return stamp == null || number == null || number.lane() != lane
        ? null
        : chains.find(number.lane(), stamp.source(), stamp.epoch());
  }
}
