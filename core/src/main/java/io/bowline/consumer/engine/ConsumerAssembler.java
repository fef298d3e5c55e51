// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.attempt.AttemptStore;
import io.bowline.backlog.BacklogLevel;
import io.bowline.backlog.Team;
import io.bowline.backlog.engine.ScalingConstraints;
import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.HandleContext;
import io.bowline.consumer.engine.admission.Bulkheads;
import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.admission.CircuitStateMachine;
import io.bowline.consumer.engine.backlog.BacklogAlarm;
import io.bowline.consumer.engine.backlog.BacklogMonitor;
import io.bowline.consumer.engine.backlog.BacklogNotifier;
import io.bowline.consumer.engine.batch.HandlerCallBatcher;
import io.bowline.consumer.engine.batch.MultiKeyBatcher;
import io.bowline.consumer.engine.batch.SingleKeyBatcher;
import io.bowline.consumer.engine.disposition.DeadLetterCoordinator;
import io.bowline.consumer.engine.disposition.DeadLetterSender;
import io.bowline.consumer.engine.disposition.FailureHandler;
import io.bowline.consumer.engine.disposition.FailureHandlingComponents;
import io.bowline.consumer.engine.disposition.FailurePolicy;
import io.bowline.consumer.engine.disposition.OutOfTurnResender;
import io.bowline.consumer.engine.disposition.ParkedKeys;
import io.bowline.consumer.engine.diversion.Diversion;
import io.bowline.consumer.engine.diversion.DiversionChain;
import io.bowline.consumer.engine.diversion.LoadShedder;
import io.bowline.consumer.engine.diversion.ParkedKeyDiversion;
import io.bowline.consumer.engine.diversion.SheddingDiversion;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.consumer.engine.gap.GapStoreDependency;
import io.bowline.consumer.engine.health.ConsumerHealthMonitor;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.health.StoreOutageDetector;
import io.bowline.consumer.engine.invocation.AttemptCounter;
import io.bowline.consumer.engine.invocation.DedupeClaimTracker;
import io.bowline.consumer.engine.invocation.HandlerAdapter;
import io.bowline.consumer.engine.invocation.HandlerCallHooks;
import io.bowline.consumer.engine.invocation.HandlerObservations;
import io.bowline.consumer.engine.invocation.InterceptorChain;
import io.bowline.consumer.engine.retrystore.RetryStoreAssembler;
import io.bowline.consumer.engine.retrystore.RetryStoreCoordinator;
import io.bowline.consumer.engine.retrystore.RetryStoreSettings;
import io.bowline.consumer.engine.scheduling.HandlerThreadPool;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.consumer.engine.scheduling.RedeliveryTracker;
import io.bowline.consumer.engine.scheduling.VirtualThreads;
import io.bowline.consumer.engine.settings.ConsumerSettingChecks;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.consumer.engine.startup.EarlierReleaseCheck;
import io.bowline.consumer.engine.startup.HandlerCompatibilityCheck;
import io.bowline.dedupe.DedupeStore;
import io.bowline.engine.LeaseMargin;
import io.bowline.engine.MemoryBudget;
import io.bowline.engine.store.AtRisk;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.move.engine.ConsumerBrokerChangeHold;
import io.bowline.move.engine.PlacementStore;
import io.bowline.producer.ProducerBuilder;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.Backlog;
import io.bowline.transport.Connected;
import io.bowline.transport.Growable;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadFactory;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates the parts of a consumer and connects them. */
public final class ConsumerAssembler {

  /**
   * Without a limit of its own, a consumer holds at most the heap's size divided by this number.
   */
  private static final int HEAP_SHARE_DIVISOR = 16;

  private final Connected broker;
  private final ConsumerSettings settings;
  private final HandlerObservations observations;
  private final CallLimits limits;
  private final HandlerCompatibilityCheck compatibility;
  private final EarlierReleaseCheck earlierRelease;
  private IntSupplier busyResourceCount = () -> 1;

