// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;

/**
 * One run of the reconciliation inside a service. It judges the unsettled messages again, and then
 * what was sent since the last run. It resends nothing, and receives from no queue. Confined to one
 * thread.
 */
public final class SelfCheckRun {
  /** The most unsettled ids that are stored. The span of any further one is judged again. */
  static final int MAX_UNSETTLED = 20_000;

  /** The most ids from before the group's start that are stored, so that losses keep their room. */
  private static final int MAX_EARLIER = MAX_UNSETTLED / 2;

  /** How far a sender's first run looks back, and how much of its time is judged in one piece. */
  private static final long SLICE_MILLIS = Duration.ofHours(1).toMillis();

  /** A run that catches up begins no further piece after this time. */
  private static final long MAX_WORK_MILLIS = Duration.ofMinutes(5).toMillis();

  private final Connected broker;
  private final Receiver receiver;
  private final SelfCheckStore store;
  private final boolean wantsEarlierMessages;
  private final BooleanSupplier isCancelled;
  private final Map<String, MessageVerdict> unsettled = new HashMap<>();
  private final Set<String> judgedAgain = new HashSet<>();
  private final Losses losses = new Losses();

  private Map<String, MessageVerdict> earlierVerdicts = Map.of();

  /** When the first message of the current span was sent whose id was not stored. */
  private long firstUnstoredAt;

  private long storedEarlier;
  private boolean hasDoubt;

  /** The lost messages of a run. */
  public static final class Losses {
    private static final int MAX_NAMED = 10;

    private final IdSet counted = new IdSet();
    private final List<String> firstIds = new ArrayList<>();
    private final List<String> unknownToSender = new ArrayList<>();
    private final List<String> stillUndecided = new ArrayList<>();
    private final Map<SeenSource, Boolean> sources = new LinkedHashMap<>();
    private Optional<String> letterRefusal = Optional.empty();
    private long count;
    private long olderThanGroup;

    private void add(String id, MessageVerdict verdict) {
      if (verdict == MessageVerdict.UNKNOWN_TO_SENDER && unknownToSender.size() < MAX_NAMED) {
        unknownToSender.add(id);
      } else if (lacksEffect(verdict) && !counted.contains(id)) {
        counted.add(id);
        if (count++ < MAX_NAMED) {
          firstIds.add(id);
        }
      }
    }

    /** How many messages have no effect, and will have none without a repair. */
    public long count() {
      return count;
    }

    /** How many messages have no inbox row, and were sent before the group began. */
    public long olderThanGroup() {
      return olderThanGroup;
    }

    /** The group's sources, each with whether it was compared before, and sends uncompared now. */
    public Map<SeenSource, Boolean> sources() {
      return Collections.unmodifiableMap(sources);
    }

    /** As {@link Reconciliation#findLetterRefusal}, if a verdict is in doubt. */
    public Optional<String> letterRefusal() {
      return letterRefusal;
    }

    public List<String> firstIds() {
      return List.copyOf(firstIds);
    }

    /**
     * The first ids that were unsettled before, and are undecided although no backlog hides them.
     */
    public List<String> stillUndecided() {
      return List.copyOf(stillUndecided);
    }

    /** The first ids of effects whose messages their sender does not know. */
    public List<String> unknownToSender() {
      return List.copyOf(unknownToSender);
    }
  }

  /**
   * Prepares a run.
   *
   * @param wantsEarlierMessages false if the user has chosen where the group starts
   * @param isCancelled ends the run with a {@link CancellationException}
   */
  public SelfCheckRun(
      Connected broker,
      Receiver receiver,
      SelfCheckStore store,
      boolean wantsEarlierMessages,
      BooleanSupplier isCancelled) {
    this.broker = broker;
    this.receiver = receiver;
    this.store = store;
    this.wantsEarlierMessages = wantsEarlierMessages;
    this.isCancelled = isCancelled;
  }

  /** Whether a verdict belongs into the count of missing messages. */
  public static boolean lacksEffect(MessageVerdict verdict) {
    return verdict == MessageVerdict.MISSING || verdict == MessageVerdict.REUSED_ID;
  }

  /** Whether a stored verdict is counted until its message takes effect or is dismissed. */
  public static boolean needsOperator(MessageVerdict stored) {
    return lacksEffect(stored) || stored == MessageVerdict.OLDER_THAN_GROUP;
  }

  /**
   * Judges the messages, and saves the result. After a failure nothing is saved.
   *
   * @param senders by their names
   * @param settleTime younger messages are left to the next run
   * @param positions the same for all runs of a replica
   * @throws RepairRefused as {@link GroupRepair#beginJudging}
   */
  public Losses judgeAndSave(
      Map<String, Sender> senders, Duration settleTime, LogPositions positions) {
    SelfCheckStore.State before = store.readState();
    earlierVerdicts = before.unsettled();
    long deadline = broker.machine().newClock().millis() + MAX_WORK_MILLIS;
    Reconciliation run =
        Reconciliation.begin(
            broker,
            receiver,
            List.copyOf(senders.values()),
            new Reconciliation.Options(false, false, Progress.NONE, positions));
    senders
        .values()
        .forEach(
            sender -> run.judgeIds(sender, before.unsettled().keySet(), this::recordJudgedAgain));
    keepLossesOfPurgedMessages(before.unsettled());
    Map<String, Long> checkedUntil = new HashMap<>(before.checkedUntil());
    senders.forEach((name, sender) -> {
      long until = run.beganAt(sender) - settleTime.toMillis();
      long since = checkedUntil.getOrDefault(name, until - SLICE_MILLIS);
      checkedUntil.put(name, judgeSlices(run, sender, since, until, deadline));
    });
    run.judgeOtherLetters(judged -> {
      hasDoubt |= judged.verdict().severity() == MessageVerdict.Severity.DOUBT;
      losses.add(store.toStoredId(judged.id()), judged.verdict());
    });
    run.judgeOpenGaps(false).forEach(gap -> gap.closeIfSettled(receiver.gaps()));
    losses.letterRefusal = run.findLetterRefusal().filter(_ -> hasDoubt);
    return save(
        before,
        new SelfCheckStore.State(checkedUntil, unsettled),
        senders.values(),
        OptionalLong.of(losses.count));
  }

