// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.attempt.AttemptStore;
import io.bowline.backlog.engine.BacklogLevel;
import io.bowline.backlog.engine.ScalingConstraints;
import io.bowline.backlog.engine.Team;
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
import io.bowline.consumer.engine.disposition.LetterRecorder;
import io.bowline.consumer.engine.disposition.OutOfTurnResender;
import io.bowline.consumer.engine.disposition.OutageAlarm;
import io.bowline.consumer.engine.disposition.OutageDetector;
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
import io.bowline.consumer.engine.invocation.SendAwaitingInvoker;
import io.bowline.consumer.engine.retrystore.RetryStoreAssembler;
import io.bowline.consumer.engine.retrystore.RetryStoreCoordinator;
import io.bowline.consumer.engine.retrystore.RetryStoreSettings;
import io.bowline.consumer.engine.scheduling.HandlerThreadPool;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.consumer.engine.scheduling.RedeliveryTracker;
import io.bowline.consumer.engine.settings.ConsumerSettingChecks;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings.AdmissionSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings.DispositionSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings.DiversionSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings.InvocationSettings;
import io.bowline.consumer.engine.startup.EarlierReleaseCheck;
import io.bowline.consumer.engine.startup.HandlerCompatibilityCheck;
import io.bowline.dedupe.DedupeStore;
import io.bowline.engine.LeaseMargin;
import io.bowline.engine.MemoryBudget;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.store.LeaseOwner;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.message.engine.LetterSources;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.move.engine.ConsumerBrokerChangeHold;
import io.bowline.move.engine.GroupPause;
import io.bowline.move.engine.NewGroupHold;
import io.bowline.move.engine.PlacementStore;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.transport.Backlog;
import io.bowline.transport.Growable;
import io.bowline.transport.engine.Connected;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ThreadFactory;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the parts of a consumer and connects them. */
public final class ConsumerAssembler {
  private static final Logger log = LoggerFactory.getLogger(ConsumerAssembler.class);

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
  private final NewGroupHold newGroupHold;
  private IntSupplier busyResourceCount = () -> 1;

  /** The actions that close the parts created so far, the last one first, if the assembly fails. */
  private final Deque<Runnable> cleanupActions = new ArrayDeque<>();

  public ConsumerAssembler(
      Connected broker,
      ConsumerSettings settings,
      HandlerCompatibilityCheck compatibility,
      EarlierReleaseCheck earlierRelease,
      NewGroupHold newGroupHold) {
    this.broker = broker;
    this.settings = settings;
    this.compatibility = compatibility;
    this.earlierRelease = earlierRelease;
    this.newGroupHold = newGroupHold;
    HandlerStores.Routing routing = settings.invocation().handlerStores().routing();
    this.limits =
        new CallLimits(
            settings.admission().concurrency(),
            routing == null ? 1 : routing.maxDatabases(),
            settings.admission().maxCallsPerSecond());
    this.observations =
        new HandlerObservations(
            broker.telemetry(), new HandleContext.Receiver(broker.system(), settings.group()));
  }

  /** Creates a consumer that has not joined its group yet. */
  public ReceiveEngine createEngine(Function<InterceptorChain, HandlerAdapter> adapterFactory) {
    try {
      return assembleEngine(adapterFactory);
    } catch (RuntimeException | Error failure) {
      cleanupActions.forEach(Runnable::run);
      throw failure;
    }
  }

