// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.attempt.AttemptStore;
import io.bowline.backlog.BacklogLevel;
import io.bowline.backlog.Team;
import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.HandleContext;
import io.bowline.consumer.engine.admission.Bulkheads;
import io.bowline.consumer.engine.admission.Circuit;
import io.bowline.consumer.engine.admission.Gate;
import io.bowline.consumer.engine.admission.TokenBucket;
import io.bowline.consumer.engine.backlog.BacklogAlarm;
import io.bowline.consumer.engine.backlog.BacklogMonitor;
import io.bowline.consumer.engine.backlog.BacklogNotifier;
import io.bowline.consumer.engine.backlog.LoadShedder;
import io.bowline.consumer.engine.backlog.MessageDiverter;
import io.bowline.consumer.engine.batch.BatchesAcrossKeys;
import io.bowline.consumer.engine.batch.BatchesOfOneKey;
import io.bowline.consumer.engine.batch.Batching;
import io.bowline.consumer.engine.failure.AttemptCounter;
import io.bowline.consumer.engine.failure.DeadLetterSender;
import io.bowline.consumer.engine.failure.DeadLettering;
import io.bowline.consumer.engine.failure.DedupeClaims;
import io.bowline.consumer.engine.failure.EarlyMessages;
import io.bowline.consumer.engine.failure.FailureHandler;
import io.bowline.consumer.engine.failure.FailurePolicy;
import io.bowline.consumer.engine.failure.FailureRules;
import io.bowline.consumer.engine.failure.ParkedKeys;
import io.bowline.consumer.engine.gap.NeededGapStore;
import io.bowline.consumer.engine.handling.Diversion;
import io.bowline.consumer.engine.handling.Diversions;
import io.bowline.consumer.engine.handling.HandleObservations;
import io.bowline.consumer.engine.handling.HandlerCall;
import io.bowline.consumer.engine.handling.HandlerThreads;
import io.bowline.consumer.engine.handling.InterceptorChain;
import io.bowline.consumer.engine.handling.QueueSteps;
import io.bowline.consumer.engine.handling.VirtualThreads;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.health.HealthMonitor;
import io.bowline.consumer.engine.held.EarlierDeliveries;
import io.bowline.consumer.engine.stored.LongRetries;
import io.bowline.consumer.engine.stored.StoreAssembly;
import io.bowline.consumer.engine.stored.StoreSettings;
import io.bowline.dedupe.DedupeStore;
import io.bowline.engine.AtRisk;
import io.bowline.engine.LeaseMargin;
import io.bowline.engine.MemoryBudget;
import io.bowline.move.engine.ConsumerHold;
import io.bowline.move.engine.PlacementStore;
import io.bowline.producer.ProducerBuilder;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.Backlog;
import io.bowline.transport.Connected;
import io.bowline.transport.Growable;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadFactory;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates the parts of a consumer and connects them. */
public final class ConsumerAssembly {
  /** The most threads that call asynchronous handlers. */
  public static final int MAX_CALLING_THREADS = 16;

  /**
   * Without a limit of its own, a consumer holds at most the heap's size divided by this number.
   */
  private static final int HEAP_SHARE_DIVISOR = 16;

  private final Connected broker;
  private final ConsumerSettings settings;
  private final HandleObservations observations;

  /** The actions that close the parts created so far, the last one first, if the assembly fails. */
  private final Deque<Runnable> cleanupActions = new ArrayDeque<>();

  public ConsumerAssembly(Connected broker, ConsumerSettings settings) {
    this.broker = broker;
    this.settings = settings;
    this.observations =
        new HandleObservations(
            broker.telemetry(), new HandleContext.Receiver(broker.system(), settings.group()));
  }

  /** Creates a consumer that has not joined its group yet. */
  public ReceiveEngine createEngine(
      Function<InterceptorChain, HandlerCall> callFactory, HandlerChecks checks) {
    try {
      return assembleEngine(callFactory, checks);
    } catch (RuntimeException | Error failure) {
      cleanupActions.forEach(Runnable::run);
      throw failure;
    }
  }

