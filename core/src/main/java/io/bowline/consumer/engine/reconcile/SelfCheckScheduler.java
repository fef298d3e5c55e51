// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.reconcile;

import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.retrystore.RetryStoreSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.engine.Durations;
import io.bowline.engine.StartAnswers;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.gap.GapStore;
import io.bowline.repair.engine.LogPositions;
import io.bowline.repair.engine.Receiver;
import io.bowline.repair.engine.RecordedLetters.Fate;
import io.bowline.repair.engine.RepairConditions;
import io.bowline.repair.engine.RepairRefused;
import io.bowline.repair.engine.SelfCheckRun;
import io.bowline.repair.engine.SelfCheckSource;
import io.bowline.repair.engine.SelfCheckStore;
import io.bowline.repair.engine.Sender;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a group reconcile itself. Each replica reads the shared result, and the first that finds a
 * run due does it. A failure is only logged. Thread-safe.
 */
public final class SelfCheckScheduler {
  private static final Logger log = LoggerFactory.getLogger(SelfCheckScheduler.class);

  /** How often the result is read, and how old a message must be to be judged: 1 minute. */
  private static final Duration MAX_PAUSE = Duration.ofMinutes(1);

  /** A check is late after so many intervals, which is an hour by default. */
  private static final int INTERVALS_UNTIL_LATE = 6;

  private final Connected broker;
  private final SteadyClock clock;
  private final ConsumerSettings settings;
  private final SelfCheckSource source;
  private final SelfCheckStore store;
  private final ConsumerMeters meters;
  private final SelfCheckLog findings;
  private final LogPositions positions = new LogPositions();
  private final Duration interval;
  private final Duration pause;
  private volatile double missing = Double.NaN;
  private volatile long missingEarlier;
  private volatile long checkedAtNanos;

  /**
   * Whether this replica's last run left messages undecided, which their lane's owner may decide.
   */
  private volatile boolean yieldsNextRun;

  private boolean hasGauges;
  private boolean closed;
  private @Nullable Future<?> nextStep;

  private SelfCheckScheduler(
      Connected broker, ConsumerSettings settings, SelfCheckSource source, ConsumerMeters meters) {
    this.broker = broker;
    this.clock = broker.machine().newClock();
    this.settings = settings;
    this.source = source;
    this.store = source.openCheckStore(settings.topic());
    this.meters = meters;
    this.findings =
        new SelfCheckLog(log, settings.topic(), settings.group(), source.countSenderDatabases());
    this.interval = source.checkInterval();
    this.pause = Durations.min(interval, MAX_PAUSE);
  }

  /** Starts the checks if the consumer can have them, and returns what ends them. */
  public static Runnable start(Connected broker, ConsumerSettings settings, ConsumerMeters meters) {
    Optional<SelfCheckSource> source =
        sourceOf(settings).filter(_ -> reasonForNone(settings).isEmpty());
    if (source.isEmpty()) {
      return () -> {};
    }
    SelfCheckScheduler scheduler = new SelfCheckScheduler(broker, settings, source.get(), meters);
    scheduler.scheduleStep(scheduler.pause);
    return scheduler::close;
  }

  static Optional<SelfCheckSource> sourceOf(ConsumerSettings settings) {
    return settings
        .invocation()
        .handlerStores()
        .ledger()
        .flatMap(ledger -> ledger.capability(SelfCheckSource.class));
  }

  /** Why a consumer with a SQL inbox is not reconciled, as far as its start can know. */
  public static Optional<String> reasonForNone(ConsumerSettings settings) {
    Optional<SelfCheckSource> source = sourceOf(settings);
    if (source.isEmpty()) {
      return Optional.empty();
    }
    if (source.get().checkInterval().isZero()) {
      return Optional.of("it is turned off");
    }
    if (settings.invocation().identity().idHeader() != null) {
      return Optional.of("its ids come from a header");
    }
    return settings.arrival().gaps().store() == null
        ? Optional.of("it has no gap store")
        : Optional.empty();
  }

  private synchronized void scheduleStep(Duration delay) {
    if (!closed) {
      nextStep = broker.state().checkThreads().scheduleReconciliation(this::runStep, delay);
    }
  }

  private void runStep() {
    Duration delay = pause;
    try {
      StartAnswers.shareAmongTasksOfThread(pause);
      delay = store.readStatus().map(this::runIfDueAndPublish).orElse(interval);
    } catch (RuntimeException | Error failure) {
      if (!isClosed()) {
        findings.logFailure(failure);
      }
    } finally {
      scheduleStep(delay);
    }
  }