  private ReceiveEngine assembleEngine(Function<InterceptorChain, HandlerAdapter> adapterFactory) {
    ParkedKeys parkedKeys = createParkedKeys();
    HandlerAdapter handler =
        observations
            .observeCalls(
                SendAwaitingInvoker.wrap(
                    adapterFactory.apply(
                        new InterceptorChain(
                            settings.group(), settings.invocation().interceptors(), observations))))
            .withChecks(compatibility::checksForCall);
    requireNoBatchesWithDedupe(handler);
    SteadyClock clock = broker.machine().newClock();
    RetryStoreAssembler retryStoreAssembler = createRetryStoreAssembler(clock);
    HandlerThreadPool threads = createHandlerThreads(handler);
    cleanupActions.push(threads::stop);
    DeadLetterSender deadLetterSender = createDeadLetterSender(threads);
    DispositionSettings disposition = settings.disposition();
    CallAdmissionGate gate = createAdmissionGate(clock, threads);
    cleanupActions.push(gate::close);
    OutageDetector outages =
        disposition.waitsOutOutages()
            ? new OutageDetector(disposition.retry(), clock::nanos, gate::resumedAtNanos)
            : null;
    FailurePolicy failurePolicy =
        new FailurePolicy(
            disposition.retry(),
            disposition.failureClasses(),
            disposition.deadLetterTopic() != null,
            outages);
    ConsumerBrokerChangeHold brokerChangeHold = createBrokerChangeHold(gate, clock);
    if (!broker.isInMemory()) {
      earlierRelease.checkUnreadRetries(threads);
    }
    StoreOutageDetector outageDetector =
        new StoreOutageDetector(describeConsumer(), settings.group(), broker.machine());
    GroupMembershipGuard membership = new GroupMembershipGuard(outageDetector, brokerChangeHold);
    ConsumerHealthMonitor healthMonitor =
        createHealthMonitor(clock, gate, retryStoreAssembler, membership, outages);
    MemoryBudget.MemoryQuota memoryQuota = createMemoryShare();
    ConsumerMeters meters = createMeters(healthMonitor, memoryQuota);
    cleanupActions.push(meters::close);
    meters.registerOldestMessageAgeGauge(clock);
    meters.registerGroupWideGauge(
        "bowline.consumer.purge.lag",
        "seconds",
        "How far the purges of its stores are behind",
        compatibility::purgeLagSeconds);
    meters.registerOnHoldGauge(brokerChangeHold::isOnHold);
    meters.registerGroupWideGauge(
        "bowline.consumer.paused",
        "seconds",
        "How long the whole group has been paused",
        gate::groupPauseSeconds);
    meters.registerCircuitOpenGauge(healthMonitor::isHeldBackByCircuit);
    meters.registerFencedLanesGauge(healthMonitor::fencedLaneCount);
    meters.registerParkedKeysGauge(() -> parkedKeys == null ? 0 : parkedKeys.size());
    LoadShedder shedder = createLoadShedder(threads);
    BacklogMonitor backlogMonitor = createBacklogMonitor(gate, shedder, handler.maxBatchSize() > 1);
    meters.registerLagGauge(backlogMonitor::backlogMessages);
    meters.registerOutageGauge(() ->
        healthMonitor.countMessagesBlockedByLock()
            + (outages == null || gate.isPaused()
                ? 0
                : OutageAlarm.countPagingMessages(
                    outages.findWaitingMessages(),
                    retryStoreAssembler == null
                        ? 0
                        : retryStoreAssembler.countMessagesBehindFirst(),
                    healthMonitor::isBlockingItsLane,
                    backlogMonitor::backlogMessages)));
    registerReplayGauges(meters, backlogMonitor);
    meters.registerStoreUnreachableGauge(() -> outageDetector.healthReason().isPresent());
    meters.registerStoreUnreachableGauge(healthMonitor::isBlockedByStore);
    RedeliveryTracker earlierDeliveries = new RedeliveryTracker(compatibility::hasInbox);
    AttemptCounter attemptCounter = createAttemptCounter();
    HandlerCallHooks hooks =
        new HandlerCallHooks(
            gate,
            healthMonitor,
            meters.callMeters(),
            attemptCounter,
            createDedupeClaims(threads, meters),
            earlierDeliveries);
    FailureHandlingComponents failureComponents =
        new FailureHandlingComponents(
            failurePolicy, deadLetterSender, parkedKeys, attemptCounter, broker.machine().random());
    KeyQueueOperations queueOperations =
        KeyQueueRunner.createQueueOperations(handler, limits::maxRunningCalls, threads);
    RetryStoreCoordinator retryCoordinator =
        retryStoreAssembler == null
            ? null
            : retryStoreAssembler.createCoordinator(
                () ->
                    RetryStoreAssembler.leaseLimits(
                        limits.maxRunningCalls(),
                        handler.maxBatchSize(),
                        memoryQuota.currentLimitBytes()),
                queueOperations,
                gate,
                meters,
                healthMonitor);
    watchStoreDependencies(outageDetector, retryCoordinator);
    OutOfTurnResender outOfTurnResender =
        new OutOfTurnResender(broker, settings.group(), queueOperations);
    KeyQueueRunner queueRunner =
        new KeyQueueRunner(
            queueOperations,
            handler,
            limits::maxRunningCalls,
            createStages(
                handler,
                queueOperations,
                hooks,
                failureComponents,
                outOfTurnResender,
                retryCoordinator,
                shedder));
    List<DeadLetterSender> copySenders =
        Stream.of(deadLetterSender, shedder == null ? null : shedder.parkingSender())
            .flatMap(Stream::ofNullable)
            .toList();
    ConsumerComponents components =
        new ConsumerComponents(
            limits,
            threads,
            queueRunner,
            retryCoordinator == null ? List.of() : List.of(retryCoordinator),
            parkedKeys,
            outageDetector,
            gate,
            healthMonitor,
            meters,
            backlogMonitor,
            broker.machine(),
            earlierDeliveries,
            compatibility::hasInbox,
            memoryQuota);
    return new ReceiveEngine(
        broker.transport(),
        settings,
        components,
        retryCoordinator,
        membership,
        copySenders,
        outOfTurnResender);
  }