  private ReceiveEngine assembleEngine(
      Function<InterceptorChain, HandlerCall> callFactory, HandlerChecks checks) {
    ParkedKeys parked = createParkedKeys();
    HandlerCall call =
        callFactory
            .apply(new InterceptorChain(settings.group(), settings.interceptors(), observations))
            .withChecks(checks::checksForCall);
    requireNoBatchesWithDedupe(call);
    SteadyClock clock = broker.machine().clock();
    StoreAssembly stored = createRetryStoreAssembly(clock);
    HandlerThreads threads = createHandlerThreads(call.kind());
    cleanupActions.push(threads::stop);
    DeadLetterSender deadLetters = createDeadLetterSender(threads);
    FailurePolicy handling =
        new FailurePolicy(
            settings.retry(), settings.failureClasses(), settings.deadLetterTopic() != null);
    Gate gate = createGate(clock, threads);
    cleanupActions.push(gate::close);
    ConsumerHold hold = createConsumerHold(checks);
    StoreWatch stores = new StoreWatch(describeConsumer(), settings.group(), broker.machine());
    Membership membership = new Membership(stores, hold);
    HealthMonitor monitor = createHealthMonitor(clock, gate, stored, membership, checks);
    MemoryBudget.Share memory = createMemoryShare();
    ConsumerMeters meters = createMeters(monitor, memory);
    cleanupActions.push(meters::close);
    meters.registerOldestMessageAgeGauge(clock);
    meters.registerGroupWideGauge(
        "bowline.consumer.purge.lag",
        "seconds",
        "How far the purges of its stores are behind",
        checks::purgeLagSeconds);
    meters.registerOnHoldGauge(hold::isOnHold);
    meters.registerFencedLanesGauge(monitor::fencedLaneCount);
    meters.registerParkedKeysGauge(() -> parked == null ? 0 : parked.size());
    LoadShedder shed = createLoadShedder(threads, checks);
    BacklogMonitor backlog = createBacklogMonitor(gate, shed);
    meters.registerLagGauge(backlog::backlogMessages);
    EarlierDeliveries earlier = new EarlierDeliveries();
    AttemptCounter attempts = createAttemptCounter();
    CallHooks hooks =
        new CallHooks(
            gate,
            monitor,
            meters.callMeters(),
            attempts,
            createDedupeClaims(threads, meters),
            earlier);
    FailureRules failures =
        new FailureRules(handling, deadLetters, parked, attempts, broker.machine().random());
    QueueSteps steps = QueueSteps.of(call, settings.concurrency(), threads);
    LongRetries retries =
        stored == null
            ? null
            : stored.createLongRetries(
                () ->
                    StoreAssembly.leaseLimits(
                        settings.concurrency(), call.maxBatchSize(), memory.currentLimitBytes()),
                steps,
                gate,
                meters,
                monitor);
    watchNeededStores(stores, retries, checks);
    EarlyMessages early = new EarlyMessages(broker, settings.group(), steps);
    KeyQueueRunner worker =
        new KeyQueueRunner(
            steps,
            call,
            settings.concurrency(),
            createStages(call, steps, hooks, failures, early, retries, shed));
    List<DeadLetterSender> copies =
        Stream.of(deadLetters, shed == null ? null : shed.parkingSender())
            .flatMap(Stream::ofNullable)
            .toList();
    ConsumerParts parts =
        new ConsumerParts(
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

  private ConsumerHold createConsumerHold(HandlerChecks checks) {
    StoreSettings retries = settings.retryStore();
    ConsumerSettings.Shedding shedding = settings.shedding();
    Optional<PlacementStore> ofLanes =
        PlacementStore.of(retries == null ? null : retries.store())
            .or(() -> PlacementStore.of(settings.gapSettings().store()));
    Set<String> letterTopics =
        Stream.of(settings.deadLetterTopic(), shedding == null ? null : shedding.parkingTopic())
            .flatMap(Stream::ofNullable)
            .collect(Collectors.toSet());
    return new ConsumerHold(
        broker, settings.subscription(), ofLanes, checks.placementStore(), letterTopics);
  }

  private @Nullable StoreAssembly createRetryStoreAssembly(SteadyClock clock) {
    StoreSettings said = settings.retryStore();
    return said == null
        ? null
        : new StoreAssembly(
            broker,
            settings.subscription(),
            said,
            settings.retry(),
            settings.deadLetterTopic() != null,
            clock);
  }

  private KeyQueueRunner.Stages createStages(
      HandlerCall call,
      QueueSteps steps,
      CallHooks hooks,
      FailureRules rules,
      EarlyMessages early,
      @Nullable LongRetries retries,
      @Nullable LoadShedder shedder) {
    DeadLettering deadLetters = new DeadLettering(steps, rules, hooks.gate());
    List<Diversion> diverting = new ArrayList<>();
    if (retries != null) {
      diverting.add(retries);
      if (rules.deadLetterSender() != null) {
        diverting.add(retries.skippedMessageDiversion(deadLetters));
      }
    }
    deadLetters
        .parkedKeyDiversion(hooks.healthMonitor()::countParkedKeyMessage)
        .ifPresent(diverting::add);
    if (shedder != null) {
      diverting.add(new MessageDiverter(shedder, hooks.gate(), steps));
    }
    Diversions diversions = new Diversions(diverting);
    FailureHandler failures = new FailureHandler(steps, rules, deadLetters, early, retries);
    Batching batching = null;
    if (call.maxBatchSize() > 1) {
      batching =
          call.isAcrossKeys()
              ? new BatchesAcrossKeys(
                  call.maxBatchSize(),
                  steps,
                  diversions,
                  hooks.gate(),
                  hooks.earlierDeliveries(),
                  failures::deferralDelay)
              : new BatchesOfOneKey(call.maxBatchSize(), steps, diversions, failures);
    }
    return new KeyQueueRunner.Stages(
        createBulkheads(steps.threads(), retries), diversions, batching, hooks, failures);
  }

  private @Nullable Bulkheads createBulkheads(
      HandlerThreads threads, @Nullable LongRetries retries) {
    Bulkheads.Rule rule = settings.bulkheads();
    if (rule == null) {
      return null;
    }
    Bulkheads bulkheads =
        new Bulkheads(
            rule,
            broker.machine().clock()::nanos,
            retries == null ? null : retries::tryStoreWaitingKey);
    threads.runPeriodically(Bulkheads.CHECK_INTERVAL, bulkheads::moveBacklogOfSlowResources);
    return bulkheads;
  }

  private void watchNeededStores(
      StoreWatch watch, @Nullable LongRetries retries, HandlerChecks checks) {
    NeededGapStore.of(settings.gapSettings()).ifPresent(watch::add);
    if (retries != null) {
      watch.add(retries.asNeededStore());
    }
    checks.registerDatabaseListener(watch::add);
  }

  private Gate createGate(SteadyClock clock, HandlerThreads threads) {
    double perSecond = settings.maxCallsPerSecond();
    CircuitBreaker breaker = settings.breaker();
    TokenBucket limit =
        Double.isInfinite(perSecond) ? null : new TokenBucket(perSecond, clock.nanos());
    Circuit circuit =
        breaker == null
            ? null
            : new Circuit(
                breaker,
                settings.breakerGiveUpAfter(),
                settings.retry(),
                settings.failureClasses(),
                broker.machine().random());
    return new Gate(
        describeConsumer(),
        limit,
        circuit,
        settings.sharedConcurrency(),
        clock::nanos,
        threads::runAfter);
  }

  private HealthMonitor createHealthMonitor(
      SteadyClock clock,
      Gate gate,
      @Nullable StoreAssembly retryStoreAssembly,
      Membership membership,
      HandlerChecks checks) {
    long slowest = SteadyClock.nanos(Duration.ofNanos((long) (2e9 / settings.maxCallsPerSecond())));
    long stuck = SteadyClock.nanos(settings.stuckAfter());
    Supplier<List<String>> outside =
        () -> {
          List<String> reasons = new ArrayList<>(describeLostConnections());
          reasons.addAll(membership.healthReasons());
          reasons.addAll(checks.healthRisks());
          reasons.addAll(AtRisk.of(broker.transport()));
          if (retryStoreAssembly != null) {
            reasons.addAll(
                retryStoreAssembly.healthReasons(HealthMonitor.standstillThreshold(stuck)));
          }
          return reasons;
        };
    return new HealthMonitor(
        describeConsumer(), stuck, slowest, settings.concurrency(), clock::nanos, gate, outside);
  }

  private List<String> describeLostConnections() {
    return broker.state().away().stream()
        .map(
            lost ->
                "the connection '%s' to the broker has been lost since %s: %s"
                    .formatted(lost.connection(), lost.since(), lost.why()))
        .toList();
  }

  private MemoryBudget.Share createMemoryShare() {
    return settings.maxBytesInMemory().isPresent()
        ? broker.state().memory().fixedShare(settings.maxBytesInMemory().getAsLong())
        : broker
            .state()
            .memory()
            .newMessageShare(ConsumerSettings.DEFAULT_MAX_BYTES, HEAP_SHARE_DIVISOR);
  }

  private ConsumerMeters createMeters(HealthMonitor monitor, MemoryBudget.Share memory) {
    ConsumerMeters meters =
        new ConsumerMeters(broker.telemetry(), settings.group(), settings.topic());
    meters.registerMemoryUsageGauges(monitor::heldMessageCount, monitor::heldBytes);
    meters.registerMemoryLimitGauges(
        settings.subscription().maxUnsettled(), memory::currentLimitBytes);
    meters.registerHealthGauges(monitor::health);
    return meters;
  }

  private BacklogMonitor createBacklogMonitor(Gate gate, @Nullable LoadShedder shedder) {
    Supplier<Backlog> question =
        () -> broker.transport().admin().backlog(settings.topic(), settings.group());
    BacklogMonitor.Question asked =
        new BacklogMonitor.Question(
            describeConsumer(), settings.group(), question, settings.lagCheckInterval());
    ConsumerSettings.Alarm alarm = settings.backlogAlarm();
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
            () -> broker.transport().capability(Growable.class).isPresent());
    return new BacklogMonitor(asked, broker.machine(), notifying, shedder);
  }

  /**
   * Estimates the group's capacity to work off a backlog. The number of members is derived from the
   * fraction of the topic's lanes that this member owns.
   */
  private Team estimateGroupCapacity(Gate gate, int ownedLaneCount, int topicLaneCount) {
    Gate.State state = gate.state();
    String heldBack =
        state.pause() != null
            ? "it is paused"
            : state.openCircuit() != null ? "its circuit is open" : "";
    int members =
        ownedLaneCount == 0 ? 0 : Math.max(1, Math.round((float) topicLaneCount / ownedLaneCount));
    return new Team(
        settings.concurrency(),
        members,
        ownedLaneCount == 0 ? 0 : topicLaneCount,
        settings.maxCallsPerSecond(),
        heldBack);
  }

  private @Nullable LoadShedder createLoadShedder(HandlerThreads threads, HandlerChecks checks) {
    ConsumerSettings.Shedding said = settings.shedding();
    return said == null
        ? null
        : new LoadShedder(
            describeConsumer(),
            message -> checks.mayShed(message) && said.shedPredicate().test(message),
            openCopySender("parking", said.parkingTopic(), settings.group() + ".shed", threads),
            new BacklogLevel(said.policy()));
  }

  private String describeConsumer() {
    return "Consumer " + settings.group() + " of " + settings.topic();
  }

  private @Nullable ParkedKeys createParkedKeys() {
    if (settings.maxParkedKeys() == 0) {
      return null;
    }
    StoreSettings stored = settings.retryStore();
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
    return new AttemptCounter(store, settings.retry(), settings.group());
  }

  private @Nullable DedupeClaims createDedupeClaims(HandlerThreads threads, ConsumerMeters meters) {
    DedupeStore store = settings.dedupeStore();
    if (store == null) {
      return null;
    }
    DedupeClaims claims =
        new DedupeClaims(
            store, settings.group(), settings.identity(), meters.claimMeters(), threads::isStopped);
    threads.runPeriodicallyOnOwnThread(LeaseMargin.renewAfter(store.lease()), claims::extendClaims);
    return claims;
  }

  /**
   * Rejects batches with a dedupe store: a batch succeeds or fails as a whole, but another member
   * may have claimed some of its messages.
   */
  private void requireNoBatchesWithDedupe(HandlerCall call) {
    DedupeStore store = settings.dedupeStore();
    if (store != null) {

      Bounds.requirePositive("lease of " + store.memory(), store.lease());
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

  private HandlerThreads createHandlerThreads(HandlerCall.Kind kind) {
    Boolean said = settings.virtualThreads();
    boolean virtual = said == null ? VirtualThreads.areAvailableWithoutPinning() : said;
    ThreadFactory threads = virtual ? VirtualThreads.threadFactory().orElseThrow() : Thread::new;
    boolean blocking = kind == HandlerCall.Kind.BLOCKING;
    int most =
        blocking ? settings.concurrency() : Math.min(settings.concurrency(), MAX_CALLING_THREADS);
    return new HandlerThreads(broker.machine(), settings.group(), most, threads);
  }

  /**
   * Creates the sender of dead letters, or returns null without a dead-letter topic. Its producer
   * has a source of its own, named after the group.
   */
  private @Nullable DeadLetterSender createDeadLetterSender(HandlerThreads threads) {
    String topic = settings.deadLetterTopic();
    if (topic == null) {
      return null;
    }
    return openCopySender("dead-letter", topic, settings.group() + ".dead-letters", threads);
  }

  private DeadLetterSender openCopySender(
      String kind, String topic, String source, HandlerThreads threads) {
    DeadLetterSender.Copying copying =
        new DeadLetterSender.Copying(
            kind, settings.group(), Clock.systemUTC(), observations, threads::execute);
    DeadLetterSender sender =
        new DeadLetterSender(topic, new ProducerBuilder(broker, source).open(), copying);
    cleanupActions.push(sender::close);
    return sender;
  }
}
