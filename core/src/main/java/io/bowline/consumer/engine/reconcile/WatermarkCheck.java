// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.reconcile;

import io.bowline.consumer.engine.gap.LaneEndProofs;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.engine.WatermarkLedger;
import io.bowline.message.engine.ConfirmedNumbers;
import io.bowline.message.engine.NumberRangeSet;
import io.bowline.message.engine.RelayWatermark;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.repair.engine.SelfCheckSource;
import io.bowline.repair.engine.UnfinishedNumbers;
import io.bowline.transport.Backlog;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.LaneProbing;
import io.bowline.transport.engine.LogInspection;
import io.bowline.transport.engine.WatermarkTopics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.IntPredicate;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the watermarks of relays with a group's saved progress. A confirmed number that stays
 * unfinished may only wait, so it goes to the lane's owner only with proof that the lane was read
 * beyond it. Each member checks for itself, one check at a time. A failure is only logged.
 */
public final class WatermarkCheck {
  private static final Logger log = LoggerFactory.getLogger(WatermarkCheck.class);

  /** The time between two checks is this part of the reconciliation's interval. */
  private static final int CHECKS_PER_RECONCILIATION = 10;

  private static final Duration MIN_PAUSE = Duration.ofMillis(200);

  /** The default and longest pause, which is also the margin for the clocks of senders: 1 min. */
  private static final Duration MAX_PAUSE = Duration.ofMinutes(1);

  /** After a refusal, the watermarks' topic is left alone for so many checks. */
  private static final int CHECKS_AFTER_REFUSAL = 5;

  /**
   * A probe is repeated, or a backlog is read, after so many checks and whenever their count has
   * doubled. A probe can be lost too, or reach a member of 2.0.0, which logs it.
   */
  private static final int FIRST_REPETITION = 4;

  private static final int MAX_BACKLOG_READ = 200;
  private static final Duration BACKLOG_READ_TIMEOUT = Duration.ofSeconds(15);

  private final Connected broker;
  private final SteadyClock clock;
  private final String topic;
  private final String group;
  private final GapStore store;
  private final WatermarkLedger ledger;
  private final WatermarkReader reader;
  private final LaneEndProofs proofs;
  private final Duration pause;
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private Map<Gap.Chain, Suspect> suspects = Map.of();
  private long recordedSinceMillis;
  private long checkCount;
  private int checksUntilRead;
  private boolean canCountBacklog;
  private boolean hasLoggedRefusal;
  private volatile boolean closed;

  /** A watermark whose lowest unfinished number has been the same since a time. */
  private static final class Suspect {
    final ConfirmedNumbers watermark;
    final long lowestUnfinished;
    final long sinceNanos;

    /** How many checks have looked for its proof. */
    int attempts;

    /** On a broker with positions, an end of its lane that lies behind its messages. */
    long endOfLane = Long.MAX_VALUE;

    Suspect(ConfirmedNumbers watermark, long lowestUnfinished, long sinceNanos) {
      this.watermark = watermark;
      this.lowestUnfinished = lowestUnfinished;
      this.sinceNanos = sinceNanos;
    }

    boolean isRepetitionDue() {
      return attempts >= FIRST_REPETITION && Integer.bitCount(attempts) == 1;
    }
  }

  private WatermarkCheck(
      Connected broker,
      ConsumerSettings settings,
      GapStore store,
      LaneEndProofs proofs,
      Duration pause) {
    this.broker = broker;
    this.clock = broker.machine().newClock();
    this.topic = settings.topic();
    this.group = settings.group();
    this.store = store;
    this.ledger = new WatermarkLedger(store, topic, group);
    this.reader = new WatermarkReader(broker, topic, group, ledger, () -> closed);
    this.proofs = proofs;
    this.pause = pause;
  }

  /**
   * Starts the checks if the consumer has a SQL inbox and its gap store, and returns what ends
   * them.
   */
  public static Runnable start(Connected broker, ConsumerSettings settings, LaneEndProofs proofs) {
    GapStore store = settings.arrival().gaps().store();
    Duration interval =
        SelfCheckScheduler.sourceOf(settings)
            .map(SelfCheckSource::checkInterval)
            .orElse(Duration.ZERO);
    if (store == null
        || interval.isZero()
        || broker.isInMemory()
        || !settings.arrival().gaps().storeChoice().isBesideInbox()) {
      return () -> {};
    }
    Duration pause =
        Duration.ofMillis(
            Math.clamp(
                interval.dividedBy(CHECKS_PER_RECONCILIATION).toMillis(),
                MIN_PAUSE.toMillis(),
                MAX_PAUSE.toMillis()));
    WatermarkCheck check = new WatermarkCheck(broker, settings, store, proofs, pause);
    Future<?> checks =
        Threads.repeat(broker.state().checkThreads().watermarks(), pause, check::runLoggingFailure);
    return () -> {
      check.closed = true;
      checks.cancel(false);
    };
  }