  private ConsumerBrokerChangeHold createBrokerChangeHold(
      CallAdmissionGate gate, SteadyClock gateClock) {
    RetryStoreSettings retrySettings = settings.diversion().retryStore();
    ConsumerSettings.SheddingSettings shedding = settings.diversion().shedding();
    Optional<PlacementStore> lanePlacements =
        PlacementStore.of(retrySettings == null ? null : retrySettings.store())
            .or(() -> PlacementStore.of(settings.arrival().gaps().storeChoice().namedStore()));
    Set<String> deadLetterAndParkingTopics =
        Stream.of(
                settings.disposition().deadLetterTopic(),
                shedding == null ? null : shedding.parkingTopic())
            .flatMap(Stream::ofNullable)
            .collect(Collectors.toSet());
    return new ConsumerBrokerChangeHold(
        broker,
        settings.subscription(),
        lanePlacements,
        settings.invocation().handlerStores().placements(),
        deadLetterAndParkingTopics,
        newGroupHold,
        pause -> applyGroupPause(gate, gateClock, pause));
  }

  private void applyGroupPause(
      CallAdmissionGate gate, SteadyClock clock, Optional<GroupPause> pause) {
    if (pause.isEmpty()) {
      gate.setGroupPause(null);
      log.info("{} is no longer paused with its group", describeConsumer());
      return;
    }
    Duration age = Duration.between(pause.get().since(), clock.instant());
    String reason = pause.get().describe() + ". To end that, run bowline resume";
    gate.setGroupPause(
        new CallAdmissionGate.BlockReason(
            reason, clock.nanos() - (age.isNegative() ? 0 : SteadyClock.nanos(age))));
    log.info("{} is paused: {}", describeConsumer(), reason);
  }

  private @Nullable RetryStoreAssembler createRetryStoreAssembler(SteadyClock clock) {
    RetryStoreSettings retrySettings = settings.diversion().retryStore();
    return retrySettings == null
        ? null
        : new RetryStoreAssembler(
            broker,
            settings.subscription(),
            retrySettings,
            settings.disposition().longestRetry(),
            settings.disposition().deadLetterTopic() != null,
            clock);
  }

  private KeyQueueRunner.ProcessingStages createStages(
      HandlerAdapter handler,
      KeyQueueOperations queueOperations,
      HandlerCallHooks hooks,
      FailureHandlingComponents failureComponents,
      OutOfTurnResender outOfTurnResender,
      @Nullable RetryStoreCoordinator retryCoordinator,
      @Nullable LoadShedder shedder) {
    DeadLetterCoordinator deadLetters =
        new DeadLetterCoordinator(queueOperations, failureComponents);
    List<Diversion> enabledDiversions = new ArrayList<>();
    if (retryCoordinator != null) {
      enabledDiversions.add(retryCoordinator);
      if (failureComponents.deadLetterSender() != null) {
        enabledDiversions.add(retryCoordinator.skippedMessageDiversion(deadLetters));
      }
    }
    if (failureComponents.parkedKeys() != null) {
      enabledDiversions.add(
          new ParkedKeyDiversion(
              failureComponents.parkedKeys(),
              deadLetters,
              hooks.gate(),
              queueOperations,
              hooks.healthMonitor()::countParkedKeyMessage));
    }
    if (shedder != null) {
      enabledDiversions.add(new SheddingDiversion(shedder, hooks.gate(), queueOperations));
    }
    DiversionChain diversions = new DiversionChain(enabledDiversions);
    FailureHandler failureHandler =
        new FailureHandler(
            queueOperations, failureComponents, deadLetters, outOfTurnResender, retryCoordinator);
    HandlerCallBatcher batcher = null;
    if (handler.maxBatchSize() > 1) {
      batcher =
          handler.isAcrossKeys()
              ? new MultiKeyBatcher(
                  handler.maxBatchSize(),
                  queueOperations,
                  diversions,
                  hooks.gate(),
                  hooks.earlierDeliveries(),
                  failureHandler::deferralDelay)
              : new SingleKeyBatcher(
                  handler.maxBatchSize(), queueOperations, diversions, failureHandler);
    }
    return new KeyQueueRunner.ProcessingStages(
        createBulkheads(queueOperations.threads(), retryCoordinator),
        diversions,
        batcher,
        hooks,
        failureHandler);
  }