  /** The actions that close the parts created so far, the last one first, if the assembly fails. */
  private final Deque<Runnable> cleanupActions = new ArrayDeque<>();

  public ConsumerAssembler(
      Connected broker,
      ConsumerSettings settings,
      HandlerCompatibilityCheck compatibility,
      EarlierReleaseCheck earlierRelease) {
    this.broker = broker;
    this.settings = settings;
    this.compatibility = compatibility;
    this.earlierRelease = earlierRelease;
    HandlerStores.Routing routing = settings.handlerStores().routing();
    this.limits =
        new CallLimits(
            settings.concurrency(),
            routing == null ? 1 : routing.maxDatabases(),
            settings.maxCallsPerSecond());
    this.observations =
        new HandlerObservations(
            broker.telemetry(), new HandleContext.Receiver(broker.system(), settings.group()));
  }

  /** Creates a consumer that has not joined its group yet. */
  public ReceiveEngine createEngine(Function<InterceptorChain, HandlerAdapter> callFactory) {
    try {
      return assembleEngine(callFactory);
    } catch (RuntimeException | Error failure) {
      cleanupActions.forEach(Runnable::run);
      throw failure;
    }
  }

  private ReceiveEngine assembleEngine(Function<InterceptorChain, HandlerAdapter> callFactory) {
    ParkedKeys parked = createParkedKeys();
    HandlerAdapter call =
        observations
            .observeCalls(
                callFactory.apply(
                    new InterceptorChain(settings.group(), settings.interceptors(), observations)))
            .withChecks(compatibility::checksForCall);
    requireNoBatchesWithDedupe(call);
    SteadyClock clock = broker.machine().clock();
    RetryStoreAssembler stored = createRetryStoreAssembler(clock);
    HandlerThreadPool threads = createHandlerThreads(call);
    cleanupActions.push(threads::stop);
    DeadLetterSender deadLetters = createDeadLetterSender(threads);
    FailurePolicy handling =
        new FailurePolicy(
            settings.retry(), settings.failureClasses(), settings.deadLetterTopic() != null);
    CallAdmissionGate gate = createAdmissionGate(clock, threads);
    cleanupActions.push(gate::close);
    ConsumerBrokerChangeHold hold = createBrokerChangeHold(threads);
    if (!broker.isInMemory()) {
      earlierRelease.checkUnreadRetries(threads);
    }
    StoreOutageDetector stores =
        new StoreOutageDetector(describeConsumer(), settings.group(), broker.machine());
    GroupMembershipGuard membership = new GroupMembershipGuard(stores, hold);
    ConsumerHealthMonitor monitor = createHealthMonitor(clock, gate, stored, membership);
    MemoryBudget.MemoryQuota memory = createMemoryShare();
    ConsumerMeters meters = createMeters(monitor, memory);
    cleanupActions.push(meters::close);
    meters.registerOldestMessageAgeGauge(clock);
    meters.registerGroupWideGauge(
        "bowline.consumer.purge.lag",
        "seconds",
        "How far the purges of its stores are behind",
        compatibility::purgeLagSeconds);
    meters.registerOnHoldGauge(hold::isOnHold);
    meters.registerFencedLanesGauge(monitor::fencedLaneCount);
    meters.registerParkedKeysGauge(() -> parked == null ? 0 : parked.size());
    LoadShedder shed = createLoadShedder(threads);
    BacklogMonitor backlog = createBacklogMonitor(gate, shed);
    meters.registerLagGauge(backlog::backlogMessages);
    registerReplayGauges(meters, backlog);
    meters.registerStoreUnreachableGauge(() -> stores.healthReason().isPresent());
    meters.registerStoreUnreachableGauge(monitor::isBlockedByStore);
    RedeliveryTracker earlier = new RedeliveryTracker();
    AttemptCounter attempts = createAttemptCounter();
    HandlerCallHooks hooks =
        new HandlerCallHooks(
            gate,
            monitor,
            meters.callMeters(),
            attempts,
            createDedupeClaims(threads, meters),
            earlier);
    FailureHandlingComponents failures =
        new FailureHandlingComponents(
            handling, deadLetters, parked, attempts, broker.machine().random());
    KeyQueueOperations steps =
        KeyQueueRunner.createQueueOperations(call, limits::maxRunningCalls, threads);
    RetryStoreCoordinator retries =
        stored == null
            ? null
            : stored.createCoordinator(
                () ->
                    RetryStoreAssembler.leaseLimits(
                        limits.maxRunningCalls(), call.maxBatchSize(), memory.currentLimitBytes()),
                steps,
                gate,
                meters,
                monitor);
    watchStoreDependencies(stores, retries);
    OutOfTurnResender early = new OutOfTurnResender(broker, settings.group(), steps);
    KeyQueueRunner worker =
        new KeyQueueRunner(
            steps,
            call,
            limits::maxRunningCalls,
            createStages(call, steps, hooks, failures, early, retries, shed));
    List<DeadLetterSender> copies =
        Stream.of(deadLetters, shed == null ? null : shed.parkingSender())
            .flatMap(Stream::ofNullable)
            .toList();
    ConsumerComponents parts =
        new ConsumerComponents(
            limits,
            threads,
            worker,
            retries == null ? List.of() : List.of(retries),
            parked,
            stores,
            gate,
            monitor,
            meters,
            backlog,
            broker.machine(),
            earlier,
            memory);
    return new ReceiveEngine(
        broker.transport(), settings, parts, retries, membership, copies, early);
  }