  /** Returns the pause before the next step. */
  private Duration runIfDueAndPublish(SelfCheckStore.Status seen) {
    SelfCheckStore.Status status = seen;
    publish(seen);
    long dueAt = seen.dueAt() + (yieldsNextRun ? pause.toMillis() : 0);
    if (dueAt <= seen.now() && store.tryClaimRun(seen, seen.now() + interval.toMillis())) {
      runCheck(seen.missing().orElse(0) > 0);
      status = store.readStatus().orElse(seen);
      publish(status);
    }
    // Without a sender nothing can change before the next run, unless one is under way.
    boolean isIdle =
        status.missing().isEmpty() && status.checkedAt() > status.dueAt() - interval.toMillis();
    return isIdle
        ? Duration.ofMillis(Math.max(pause.toMillis(), status.dueAt() - status.now()))
        : pause;
  }

  private void runCheck(boolean hadLosses) {
    GapStore gaps = settings.arrival().gaps().store();
    if (gaps == null) {
      findings.logNotChecked("It has no gap store, since its group reads two brokers");
      SelfCheckStore.State state = store.readState();
      store.saveRun(state, state, SelfCheckRun.countStoredLosses(state), true);
      return;
    }
    RetryStoreSettings retries = settings.diversion().retryStore();
    Receiver receiver =
        source.openReceiver(
            settings.topic(), settings.group(), gaps, retries == null ? null : retries.store());
    SelfCheckRun run =
        new SelfCheckRun(
            broker, receiver, store, settings.arrival().groupStart() == null, this::isClosed);
    SelfCheckRun.Losses losses;
    try {
      losses = run.judgeAndSave(findSendersOnThisBroker(receiver, hadLosses), pause, positions);
    } catch (RepairRefused refused) {
      findings.logNotChecked(String.valueOf(refused.getMessage()));
      losses = run.saveSourcesOnly();
    }
    yieldsNextRun = !losses.stillUndecided().isEmpty();
    findings.logResult(losses);
  }

  /** Losses and recorded dead letters are followed up without a sender too. */
  private Map<String, Sender> findSendersOnThisBroker(Receiver receiver, boolean hadLosses) {
    Map<String, Sender> senders = new LinkedHashMap<>();
    RepairRefused refusal =
        new RepairRefused(
            "No outbox in its databases keeps messages of that topic. To name the database of a"
                + " sender, call reconcileWith, or in Spring set bowline.inbox.senders");
    for (Map.Entry<String, Sender> found : source.findSenders(settings.topic()).entrySet()) {
      try {
        RepairConditions.requireBroker(
            broker, settings.topic(), settings.group(), null, List.of(found.getValue()));
        senders.put(found.getKey(), found.getValue());
      } catch (RepairRefused refused) {
        findings.logNotChecked(String.valueOf(refused.getMessage()));
        refusal = refused;
      }
    }
    if (senders.isEmpty() && !hadLosses && !hasOpenLetters(receiver)) {
      throw refusal;
    }
    return senders;
  }

  private static boolean hasOpenLetters(Receiver receiver) {
    Set<Fate> fates = EnumSet.noneOf(Fate.class);
    receiver.letters().forEachPage(page -> page.forEach(letter -> fates.add(letter.fate())));
    return fates.contains(Fate.OPEN);
  }

  private void publish(SelfCheckStore.Status status) {
    Duration age =
        Duration.ofMillis(status.checkedAt() == 0 ? 0 : status.now() - status.checkedAt());
    boolean isLate = age.compareTo(interval.multipliedBy(INTERVALS_UNTIL_LATE)) > 0;
    checkedAtNanos = clock.nanos() - age.toNanos();
    missing = status.missing().isPresent() ? status.missing().getAsLong() : Double.NaN;
    missingEarlier = status.earlier();
    // After a long stop, the first run is still to come.
    if (isLate && status.dueAt() > status.now()) {
      findings.logLateness(age);
    }
    if (status.missing().isPresent() || status.earlier() > 0 || isLate) {
      registerGauges();
    }
  }

  private synchronized void registerGauges() {
    if (hasGauges || closed) {
      return;
    }
    hasGauges = true;
    meters.registerGroupWideGauge(
        "bowline.consumer.missing",
        "messages",
        "Sent messages that the group's own reconciliation has found lost",
        () -> missing);
    meters.registerGroupWideGauge(
        "bowline.consumer.missing.earlier",
        "messages",
        "Messages from before the group's first start that it has never received",
        () -> missingEarlier);
    meters.registerGroupWideGauge(
        "bowline.consumer.reconciled.age",
        "seconds",
        "How long ago the group's own reconciliation last completed",
        () -> (clock.nanos() - checkedAtNanos) / 1e9);
  }

  private synchronized boolean isClosed() {
    return closed;
  }

  private synchronized void close() {
    closed = true;
    if (nextStep != null) {
      nextStep.cancel(false);
    }
  }
}