  private @Nullable Bulkheads createBulkheads(
      HandlerThreadPool threads, @Nullable RetryStoreCoordinator retryCoordinator) {
    HandlerStores.Routing routing = settings.invocation().handlerStores().routing();
    if (routing == null) {
      return null;
    }
    Bulkheads bulkheads =
        new Bulkheads(
            routing.bulkheadOf(),
            limits::concurrency,
            broker.machine().newClock()::nanos,
            retryCoordinator == null ? null : retryCoordinator.asBulkheadOverflow());
    threads.runPeriodically(Bulkheads.CHECK_INTERVAL, bulkheads::moveBacklogOfSlowResources);
    busyResourceCount = bulkheads::busyResourceCount;
    return bulkheads;
  }

  private void watchStoreDependencies(
      StoreOutageDetector outageDetector, @Nullable RetryStoreCoordinator retryCoordinator) {
    GapStoreDependency.of(settings.arrival().gaps()).ifPresent(outageDetector::add);
    if (retryCoordinator != null) {
      outageDetector.add(retryCoordinator.asStoreDependency());
    }
    compatibility.registerDatabaseListener(outageDetector::add);
  }

  private CallAdmissionGate createAdmissionGate(SteadyClock clock, HandlerThreadPool threads) {
    AdmissionSettings admission = settings.admission();
    DispositionSettings disposition = settings.disposition();
    CircuitBreaker breaker = admission.breaker();
    CircuitStateMachine circuit =
        breaker == null
            ? null
            : new CircuitStateMachine(
                breaker,
                admission.breakerGiveUpAfter(),
                disposition.longestRetry(),
                disposition.failureClasses(),
                broker.machine().random());
    return new CallAdmissionGate(
        describeConsumer(),
        limits,
        circuit,
        admission.sharedConcurrency(),
        clock::nanos,
        threads::runAfter);
  }

  private ConsumerHealthMonitor createHealthMonitor(
      SteadyClock clock,
      CallAdmissionGate gate,
      @Nullable RetryStoreAssembler retryStoreAssembler,
      GroupMembershipGuard membership,
      @Nullable OutageDetector outages) {
    long stuckAfterNanos = SteadyClock.nanos(settings.invocation().stuckAfter());
    Supplier<List<String>> externalReasons =
        () -> {
          List<String> reasons = new ArrayList<>(describeLostConnections());
          reasons.addAll(membership.healthReasons());
          reasons.addAll(compatibility.healthRisks());
          if (outages != null) {
            reasons.addAll(OutageAlarm.describeForHealth(outages.findWaitingMessages()));
          }
          if (retryStoreAssembler != null) {
            reasons.addAll(
                retryStoreAssembler.healthReasons(
                    ConsumerHealthMonitor.stallThreshold(stuckAfterNanos)));
          }
          return reasons;
        };
    return new ConsumerHealthMonitor(
        describeConsumer(),
        stuckAfterNanos,
        settings.disposition().retry().longest(),
        limits,
        clock::nanos,
        gate,
        externalReasons);
  }

  private List<String> describeLostConnections() {
    return broker.state().away().stream()
        .map(lost ->
            "the connection '%s' to the broker has been lost since %s: %s"
                .formatted(lost.connection(), lost.since(), lost.why()))
        .toList();
  }

  private MemoryBudget.MemoryQuota createMemoryShare() {
    OptionalLong maxBytes = settings.arrival().maxBytesInMemory();
    return maxBytes.isPresent()
        ? broker.state().memory().fixedQuota(maxBytes.getAsLong())
        : broker
            .state()
            .memory()
            .newMessageQuota(ConsumerSettings.DEFAULT_MAX_BYTES, HEAP_SHARE_DIVISOR);
  }