  private ConsumerBrokerChangeHold createBrokerChangeHold(HandlerThreadPool threads) {
    RetryStoreSettings retries = settings.retryStore();
    ConsumerSettings.SheddingSettings shedding = settings.shedding();
    Optional<PlacementStore> ofLanes =
        PlacementStore.of(retries == null ? null : retries.store())
            .or(() -> PlacementStore.of(settings.gapSettings().store()));
    Set<String> letterTopics =
        Stream.of(settings.deadLetterTopic(), shedding == null ? null : shedding.parkingTopic())
            .flatMap(Stream::ofNullable)
            .collect(Collectors.toSet());
    return new ConsumerBrokerChangeHold(
        broker,
        settings.subscription(),
        ofLanes,
        settings.handlerStores().placements(),
        letterTopics,
        () ->
            earlierRelease.checkNewGroup(
                ofLanes.or(settings.handlerStores()::placements).orElseThrow(), threads));
  }

  private @Nullable RetryStoreAssembler createRetryStoreAssembler(SteadyClock clock) {
    RetryStoreSettings said = settings.retryStore();
    return said == null
        ? null
        : new RetryStoreAssembler(
            broker,
            settings.subscription(),
            said,
            settings.retry(),
            settings.deadLetterTopic() != null,
            clock);
  }

  private KeyQueueRunner.ProcessingStages createStages(
      HandlerAdapter call,
      KeyQueueOperations steps,
      HandlerCallHooks hooks,
      FailureHandlingComponents rules,
      OutOfTurnResender early,
      @Nullable RetryStoreCoordinator retries,
      @Nullable LoadShedder shedder) {
    DeadLetterCoordinator deadLetters = new DeadLetterCoordinator(steps, rules, hooks.gate());
    List<Diversion> diverting = new ArrayList<>();
    if (retries != null) {
      diverting.add(retries);
      if (rules.deadLetterSender() != null) {
        diverting.add(retries.skippedMessageDiversion(deadLetters));
      }
    }
    if (rules.parkedKeys() != null) {
      diverting.add(
          new ParkedKeyDiversion(
              rules.parkedKeys(),
              deadLetters,
              hooks.gate(),
              steps,
              hooks.healthMonitor()::countParkedKeyMessage));
    }
    if (shedder != null) {
      diverting.add(new SheddingDiversion(shedder, hooks.gate(), steps));
    }
    DiversionChain diversions = new DiversionChain(diverting);
    FailureHandler failures = new FailureHandler(steps, rules, deadLetters, early, retries);
    HandlerCallBatcher batching = null;
    if (call.maxBatchSize() > 1) {
      batching =
          call.isAcrossKeys()
              ? new MultiKeyBatcher(
                  call.maxBatchSize(),
                  steps,
                  diversions,
                  hooks.gate(),
                  hooks.earlierDeliveries(),
                  failures::deferralDelay)
              : new SingleKeyBatcher(call.maxBatchSize(), steps, diversions, failures);
    }
    return new KeyQueueRunner.ProcessingStages(
        createBulkheads(steps.threads(), retries), diversions, batching, hooks, failures);
  }

