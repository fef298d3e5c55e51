// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.engine.AtRisk;
import io.bowline.engine.LastMeasurement;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Plural;
import io.bowline.engine.Purging;
import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.store.LeaseOwner;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.RelayBrokerChangeHold;
import io.bowline.outbox.OutboxHealth;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.OutboxStore.Listening;
import io.bowline.outbox.Pending;
import io.bowline.outbox.engine.deleting.ConfirmedRowDeleter;
import io.bowline.outbox.engine.deleting.SentLaneNumberRecorder;
import io.bowline.outbox.engine.lane.OutboxMeters;
import io.bowline.outbox.engine.lane.RelayLane;
import io.bowline.outbox.engine.lane.RelayLaneContext;
import io.bowline.outbox.engine.lane.RelayLaneExecutors;
import io.bowline.outbox.engine.lane.RelayLeaseValidity;
import io.bowline.outbox.engine.lane.RelayMemoryLimit;
import io.bowline.outbox.engine.lane.RelayWarningLog;
import io.bowline.outbox.engine.lane.RowSendDispatcher;
import io.bowline.outbox.engine.leases.RelayLeaseCoordinator;
import io.bowline.outbox.engine.reading.OutboxBatchReader;
import io.bowline.outbox.engine.reading.OutboxReadScheduler;
import io.bowline.outbox.engine.reading.RelayReadLoop;
import io.bowline.outbox.engine.sending.OutboxRowSender;
import io.bowline.outbox.engine.sending.RelayBrokerReachability;
import io.bowline.outbox.engine.sending.RelayDestinationRegistry;
import io.bowline.outbox.engine.sending.RelaySendStall;
import io.bowline.outbox.engine.sending.UnroutableKeyRetrier;
import io.bowline.outbox.engine.store.CheckedAtRelayStart;
import io.bowline.outbox.engine.store.OutboxAgeMeters;
import io.bowline.outbox.engine.store.RecordedChains;
import io.bowline.producer.engine.RelayProducer;
import io.bowline.sequence.SequenceKey;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor.DiscardPolicy;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads of a relay. Three last: one renews leases and shares lanes, one reads new messages,
 * and one is a timer that never waits for the store. The others end when they are idle: a pool
 * processes lanes and deletes rows, two count rows and release scheduled ones, and further ones
 * wait for the producer on behalf of one destination each.
 */