  private ConsumerMeters createMeters(
      ConsumerHealthMonitor healthMonitor, MemoryBudget.MemoryQuota memoryQuota) {
    ConsumerMeters meters =
        new ConsumerMeters(broker.telemetry(), settings.group(), settings.topic());
    meters.registerMemoryUsageGauges(
        healthMonitor::bufferedMessageCount, healthMonitor::bufferedBytes);
    meters.registerMemoryLimitGauges(
        settings.subscription().maxUnsettled(), memoryQuota::currentLimitBytes);
    meters.registerCallLimitGauges(limits);
    meters.registerHealthGauges(healthMonitor::health);
    return meters;
  }

  private void registerReplayGauges(ConsumerMeters meters, BacklogMonitor backlogMonitor) {
    ConsumerSettings.SheddingSettings shedding = settings.diversion().shedding();
    meters.registerGroupWideGauge(
        "bowline.consumer.deadlettered.waiting",
        "messages",
        "Dead letters that wait for a replay",
        watchReplayBacklog(meters, backlogMonitor, settings.disposition().deadLetterTopic()));
    meters.registerGroupWideGauge(
        "bowline.consumer.shed.waiting",
        "messages",
        "Shed messages that wait for a replay",
        watchReplayBacklog(
            meters, backlogMonitor, shedding == null ? null : shedding.parkingTopic()));
  }

  private DoubleSupplier watchReplayBacklog(
      ConsumerMeters meters, BacklogMonitor backlogMonitor, @Nullable String topic) {
    return topic == null || !meters.isEnabled()
        ? () -> Double.NaN
        : backlogMonitor.watchReplayBacklog(
            () -> broker.transport().admin().backlog(topic, ReplayGroups.of(settings.group())));
  }

  private BacklogMonitor createBacklogMonitor(
      CallAdmissionGate gate, @Nullable LoadShedder shedder, boolean handlesBatches) {
    Supplier<Backlog> backlogReader =
        () -> broker.transport().admin().backlog(settings.topic(), settings.group());
    BacklogMonitor.BacklogQuery query =
        new BacklogMonitor.BacklogQuery(
            describeConsumer(),
            settings.group(),
            backlogReader,
            settings.backlog().checkInterval());
    ConsumerSettings.BacklogAlarmSettings alarmSettings = settings.backlog().alarm();
    if (alarmSettings == null) {
      return new BacklogMonitor(query, broker.machine(), null, shedder);
    }
    BacklogAlarm backlogAlarm =
        new BacklogAlarm(
            describeConsumer(),
            settings.topic(),
            settings.group(),
            alarmSettings.policy(),
            new BacklogNotifier(alarmSettings.listener(), broker.machine()),
            (owned, lanes) -> estimateGroupCapacity(gate, owned, lanes),
            maxBusyMembers ->
                new ScalingConstraints(
                    broker.transport().capability(Growable.class).map(_ -> settings.topic()),
                    compatibility.keepsConnectionDuringCalls(),
                    maxBusyMembers,
                    Math.max(1, busyResourceCount.getAsInt()),
                    !handlesBatches && compatibility.canShareTransactions()));
    return new BacklogMonitor(query, broker.machine(), backlogAlarm, shedder);
  }