  private @Nullable Bulkheads createBulkheads(
      HandlerThreadPool threads, @Nullable RetryStoreCoordinator retries) {
    HandlerStores.Routing routing = settings.handlerStores().routing();
    if (routing == null) {
      return null;
    }
    Bulkheads bulkheads =
        new Bulkheads(
            routing.bulkheadOf(),
            limits::concurrency,
            broker.machine().clock()::nanos,
            retries == null ? null : retries.asBulkheadOverflow());
    threads.runPeriodically(Bulkheads.CHECK_INTERVAL, bulkheads::moveBacklogOfSlowResources);
    busyResourceCount = bulkheads::busyResourceCount;
    return bulkheads;
  }

  private void watchStoreDependencies(
      StoreOutageDetector watch, @Nullable RetryStoreCoordinator retries) {
    GapStoreDependency.of(settings.gapSettings()).ifPresent(watch::add);
    if (retries != null) {
      watch.add(retries.asStoreDependency());
    }
    compatibility.registerDatabaseListener(watch::add);
  }

  private CallAdmissionGate createAdmissionGate(SteadyClock clock, HandlerThreadPool threads) {
    CircuitBreaker breaker = settings.breaker();
    CircuitStateMachine circuit =
        breaker == null
            ? null
            : new CircuitStateMachine(
                breaker,
                settings.breakerGiveUpAfter(),
                settings.retry(),
                settings.failureClasses(),
                broker.machine().random());
    return new CallAdmissionGate(
        describeConsumer(),
        limits,
        circuit,
        settings.sharedConcurrency(),
        clock::nanos,
        threads::runAfter);
  }

  private ConsumerHealthMonitor createHealthMonitor(
      SteadyClock clock,
      CallAdmissionGate gate,
      @Nullable RetryStoreAssembler retryStoreAssembly,
      GroupMembershipGuard membership) {

    long stuck = SteadyClock.nanos(settings.stuckAfter());
    Supplier<List<String>> outside =
        () -> {
          List<String> reasons = new ArrayList<>(describeLostConnections());
          reasons.addAll(membership.healthReasons());
          reasons.addAll(compatibility.healthRisks());
          reasons.addAll(AtRisk.of(broker.transport()));
          if (retryStoreAssembly != null) {
            reasons.addAll(
                retryStoreAssembly.healthReasons(ConsumerHealthMonitor.stallThreshold(stuck)));
          }
          return reasons;
        };
    return new ConsumerHealthMonitor(
        describeConsumer(), stuck, limits, clock::nanos, gate, outside);
  }

  private List<String> describeLostConnections() {
    return broker.state().away().stream()
        .map(
            lost ->
                "the connection '%s' to the broker has been lost since %s: %s"
                    .formatted(lost.connection(), lost.since(), lost.why()))
        .toList();
  }

  private MemoryBudget.MemoryQuota createMemoryShare() {
    return settings.maxBytesInMemory().isPresent()
        ? broker.state().memory().fixedQuota(settings.maxBytesInMemory().getAsLong())
        : broker
            .state()
            .memory()
            .newMessageQuota(ConsumerSettings.DEFAULT_MAX_BYTES, HEAP_SHARE_DIVISOR);
  }