public final class RelayEngine implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(OutboxRelay.class);

  /** The most keys that health names as the reason of an old outbox. */
  private static final int MAX_HOT_KEYS = 3;

  /**
   * The most threads that may block in sends, one for each lane of a topic; further lanes wait for
   * a thread.
   */
  private static final int MAX_SENDER_THREADS = 512;

  /** How often per lease duration the relay checks whether its leases have expired. */
  private static final int EXPIRY_CHECKS_PER_LEASE = 10;

  /** How long the thread of a periodic store call stays alive after that call has returned. */
  private static final long PERIODIC_THREAD_KEEP_ALIVE_MILLIS = 20;

  /** The longest default close, which is less than the 30 s that Kubernetes grants. */
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(25);

  private final OutboxStore store;
  private final String outboxLabel;
  private final RelayProducer producer;
  private final Transport transport;
  private final Duration leaseDuration;
  private final Duration warnAfter;
  private final String relayId;
  private final Machine machine;
  private final SteadyClock clock;
  private final ThreadPoolExecutor lanePool;
  private final ExecutorService leaseRenewer;
  private final ScheduledExecutorService timer;
  private final ThreadPoolExecutor periodicStoreCallPool;
  private final ExecutorService readerExecutor;
  private final ThreadPoolExecutor senderPool;
  private final OutboxMeters meters;
  private final OutboxAgeMeters ageMeters;
  private final RelayBrokerChangeHold brokerChangeHold;
  private final OutboxReadScheduler readScheduler;
  private final RelayDestinationRegistry destinations;
  private final RelayBrokerReachability brokerReachability;
  private final RelayWarningLog relayLog;
  private final RelayReadLoop reader;
  private final ConfirmedRowDeleter rowDeleter;
  private final DueMessageReleaser scheduledMessageReleaser;
  private final OutboxBacklogCounter backlogCounter;
  private final UnservedOutboxCheck unservedOutboxCheck;
  private final UnroutableKeyRetrier unroutableKeyRetrier;
  private final AtomicBoolean routeProbeRunning = new AtomicBoolean();
  private final RelayLeaseCoordinator leases;
  private final @Nullable RelayWatermarkPublisher watermarks;
  private final List<RelayLane> lanes = new ArrayList<>();
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private final LeaseOwner leaseOwner = new LeaseOwner();
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile boolean closing;
  private @Nullable Listening appendListener;

  private RelayEngine(RelaySettings settings, RelayProducer producer) {
    this.store = settings.store();
    this.outboxLabel = settings.label();
    this.producer = producer;
    this.transport = settings.producer().broker().transport();
    this.leaseDuration = settings.leaseDuration();
    this.warnAfter = settings.degradedAfterAge();
    this.machine = settings.producer().broker().machine();
    this.clock = machine.newClock();
    this.relayId = new UUID(machine.random().nextLong(), machine.random().nextLong()).toString();
    this.lanePool =
        machine.pool(settings.laneThreadCount(), threadFactoryFor("lane"), new DiscardPolicy());
    this.leaseRenewer = machine.pool(1, threadFactoryFor("leases"), new DiscardPolicy());
    this.timer = machine.timer(threadFactoryFor("timer"), true);
    // The pool has two threads for each of the two periodic calls, since a thread that is
    // ending still counts against its size.
    this.periodicStoreCallPool = machine.pool(4, threadFactoryFor("periodic"), new DiscardPolicy());
    periodicStoreCallPool.setKeepAliveTime(
        PERIODIC_THREAD_KEEP_ALIVE_MILLIS, TimeUnit.MILLISECONDS);
    this.scheduledMessageReleaser = new DueMessageReleaser(outboxLabel, store, clock::nanos);

    this.backlogCounter = new OutboxBacklogCounter(store, clock::nanos);
    this.unservedOutboxCheck =
        new UnservedOutboxCheck(
            PlacementStore.of(store)
                .filter(_ -> !settings.producer().broker().isInMemory())
                .map(PlacementStore::inspector),
            store.name(),
            outboxLabel,
            clock::nanos);
    this.unroutableKeyRetrier = new UnroutableKeyRetrier(outboxLabel, store, this::ownsFirstLane);
    this.readerExecutor = machine.pool(1, threadFactoryFor("reader"), new DiscardPolicy());
    this.meters = new OutboxMeters(settings.registry(), outboxLabel);
    this.ageMeters =
        new OutboxAgeMeters(settings.registry(), outboxLabel, backlogCounter.lastCount());
    this.senderPool =
        machine.pool(MAX_SENDER_THREADS, threadFactoryFor("sender"), (late, _) -> late.run());
    this.brokerChangeHold =
        RelayBrokerChangeHold.of(
            settings.producer().broker(), PlacementStore.of(store), store.name(), outboxLabel);

    this.relayLog = new RelayWarningLog(outboxLabel, clock::nanos);
    this.readScheduler = new OutboxReadScheduler(settings.minPollPause(), clock.nanos());
    SentLaneNumberRecorder numbers = new SentLaneNumberRecorder(outboxLabel, store, clock::nanos);
    OutboxRowSender sender = new OutboxRowSender(store, settings.producer(), producer, numbers);
    this.destinations = createDestinations(settings, sender);
    this.brokerReachability =
        new RelayBrokerReachability(
            settings.producer().broker(), senderPool, leaseDuration, clock.nanos());
    RelayLeaseValidity term = new RelayLeaseValidity(clock::nanos);
    RelayMemoryLimit memory = new RelayMemoryLimit(producer);
    RowSendDispatcher attempts =
        new RowSendDispatcher(sender, destinations, brokerReachability, relayLog, clock::nanos);
    this.rowDeleter =
        new ConfirmedRowDeleter(numbers, lanePool, clock::nanos, readScheduler::recordDeletion);
    SharedThreadExecutor shared = new SharedThreadExecutor(lanePool, this::schedule, clock::nanos);
    RelayLaneExecutors separate = new RelayLaneExecutors(lanePool, senderPool);
    // A send may block the thread that lanes share, so no thread is shared if the lanes have
    // only one.
    RelayLaneExecutors steady =
        settings.laneThreadCount() == 1
            ? separate
            : new RelayLaneExecutors(
                shared.withFallback(lanePool), shared.withFallback(senderPool));
    RelayLaneContext context =
        new RelayLaneContext(
            store,
            term,
            readScheduler,
            memory,
            destinations,
            attempts,
            rowDeleter,
            meters,
            relayLog,
            steady,
            separate,
            clock::nanos,
            this::wakeReader);
    for (int lane = 0; lane < store.lanes(); lane++) {
      lanes.add(new RelayLane(lane, context));
    }
    this.leases =
        new RelayLeaseCoordinator(
            relayId,
            outboxLabel,
            store,
            leaseDuration,
            machine,
            clock,
            producer,
            brokerChangeHold,
            term,
            readScheduler,
            brokerReachability,
            relayLog,
            lanes);
    OutboxBatchReader reads =
        new OutboxBatchReader(
            store,
            lanes,
            readScheduler,
            memory::isFull,
            shared::runDeferringNewTasks,
            clock::nanos);
    this.reader = new RelayReadLoop(machine, clock, reads, lanes, rowDeleter);
    this.watermarks = createWatermarkPublisher(settings, numbers);
  }

  private @Nullable RelayWatermarkPublisher createWatermarkPublisher(
      RelaySettings settings, SentLaneNumberRecorder numbers) {
    Connected broker = settings.producer().broker();
    if (!settings.publishesWatermarks()
        || !store.keepsSent()
        || broker.isInMemory()
        || !(store instanceof RecordedChains.Source source)) {
      return null;
    }
    RelayWatermarkPublisher publisher =
        new RelayWatermarkPublisher(
            broker, source.recordedChains(), outboxLabel, senderPool, this::ownsFirstLane);
    numbers.onNumbersRecorded(publisher::onNumbersRecorded);
    return publisher;
  }

  private RelayDestinationRegistry createDestinations(
      RelaySettings settings, OutboxRowSender sender) {
    return new RelayDestinationRegistry(
        topic -> {
          brokerChangeHold.requireTopicOnThisBroker(topic);
          int count = transport.countLanes(topic);
          transport.prepareWithdrawableSends(topic, count);
          return count;
        },
        settings.retry(),
        machine.random(),
        senderPool,
        sender::sendWithoutBlocking,
        () -> lanes.forEach(RelayLane::assignDestinations),
        clock::nanos);
  }

  private ThreadFactory threadFactoryFor(String role) {
    return leaseOwner.markThreads(
        Threads.daemonFactory("bowline-outbox-" + role + "-" + outboxLabel));
  }

  /** Opens the producer and starts the threads. */
  public static RelayEngine start(RelaySettings settings) {
    RelayProducer producer =
        settings.producer().openForRelay(settings.retry(), settings.store().numbered());
    RelayEngine engine = new RelayEngine(settings, producer);
    engine.start();
    settings.producer().broker().opened().accept(engine);
    return engine;
  }

  private void start() {
    LastMeasurement<Pending> count = backlogCounter.lastCount();
    meters.registerGauge("rows", "messages", () -> count.currentOrNaN(Pending::rows));
    meters.registerGauge("keys.parked", "keys", () -> count.currentOrNaN(Pending::parked));
    meters.registerGauge("scheduled", "messages", scheduledMessageReleaser::scheduledCount);
    meters.registerGauge("overdue", "seconds", scheduledMessageReleaser::overdueSeconds);
    meters.registerGauge("on.hold", null, () -> brokerChangeHold.isOnHold() ? 1 : 0);
    appendListener = store.listen(this::onRowsAppended);
    meters.registerGauge("purge.lag", "seconds", () -> Purging.lagSeconds(appendListener));
    leaseRenewer.execute(leases::renewUntilStopped);
    readerExecutor.execute(() -> reader.readUntilStopped(relayLog::logReadFailure));
    var _ =
        Threads.repeat(
            timer,
            leaseDuration.dividedBy(EXPIRY_CHECKS_PER_LEASE),
            leases::withdrawSendsIfExpired);
    repeatWithoutOverlap(this::releaseDueScheduledMessages, DueMessageReleaser.IDLE_PAUSE);
    repeatWithoutOverlap(this::countPendingAndProbeRoutes, OutboxRelay.COUNTED_EVERY);
    if (watermarks != null) {
      var _ = Threads.repeat(timer, RelayWatermarkPublisher.CHECK_INTERVAL, watermarks::startIfDue);
    }
    log.info(
        "Relay {} of outbox {} started. {}",
        relayId,
        outboxLabel,
        store.numbered() || (store instanceof CheckedAtRelayStart checked && checked.ordersKeys())
            ? "The messages of a key are sent in the order of their commits"
            : "It has no keySequences, so messages of a key from concurrent transactions may be"
                + " sent in another order than that of their commits");
  }

  private void schedule(Runnable task, long delayNanos) {
    var _ = timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
  }

  /** Runs a call that may block now and at each interval, unless its last run goes on. */
  private void repeatWithoutOverlap(Runnable call, Duration interval) {
    AtomicBoolean running = new AtomicBoolean();
    Runnable once =
        () -> {
          try {
            call.run();
          } finally {
            running.set(false);
          }
        };
    var _ =
        Threads.repeat(
            timer,
            Duration.ZERO,
            interval,
            () -> {
              if (running.compareAndSet(false, true)) {
                periodicStoreCallPool.execute(once);
              }
            });
  }

  private void wakeReader() {
    reader.wake();
  }

  private void readSoon() {
    readScheduler.recordAppend();
    reader.wake();
  }

  private void onRowsAppended() {
    if (readScheduler.recordAppend()) {
      reader.wake();
    }
  }

  public boolean hasPeers() {
    return leases.hasPeers();
  }

  public int countLeasedLanes() {
    return leases.countLeasedLanes();
  }

  /**
   * Counts the backlog on its own thread: a count may take seconds, and must go on while the reader
   * or the lanes are stuck.
   */
  private void countPendingAndProbeRoutes() {
    try {
      if (backlogCounter.refreshCount().parked() > 0
          && ownsFirstLane()
          && routeProbeRunning.compareAndSet(false, true)) {
        senderPool.execute(this::probeRoutes);
      }
      if (ownsFirstLane()) {
        unservedOutboxCheck.warnIfDue();
      }
    } catch (RuntimeException | Error failure) {
      relayLog.logReadFailure(failure);
    }
  }

  /**
   * Whether this relay does the work that one relay does for all, such as retrying keys that were
   * parked for lack of a route.
   */
  private boolean ownsFirstLane() {
    return !closing && lanes.getFirst().isLeasedAndNotReleasing();
  }

  private void probeRoutes() {
    try {
      unroutableKeyRetrier.retryUnroutableParkedKeys();
    } catch (RuntimeException | Error failure) {
      throttledLog.warn(
          "The parked keys of outbox {} could not be probed; it is retried", outboxLabel, failure);
    } finally {
      routeProbeRunning.set(false);
    }
  }

  private void releaseDueScheduledMessages() {
    while (!closing
        && !brokerChangeHold.mustLeaveOutboxUnchanged()
        && scheduledMessageReleaser.releaseDueScheduledBatch()) {
      onRowsAppended();
    }
  }

  public void retryNow() {
    if (closed.get()) {
      return;
    }
    log.info("Relay {} of outbox {} retries everything now", relayId, outboxLabel);
    producer.retryNow();
    brokerReachability.retryNow();
    destinations.retryNow();
    lanes.forEach(RelayLane::retryNow);
    onRowsAppended();
    leases.renewNow();
  }

  public void deleteConfirmedNow() {
    rowDeleter.deleteWithoutDelay();
  }

  public boolean isClosed() {
    return closed.get();
  }

  public String outboxLabel() {
    return outboxLabel;
  }

  public OutboxHealth health() {
    Pending pending = backlogCounter.lastCount().value();
    if (closed.get()) {
      return new OutboxHealth(OutboxHealth.Status.CLOSED, List.of("It was closed"), pending);
    }
    List<RelaySendStall> stalls =
        lanes.stream()
            .flatMap(lane -> lane.stalls().stream())
            .map(stall -> stall.withCauseFrom(producer))
            .toList();
    List<String> stalled =
        new ArrayList<>(RelaySendStall.healthProblems(stalls, warnAfter, clock.nanos()));
    if (stalls.isEmpty() && pending.oldest().compareTo(warnAfter) > 0) {
      stalled.addAll(describeHotKeys());
    }
    stalled.addAll(scheduledMessageReleaser.healthProblems(warnAfter));
    backlogCounter.healthProblem().ifPresent(stalled::add);
    leases.healthProblem().ifPresent(stalled::add);
    stalled.addAll(AtRisk.of(store));
    brokerReachability.reasonToYieldLanes().ifPresent(why -> stalled.addFirst(why));
    brokerChangeHold.reason().ifPresent(why -> stalled.addFirst(why));
    if (leases.isStarting()) {
      stalled.add("The relay is starting, and waits for the first answer of the store");
    }
    return health(
        pending, warnAfter, leases.isRenewalHealthy(), relayLog.recentFailureClassName(), stalled);
  }

  /** Names the keys whose messages wait for each other. Many of them are an ordinary backlog. */
  private List<String> describeHotKeys() {
    List<SequenceKey> busy = lanes.stream().flatMap(lane -> lane.busyKeys().stream()).toList();
    if (busy.isEmpty() || busy.size() > MAX_HOT_KEYS || producer.canPipelineSendsOfKey()) {
      return List.of();
    }
    return busy.stream()
        .map(key ->
            "Key '%s' of topic %s has many waiting messages, which this broker takes one at a time. More relays or threads do not send them sooner: wait, or use finer keys"
                .formatted(LogSafeText.formatName(key.key()), LogSafeText.formatName(key.topic())))
        .toList();
  }

  /** The health of a relay that is not closed. */
  static OutboxHealth health(
      Pending pending,
      Duration warnAfter,
      boolean areLeasesRenewed,
      Optional<String> failure,
      List<String> otherProblems) {
    List<String> reasons = new ArrayList<>(otherProblems);
    if (!areLeasesRenewed) {
      reasons.add(
          "The store does not renew the leases of this relay, which sends nothing meanwhile");
    }
    failure.ifPresent(what ->
        reasons.add(
            "Messages could not be read, or deleted after they were sent, within the last"
                + " minute: "
                + what));
    if (pending.oldest().compareTo(warnAfter) > 0) {
      reasons.add(
          Plural.of(pending.rows(), "message waits", "messages wait")
              + ", the oldest for "
              + pending.oldest()
              + ": check that the broker is available, and that a relay is running");
    }
    if (pending.parked() > 0) {
      reasons.add(
          Plural.of(pending.parked(), "key is", "keys are")
              + " parked: `bowline outbox list` shows the cause. Fix it, and run"
              + " `bowline outbox retry`");
    }
    return new OutboxHealth(
        reasons.isEmpty() ? OutboxHealth.Status.UP : OutboxHealth.Status.DEGRADED,
        reasons,
        pending);
  }

  @Override
  public void close() {
    var _ = close(OutboxRelay.CLOSED_WITHIN, CLOSE_LIMIT);
  }

  public boolean close(Duration timeout, Duration limit) {
    if (!closed.compareAndSet(false, true)) {
      return true;
    }
    closing = true;
    // Draining, deregistering and counting may each hang in the store.
    ExecutorService closer = machine.pool(3, threadFactoryFor("closing"), new DiscardPolicy());
    RelayShutdownDrain drain =
        new RelayShutdownDrain(
            relayId,
            machine,
            clock,
            closer,
            producer,
            outboxLabel,
            store,
            relayLog,
            this::readSoon,
            leases,
            lanes);
    long end = drain.awaitDrained(timeout, limit);
    leases.beginClosing();
    if (appendListener != null) {
      appendListener.close();
    }
    boolean all = endLanesAndWait(timeUntil(end));
    reader.stop(); // after the lanes, since the reader restarts failed deletions
    // No pool is interrupted: H2 closes its file when a thread is interrupted while it writes.
    timer.shutdown();
    periodicStoreCallPool.shutdown();
    leases.stop();
    leaseRenewer.shutdown();
    // A running renewal must not take a lane after all were returned.
    awaitPoolShutdown(leaseRenewer, end);
    producer.withdrawSends(); // the next relay sends these messages
    // The relay deregisters before it closes its producer, whose last watermarks may wait for
    // an offline topic.
    drain.deregister(timeUntil(end));
    if (watermarks != null) {
      watermarks.close(timeUntil(end));
    }
    producer.close(timeUntil(end));
    lanePool.shutdown();
    readerExecutor.shutdown();
    senderPool.shutdown();
    drain.warnOfRemainingRows(timeUntil(end));
    closer.shutdown();
    awaitPoolShutdown(closer, end);
    awaitPoolShutdown(lanePool, end);
    awaitPoolShutdown(readerExecutor, end);
    awaitPoolShutdown(periodicStoreCallPool, end);
    meters.close();
    ageMeters.close();
    log.info("Relay {} of outbox {} closed", relayId, outboxLabel);
    return all;
  }

  private Duration timeUntil(long deadlineNanos) {
    return Duration.ofNanos(Math.max(0, deadlineNanos - clock.nanos()));
  }

  private void awaitPoolShutdown(ExecutorService pool, long deadlineNanos) {
    boolean ended = Threads.awaitTermination(pool, deadlineNanos - clock.nanos());
    log.debug("Relay {} of outbox {} ended {}: {}", relayId, outboxLabel, pool, ended);
  }

  private boolean endLanesAndWait(Duration timeout) {
    CompletableFuture<?>[] leaving =
        lanes.stream().map(RelayLane::releaseForClose).toArray(CompletableFuture<?>[]::new);
    try {
      machine.get(CompletableFuture.allOf(leaving), timeout);
      return true;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    } catch (ExecutionException | TimeoutException _) {
      log.warn(
          "Relay {} of outbox {} closes with messages in flight: they stay in the outbox, and may"
              + " be sent twice",
          relayId,
          outboxLabel);
      return false;
    }
  }
}