  /**
   * Estimates the group's capacity to work off a backlog. The number of members is derived from the
   * fraction of the topic's lanes that this member owns.
   */
  private Team estimateGroupCapacity(
      CallAdmissionGate gate, int ownedLaneCount, int topicLaneCount) {
    CallAdmissionGate.State state = gate.state();
    String holdReason =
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
        holdReason);
  }

  private @Nullable LoadShedder createLoadShedder(HandlerThreadPool threads) {
    ConsumerSettings.SheddingSettings shedding = settings.diversion().shedding();
    return shedding == null
        ? null
        : new LoadShedder(
            describeConsumer(),
            message -> compatibility.mayShed(message) && shedding.shedPredicate().test(message),
            openDeadLetterOrParkingSender(
                "parking",
                shedding.parkingTopic(),
                LetterSources.ofShedMessages(settings.group()),
                threads),
            new BacklogLevel(shedding.policy()));
  }

  private String describeConsumer() {
    return "Consumer " + settings.group() + " of " + settings.topic();
  }

  private @Nullable ParkedKeys createParkedKeys() {
    DiversionSettings diversion = settings.diversion();
    if (diversion.maxParkedKeys() == 0) {
      return null;
    }
    RetryStoreSettings retrySettings = diversion.retryStore();
    if (retrySettings != null && retrySettings.acceptsNewKeys()) {
      requireDeadLetterTopic("A parked message that is skipped goes to the dead letters");
      return null;
    }
    requireDeadLetterTopic("parkKey sends the messages of a key after its dead letter");
    return new ParkedKeys(diversion.maxParkedKeys());
  }

  private @Nullable AttemptCounter createAttemptCounter() {
    InvocationSettings invocation = settings.invocation();
    AttemptStore store = invocation.attemptStore();
    if (store == null) {
      return null;
    }
    requireDeadLetterTopic("A message whose counted attempts are used up goes to the dead letters");
    return new AttemptCounter(
        store,
        settings.disposition().retry(),
        settings.group(),
        invocation.handlerStores()::databaseOf);
  }

  private @Nullable DedupeClaimTracker createDedupeClaims(
      HandlerThreadPool threads, ConsumerMeters meters) {
    InvocationSettings invocation = settings.invocation();
    DedupeStore store = invocation.dedupeStore();
    if (store == null) {
      return null;
    }
    DedupeClaimTracker claims =
        new DedupeClaimTracker(
            store,
            settings.group(),
            invocation.identity(),
            meters.dedupeMeters(),
            threads::isStopped);
    threads.runPeriodicallyOnOwnThread(
        LeaseMargin.renewAfter(store.lease()), new LeaseOwner().mark(claims::extendClaims));
    return claims;
  }

  /**
   * Rejects batches with a dedupe store: a batch succeeds or fails as a whole, but another member
   * may have claimed some of its messages.
   */
  private void requireNoBatchesWithDedupe(HandlerAdapter handler) {
    DedupeStore store = settings.invocation().dedupeStore();
    if (store != null) {
      ConsumerSettingChecks.requirePositive("lease of " + store.memory(), store.lease());
      if (handler.maxBatchSize() > 1) {
        throw new IllegalStateException(
            describeConsumer()
                + " is not started: a dedupe store claims messages one by one, and this handler"
                + " takes batches of up to "
                + handler.maxBatchSize()
                + ". Take an inbox for batches, or startBatches(1, …)");
      }
    }
  }

  private void requireDeadLetterTopic(String why) {
    if (settings.disposition().deadLetterTopic() == null) {
      throw new IllegalStateException(
          why
              + ", but consumer "
              + settings.group()
              + " of "
              + settings.topic()
              + " has no dead letters: add deadLetters(topic)");
    }
  }

  private HandlerThreadPool createHandlerThreads(HandlerAdapter handler) {
    ThreadFactory threadFactory =
        settings.scheduling().virtualThreads() ? Thread.ofVirtual().factory() : Thread::new;
    return new HandlerThreadPool(
        broker.machine(),
        settings.group(),
        handler.threadCount(limits.maxRunningCalls()),
        threadFactory);
  }

  /**
   * Creates the sender of dead letters, or returns null without a dead-letter topic. Its producer
   * has a source of its own, named after the group.
   */
  private @Nullable DeadLetterSender createDeadLetterSender(HandlerThreadPool threads) {
    String topic = settings.disposition().deadLetterTopic();
    if (topic == null) {
      return null;
    }
    return openDeadLetterOrParkingSender(
        "dead-letter", topic, LetterSources.ofDeadLetters(settings.group()), threads);
  }

  private DeadLetterSender openDeadLetterOrParkingSender(
      String kind, String topic, String source, HandlerThreadPool threads) {
    DeadLetterSender.SenderSettings senderSettings =
        new DeadLetterSender.SenderSettings(
            kind,
            settings.group(),
            Clock.systemUTC(),
            observations,
            threads::execute,
            new LetterRecorder(
                settings.topic(),
                settings.group(),
                settings.invocation().handlerStores(),
                settings.invocation().identity()),
            broker.state().letterRecords());
    DeadLetterSender sender =
        new DeadLetterSender(
            topic,
            ProducerInternals.of(new ProducerBuilder(broker, source)).openWithoutFailureLog(),
            senderSettings);
    cleanupActions.push(sender::close);
    return sender;
  }
}