  private ConsumerMeters createMeters(
      ConsumerHealthMonitor monitor, MemoryBudget.MemoryQuota memory) {
    ConsumerMeters meters =
        new ConsumerMeters(broker.telemetry(), settings.group(), settings.topic());
    meters.registerMemoryUsageGauges(monitor::heldMessageCount, monitor::heldBytes);
    meters.registerMemoryLimitGauges(
        settings.subscription().maxUnsettled(), memory::currentLimitBytes);
    meters.registerCallLimitGauges(limits);
    meters.registerHealthGauges(monitor::health);
    return meters;
  }

  private void registerReplayGauges(ConsumerMeters meters, BacklogMonitor backlog) {
    ConsumerSettings.SheddingSettings shedding = settings.shedding();
    meters.registerGroupWideGauge(
        "bowline.consumer.deadlettered.waiting",
        "messages",
        "Dead letters that wait for a replay",
        watchReplayBacklog(meters, backlog, settings.deadLetterTopic()));
    meters.registerGroupWideGauge(
        "bowline.consumer.shed.waiting",
        "messages",
        "Shed messages that wait for a replay",
        watchReplayBacklog(meters, backlog, shedding == null ? null : shedding.parkingTopic()));
  }

  private DoubleSupplier watchReplayBacklog(
      ConsumerMeters meters, BacklogMonitor backlog, @Nullable String topic) {
    return topic == null || !meters.isEnabled()
        ? () -> Double.NaN
        : backlog.watchReplayBacklog(
            () -> broker.transport().admin().backlog(topic, ReplayGroups.of(settings.group())));
  }

  private BacklogMonitor createBacklogMonitor(
      CallAdmissionGate gate, @Nullable LoadShedder shedder) {
    Supplier<Backlog> question =
        () -> broker.transport().admin().backlog(settings.topic(), settings.group());
    BacklogMonitor.BacklogQuery asked =
        new BacklogMonitor.BacklogQuery(
            describeConsumer(), settings.group(), question, settings.lagCheckInterval());
    ConsumerSettings.BacklogAlarmSettings alarm = settings.backlogAlarm();
    if (alarm == null) {
      return new BacklogMonitor(asked, broker.machine(), null, shedder);
    }
    BacklogAlarm notifying =
        new BacklogAlarm(
            describeConsumer(),
            settings.topic(),
            settings.group(),
            alarm.policy(),
            new BacklogNotifier(alarm.listener(), broker.machine()),
            (owned, lanes) -> estimateGroupCapacity(gate, owned, lanes),
            maxBusyMembers ->
                new ScalingConstraints(
                    broker.transport().capability(Growable.class).map(any -> settings.topic()),
                    compatibility.holdsConnectionDuringCalls(),
                    maxBusyMembers,
                    Math.max(1, busyResourceCount.getAsInt())));
    return new BacklogMonitor(asked, broker.machine(), notifying, shedder);
  }

  /**
   * Estimates the group's capacity to work off a backlog. The number of members is derived from the
   * fraction of the topic's lanes that this member owns.
   */
  private Team estimateGroupCapacity(
      CallAdmissionGate gate, int ownedLaneCount, int topicLaneCount) {
    CallAdmissionGate.State state = gate.state();
    String heldBack =
        state.pause() != null
            ? "it is paused"
            : state.openCircuit() != null ? "its circuit is open" : "";
    int members =
        ownedLaneCount == 0 ? 0 : Math.max(1, Math.round((float) topicLaneCount / ownedLaneCount));
    return new Team(
        limits.concurrency(),
        members,
        ownedLaneCount == 0 ? 0 : topicLaneCount,
        limits.callsPerSecond(),
        heldBack);
  }

  private @Nullable LoadShedder createLoadShedder(HandlerThreadPool threads) {
    ConsumerSettings.SheddingSettings said = settings.shedding();
    return said == null
        ? null
        : new LoadShedder(
            describeConsumer(),
            message -> compatibility.mayShed(message) && said.shedPredicate().test(message),
            openDeadLetterOrParkingSender(
                "parking", said.parkingTopic(), settings.group() + ".shed", threads),
            new BacklogLevel(said.policy()));
  }