  private void runLoggingFailure() {
    try {
      if (isComparable()) {
        readWatermarks();
        proveLaneEnds(updateSuspects());
      }
    } catch (RuntimeException failure) {
      if (!closed && isRefusal(failure)) {
        throttledLog.warn(
            "Group {} of {} cannot find out whether confirmed messages are lost or only wait. Give"
                + " it the rights that the broker's page in docs/operation names. {}",
            group,
            topic,
            failure.getMessage());
      } else {
        log.debug("The watermarks of group {} of {} cannot be checked now", group, topic, failure);
      }
    }
  }

  private static boolean isRefusal(RuntimeException failure) {
    return failure instanceof TransportException transport
        && transport.verdict() == Verdict.REFUSED;
  }

  /** Decides once for each subscription, and notes its start in the ledger. */
  private boolean isComparable() {
    long since = proofs.savingSinceMillis();
    if (since == 0 || since == recordedSinceMillis) {
      return since != 0;
    }
    if (!probing().map(lanes -> lanes.canProbe(topic, group)).orElse(true) || isCompacted()) {
      return false;
    }
    ledger.recordStart(BrokerIdentity.fetchFingerprint(broker), since, pause);
    recordedSinceMillis = since;
    return true;
  }

  private Optional<LaneProbing> probing() {
    return broker.transport().capability(LaneProbing.class);
  }

  private boolean isCompacted() {
    return broker.transport().admin() instanceof LogInspection logs
        && logs.isKnownToBeCompacted(topic);
  }

  private void readWatermarks() {
    if (checksUntilRead > 0) {
      checksUntilRead--;
      return;
    }
    try {
      if (!canCountBacklog) {
        // Without it nothing can be proven, and the sources must not look compared.
        var _ = broker.transport().admin().backlog(topic, group);
        canCountBacklog = true;
      }
      reader.readAndSave();
    } catch (TransportException failure) {
      if (closed || !isRefusal(failure)) {
        throw failure;
      }
      checksUntilRead = CHECKS_AFTER_REFUSAL;
      if (!hasLoggedRefusal) {
        hasLoggedRefusal = true;
        log.info(
            "Group {} of {} reads no watermarks, so it notices the loss of a lane's last messages"
                + " only with the sender's database. Run ensure for that topic, and let this"
                + " service count its backlog and read {} as group {}. {}",
            group,
            topic,
            WatermarkTopics.nameFor(topic),
            WatermarkTopics.nameFor(group),
            failure.getMessage());
      }
    }
  }

  /**
   * Returns the suspects that have made no progress since an earlier check. Now and then it adds
   * the chains with open gaps: where only a delivery gives a lane its owner, nobody would show them
   * after a restart.
   */
  private List<Suspect> updateSuspects() {
    List<ConfirmedNumbers> watermarks = ledger.readWatermarks();
    if (watermarks.isEmpty()) {
      return List.of();
    }
    Map<Integer, List<ChainState>> progress = store.read(topic, group);
    ToLongFunction<Gap.Chain> firstOwed = ledger.readFirstOwedNumbers(progress);
    Map<Gap.Chain, ChainState> states = new HashMap<>();
    progress.forEach((lane, chains) ->
        chains.forEach(
            one -> states.put(new Gap.Chain(topic, group, one.source(), one.epoch(), lane), one)));
    Map<Gap.Chain, Suspect> current = new HashMap<>();
    List<Suspect> unchanged = new ArrayList<>();
    boolean revisitsGaps = checkCount++ % CHECKS_PER_RECONCILIATION == 0;
    for (ConfirmedNumbers watermark : watermarks) {
      Gap.Chain chain =
          new Gap.Chain(topic, group, watermark.source(), watermark.epoch(), watermark.lane());
      ChainState state = states.get(chain);
      NumberRangeSet unfinished =
          UnfinishedNumbers.of(watermark, state, firstOwed.applyAsLong(chain));
      if (revisitsGaps
          && unfinished.isEmpty()
          && state != null
          && state.missing().stream().anyMatch(ChainState.Absent::told)) {
        Suspect reported = new Suspect(watermark, 0, clock.nanos());
        reported.attempts = FIRST_REPETITION; // a lane with messages has an owner anyway
        unchanged.add(reported);
      }
      if (unfinished.isEmpty()) {
        continue;
      }
      Suspect earlier = suspects.get(chain);
      if (earlier != null && earlier.lowestUnfinished == unfinished.rangeStart(0)) {
        current.put(chain, earlier);
        unchanged.add(earlier);
      } else {
        current.put(chain, new Suspect(watermark, unfinished.rangeStart(0), clock.nanos()));
      }
    }
    suspects = current;
    return unchanged;
  }