  /** Saves a run that could judge no message. Earlier losses stay. */
  public Losses saveSourcesOnly() {
    SelfCheckStore.State before = store.readState();
    return save(before, before, List.of(), countStoredLosses(before));
  }

  /** Empty if there is none. */
  public static OptionalLong countStoredLosses(SelfCheckStore.State state) {
    long lost = state.unsettled().values().stream().filter(SelfCheckRun::lacksEffect).count();
    return lost > 0 ? OptionalLong.of(lost) : OptionalLong.empty();
  }

  /** A run with a blind spot that an operator can remove does not count as complete. */
  private Losses save(
      SelfCheckStore.State before,
      SelfCheckStore.State after,
      Collection<Sender> senders,
      OptionalLong missing) {
    Map<String, Long> times = new HashMap<>(after.checkedUntil());
    SourceHistory history = new SourceHistory(store, times, receiver.effects().queryNowMillis());
    history
        .readAndRecord(receiver, senders)
        .forEach(one -> losses.sources.put(one, history.hasLapsed(one)));
    boolean isComplete = losses.letterRefusal.isEmpty() && !losses.sources.containsValue(true);
    store.saveRun(before, new SelfCheckStore.State(times, after.unsettled()), missing, isComplete);
    return losses;
  }

  /** Returns the time from which the next run goes on. */
  private long judgeSlices(
      Reconciliation run, Sender sender, long since, long until, long deadline) {
    firstUnstoredAt = Long.MAX_VALUE;
    long reached = since;
    do {
      long end = Math.max(reached, Math.min(until, reached + SLICE_MILLIS));
      run.judgeSpan(sender, reached, end, this::record);
      reached = end;
    } while (reached < until && broker.machine().newClock().millis() < deadline);
    return Math.max(since, Math.min(reached, firstUnstoredAt));
  }

  private void recordJudgedAgain(JudgedMessage judged) {
    judgedAgain.add(store.toStoredId(judged.id()));
    if (verdictOf(judged) == MessageVerdict.UNDECIDED
        && !judged.isBehindBacklog()
        && losses.stillUndecided.size() < Losses.MAX_NAMED) {
      losses.stillUndecided.add(judged.id());
    }
    record(judged);
  }

  /** A proof of a loss stands, although this replica or this moment cannot repeat it. */
  private MessageVerdict verdictOf(JudgedMessage judged) {
    return (judged.verdict() == MessageVerdict.UNDECIDED
                || judged.verdict() == MessageVerdict.ON_ITS_WAY)
            && earlierVerdicts.get(store.toStoredId(judged.id())) == MessageVerdict.MISSING
        ? MessageVerdict.MISSING
        : judged.verdict();
  }

  private void record(JudgedMessage judged) {
    if (isCancelled.getAsBoolean()) {
      throw new CancellationException("The consumer is closed");
    }
    MessageVerdict verdict = verdictOf(judged);
    hasDoubt |= verdict.severity() == MessageVerdict.Severity.DOUBT;
    if (verdict == MessageVerdict.OLDER_THAN_GROUP) {
      losses.olderThanGroup++;
    }
    if (judged.neverArrived() && wantsEarlierMessages && storedEarlier++ < MAX_EARLIER) {
      unsettled.putIfAbsent(store.toStoredId(judged.id()), verdict);
    }
    if (verdict.severity() == MessageVerdict.Severity.SETTLED) {
      return;
    }
    String id = store.toStoredId(judged.id());
    losses.add(id, verdict);
    // A recorded letter is judged at each run anyway, and only the inbox has an unknown message.
    if (judged.letter() != null || verdict == MessageVerdict.UNKNOWN_TO_SENDER) {
      return;
    }
    if (unsettled.size() < MAX_UNSETTLED || unsettled.containsKey(id)) {
      unsettled.merge(id, verdict, (one, other) -> one.compareTo(other) >= 0 ? one : other);
    } else {
      firstUnstoredAt = Math.min(firstUnstoredAt, judged.at());
    }
  }

  /** A lost message stays lost when its sender no longer keeps it. */
  private void keepLossesOfPurgedMessages(Map<String, MessageVerdict> earlier) {
    Map<String, MessageVerdict> lost = new HashMap<>(earlier);
    lost.keySet().removeAll(judgedAgain);
    lost.values().removeIf(verdict -> !needsOperator(verdict));
    for (List<String> some : Reconciliation.partition(List.copyOf(lost.keySet()))) {
      receiver.effects().find(some).keySet().stream()
          .filter(id -> lost.get(id) != MessageVerdict.REUSED_ID)
          .forEach(lost::remove);
    }
    unsettled.putAll(lost);
    lost.forEach(losses::add);
  }
}