  private String describeConsumer() {
    return "Consumer " + settings.group() + " of " + settings.topic();
  }

  private @Nullable ParkedKeys createParkedKeys() {
    if (settings.maxParkedKeys() == 0) {
      return null;
    }
    RetryStoreSettings stored = settings.retryStore();
    if (stored != null && stored.acceptsNewKeys()) {
      requireDeadLetterTopic("A parked message that is skipped goes to the dead letters");
      return null;
    }
    requireDeadLetterTopic("parkKey sends the messages of a key after its dead letter");
    return new ParkedKeys(settings.maxParkedKeys());
  }

  private @Nullable AttemptCounter createAttemptCounter() {
    AttemptStore store = settings.attemptStore();
    if (store == null) {
      return null;
    }
    requireDeadLetterTopic("A message whose counted attempts are used up goes to the dead letters");
    return new AttemptCounter(
        store, settings.retry(), settings.group(), settings.handlerStores()::databaseOf);
  }

  private @Nullable DedupeClaimTracker createDedupeClaims(
      HandlerThreadPool threads, ConsumerMeters meters) {
    DedupeStore store = settings.dedupeStore();
    if (store == null) {
      return null;
    }
    DedupeClaimTracker claims =
        new DedupeClaimTracker(
            store,
            settings.group(),
            settings.identity(),
            meters.dedupeMeters(),
            threads::isStopped);
    threads.runPeriodicallyOnOwnThread(LeaseMargin.renewAfter(store.lease()), claims::extendClaims);
    return claims;
  }

  /**
   * Rejects batches with a dedupe store: a batch succeeds or fails as a whole, but another member
   * may have claimed some of its messages.
   */
  private void requireNoBatchesWithDedupe(HandlerAdapter call) {
    DedupeStore store = settings.dedupeStore();
    if (store != null) {

      ConsumerSettingChecks.requirePositive("lease of " + store.memory(), store.lease());
      if (call.maxBatchSize() > 1) {
        throw new IllegalStateException(
            describeConsumer()
                + " is not started: a dedupe store claims messages one by one, and this handler"
                + " takes batches of up to "
                + call.maxBatchSize()
                + ". Take an inbox for batches, or startBatches(1, …)");
      }
    }
  }

  private void requireDeadLetterTopic(String why) {
    if (settings.deadLetterTopic() == null) {
      throw new IllegalStateException(
          why
              + ", but consumer "
              + settings.group()
              + " of "
              + settings.topic()
              + " has no dead letters: add deadLetters(topic)");
    }
  }

  private HandlerThreadPool createHandlerThreads(HandlerAdapter call) {
    Boolean said = settings.virtualThreads();
    boolean virtual = said == null ? VirtualThreads.areAvailableWithoutPinning() : said;
    ThreadFactory threads = virtual ? VirtualThreads.threadFactory().orElseThrow() : Thread::new;
    return new HandlerThreadPool(
        broker.machine(), settings.group(), call.threadCount(limits.maxRunningCalls()), threads);
  }

  /**
   * Creates the sender of dead letters, or returns null without a dead-letter topic. Its producer
   * has a source of its own, named after the group.
   */
  private @Nullable DeadLetterSender createDeadLetterSender(HandlerThreadPool threads) {
    String topic = settings.deadLetterTopic();
    if (topic == null) {
      return null;
    }
    return openDeadLetterOrParkingSender(
        "dead-letter", topic, settings.group() + ".dead-letters", threads);
  }

  private DeadLetterSender openDeadLetterOrParkingSender(
      String kind, String topic, String source, HandlerThreadPool threads) {
    DeadLetterSender.SenderSettings copying =
        new DeadLetterSender.SenderSettings(
            kind, settings.group(), Clock.systemUTC(), observations, threads::execute);
    DeadLetterSender sender =
        new DeadLetterSender(
            topic, new ProducerBuilder(broker, source).withoutFailureLog().open(), copying);
    cleanupActions.push(sender::close);
    return sender;
  }
}