  private void proveLaneEnds(List<Suspect> unchanged) {
    if (unchanged.isEmpty() || closed || isCompacted()) {
      return;
    }
    if (broker.transport().admin() instanceof LogInspection logs) {
      proveByPositions(unchanged, logs.findUnreadPositions(topic, group));
      return;
    }
    int lanes = broker.transport().countLanes(topic);
    long askedAtNanos = clock.nanos();
    Backlog backlog = broker.transport().admin().backlogWithAge(topic, group);
    Optional<LaneProbing> probing = probing();
    IntPredicate isLaneDrained =
        probing.isEmpty() && unchanged.stream().anyMatch(Suspect::isRepetitionDue)
            ? findDrainedLanes(backlog)
            : _ -> false;
    for (Suspect suspect : unchanged) {
      int lane = suspect.watermark.lane();
      if (lane >= lanes) {
        continue;
      }
      boolean isEmpty = backlog.lanes().getOrDefault(lane, backlog.messages()) == 0;
      if (probing.isPresent()) {
        probeIfDue(suspect, isEmpty, probing.get());
      } else if (countsAll(backlog)
          && (isEmpty
              || isLaneDrained.test(lane)
              || isNewerThan(backlog, Duration.ofNanos(askedAtNanos - suspect.sinceNanos)))) {
        proofs.add(suspect.watermark);
      }
      suspect.attempts++;
    }
  }

  /** Reads a small backlog that is not counted by lanes, since it may all be behind one message. */
  private IntPredicate findDrainedLanes(Backlog backlog) {
    if (backlog.messages() == 0
        || backlog.messages() > MAX_BACKLOG_READ
        || !backlog.heldBack().isEmpty()) {
      return _ -> false;
    }
    Set<Integer> waiting = new HashSet<>();
    long deadline = clock.nanos() + BACKLOG_READ_TIMEOUT.toNanos();
    try (BacklogCursor cursor = broker.transport().admin().browse(topic, group).orElseThrow()) {
      while (!cursor.isAtEnd()) {
        if (closed || clock.nanos() - deadline > 0) {
          return _ -> false;
        }
        cursor.next(MIN_PAUSE).forEach(delivery -> waiting.add(delivery.lane()));
      }
      return lane -> !waiting.contains(lane);
    }
  }

  private void proveByPositions(List<Suspect> unchanged, Map<Integer, LogInspection.Unread> lanes) {
    for (Suspect suspect : unchanged) {
      LogInspection.Unread unread = lanes.get(suspect.watermark.lane());
      if (unread != null) {
        suspect.endOfLane = Math.min(suspect.endOfLane, unread.end());
        if (unread.first() >= suspect.endOfLane) {
          proofs.add(suspect.watermark);
        }
      }
    }
  }

  private void probeIfDue(Suspect suspect, boolean isLaneEmpty, LaneProbing probing) {
    if (suspect.attempts == 0 || (isLaneEmpty && suspect.isRepetitionDue())) {
      for (String header : new RelayWatermark(topic, List.of(suspect.watermark)).toHeaders()) {
        probing.sendProbe(topic, group, suspect.watermark.lane(), header);
      }
    }
  }

  private static boolean countsAll(Backlog backlog) {
    return backlog.quality() == Backlog.Quality.EXACT
        || backlog.quality() == Backlog.Quality.AT_MOST;
  }

  /** A busy lane is never empty. It was read far enough if all that waits was stored later. */
  private boolean isNewerThan(Backlog backlog, Duration ageOfWatermark) {
    return backlog.heldBack().isEmpty()
        && backlog.age().filter(age -> age.plus(pause).compareTo(ageOfWatermark) < 0).isPresent();
  }
}
