// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.MemoryBudget;
import io.bowline.engine.Purging;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.store.UnitOfWork;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.message.Message;
import io.bowline.message.engine.MessageInterceptorChain;
import io.bowline.producer.BatchResult;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendContext;
import io.bowline.producer.SendReport;
import io.bowline.producer.SendResult;
import io.bowline.producer.engine.caller.ExitFlush;
import io.bowline.producer.engine.caller.HandlerSends;
import io.bowline.producer.engine.caller.StagedSends;
import io.bowline.producer.engine.lane.KeyStateMemoryLimiter;
import io.bowline.producer.engine.lane.LaneSend;
import io.bowline.producer.engine.lane.ProducerTopicRegistry;
import io.bowline.producer.engine.lane.SendProgressReporter;
import io.bowline.producer.engine.metrics.SendMeters;
import io.bowline.producer.engine.metrics.SendObservationFactory;
import io.bowline.producer.engine.send.ProducerInstance;
import io.bowline.producer.engine.send.ProducerSettings;
import io.bowline.producer.engine.send.SendBatch;
import io.bowline.producer.engine.send.SendCompleter;
import io.bowline.producer.engine.send.SendThreads;
import io.bowline.report.SentMark.SentChain;
import io.bowline.sequence.KeySequences;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The producer: admits messages and waits for them at the end; lanes and transport decide
 * everything else. Futures complete on a thread of their own, so that dependent stages block no
 * message.
 */
public final class SendEngine implements ReliableProducer, RelayProducer {
  private static final Logger log = LoggerFactory.getLogger(SendEngine.class);

  /** How long a closing waits for results that are being recorded. */
  private static final Duration CLOSING_GRACE = Duration.ofSeconds(5);

  private static final Duration EXIT_CHECK_INTERVAL = Duration.ofSeconds(1);

  private final Connected broker;

  /** Without a limit of its own, a window holds at most the heap's size divided by this number. */
  private static final int WINDOW_HEAP_DIVISOR = 32;

  /**
   * The remembered keys take at most the heap's size divided by this number, and at most 16 MiB.
   */
  private static final int KEY_MEMORY_HEAP_DIVISOR = 64;

  private static final long MAX_KEY_MEMORY_BYTES = 16L << 20;

  private final ProducerSettings settings;
  private final SteadyClock clock;
  private final SendThreads threads;
  private final SendMeters meters;
  private final SendFactory factory;
  private final SendCompleter<LaneSend> outcomes;
  private final List<MemoryBudget.MemoryQuota> memoryShares = new CopyOnWriteArrayList<>();
  private final ProducerTopicRegistry topics;
  private final SendSubmitter submitter;
  private final SendProgressReporter progressReporter;
  private final ProducerInstance instance;
  private final MessageInterceptorChain interceptors;
  private final ExitFlush exitFlush;

  /**
   * The flag that the relay sets to cancel its unfinished sends, including those that wait for
   * room. All sends since the last such cancellation share it.
   */
  private volatile AtomicBoolean withdrawalFlag = new AtomicBoolean();

  public SendEngine(
      Connected broker,
      ProducerSettings settings,
      ProducerInstance instance,
      MessageInterceptorChain interceptors) {
    this.interceptors = interceptors;
    this.settings = settings;

    this.broker = broker;
    clock = broker.machine().newClock();
    threads = new SendThreads(broker.machine(), settings.source());
    meters = new SendMeters(broker.telemetry(), settings.source(), settings.belongsToRelay());
    long bytes = settings.window().bytes();
    MemoryBudget budget = broker.state().memory();
    MemoryBudget.MemoryQuota memory =
        settings.windowBytesSetByUser()
            ? budget.fixedQuota(bytes)
            : budget.newMessageQuota(bytes, WINDOW_HEAP_DIVISOR);
    outcomes =
        new SendCompleter<>(
            settings.window().messages(),
            memory::currentLimitBytes,
            threads,
            clock,
            meters,
            settings.logsFailures());
    meters.registerInFlightGauges(outcomes.window::messages, outcomes.window::bytes);
    meters.registerWindowGauges(settings.window().messages(), memory::currentLimitBytes);
    ProducerSettings.SentLogSettings sent = settings.sentLogSettings();
    meters.registerPurgeLagGauge(() -> Purging.lagSeconds(sent == null ? null : sent.log()));
    SendBackPressure admission =
        new SendBackPressure(broker.state(), outcomes.window, clock, settings, meters);
    SendContext.Sender sender = new SendContext.Sender(broker.system(), settings.source());
    factory =
        new SendFactory(
            settings, clock, new SendObservationFactory(broker.telemetry(), sender), outcomes);
    this.instance = instance;
    MemoryBudget.MemoryQuota ofKeys =
        budget.newCacheQuota(MAX_KEY_MEMORY_BYTES, KEY_MEMORY_HEAP_DIVISOR);
    KeyStateMemoryLimiter keys = new KeyStateMemoryLimiter(ofKeys::currentLimitBytes);
    topics = new ProducerTopicRegistry(broker, settings, instance, outcomes, threads, keys);
    topics.registerGauges(meters);
    KeySequences sequences = settings.sequences();
    KeyNumberAssigner sequencing =
        sequences == null
            ? null
            : new KeyNumberAssigner(sequences, settings.source(), admission, outcomes);
    submitter = new SendSubmitter(topics, admission, outcomes, sequencing);
    progressReporter = new SendProgressReporter(settings, topics);
    progressReporter.start();
    registerMemoryShare(memory, outcomes.window::heapBytes);
    registerMemoryShare(ofKeys, keys::bytes);
    exitFlush = new ExitFlush(settings.source(), this::flushAtExit);
    if (settings.belongsToApplication() && Machine.REAL.equals(broker.machine())) {
      exitFlush.register();
    }
    log.info("Producer {} opened, epoch {}", instance.source(), Long.toHexString(instance.epoch()));
  }

  @Override
  public CompletableFuture<Receipt> send(Message message) {
    Optional<UnitOfWork> transaction = findTransaction();
    if (transaction.isPresent()) {
      return CompletableFuture.completedFuture(
          stageForCommit(transaction.get(), List.of(message)).getFirst());
    }
    LaneSend send = factory.create(interceptAndCheck(message));
    if (!send.hasFailed()) {
      submitter.admitOrReject(send);
    }
    return settings.belongsToApplication() ? HandlerSends.track(send.future()) : send.future();
  }

  private Message interceptAndCheck(Message message) {
    Message intercepted = interceptors.apply(message);
    rejectIdOfMessageBeingHandled(intercepted);
    return intercepted;
  }

  private Optional<UnitOfWork> findTransaction() {
    return settings.belongsToApplication() ? StagedSends.findTransaction() : Optional.empty();
  }

  private List<Receipt> stageForCommit(UnitOfWork transaction, List<Message> messages) {
    return StagedSends.stage(
        transaction,
        new StagedMessageSender(factory, submitter, clock, settings.maxBlock()),
        messages,
        this::interceptAndCheck,
        () -> settings.ids().next(settings.maxBlock()));
  }

  @Override
  public StartedSend send(NumberedMessage message) {
    LaneSend send = factory.create(message.message());
    send.setAssignedKeyNumber(message.number(), message.isResend());
    send.pipelinePosition = message.pipelinePosition();
    send.withdrawalFlag = withdrawalFlag;
    return toStarted(send, message, !send.hasFailed() && submitter.admitOrReject(send));
  }

  private static StartedSend toStarted(
      LaneSend send, NumberedMessage message, boolean reachedLane) {
    return new StartedSend(
        send.future(), reachedLane && message.number() > 0 && !message.isResend());
  }

  @Override
  public boolean canPipelineSendsOfKey() {
    return broker.transport().keepsOrderAfterRefusal();
  }

  @Override
  public SentChain chainIdOf(String topic, int lane) {
    return new SentChain(topic, lane, instance.source(), instance.epoch());
  }

  @Override
  public void prepareLaneForPipelining(String topic, int lane) {
    broker.transport().prepareRuns(topic, lane);
  }

  @Override
  public CompletableFuture<BatchResult> sendAll(List<Message> messages) {
    Optional<UnitOfWork> transaction = findTransaction();
    if (transaction.isPresent()) {
      List<Receipt> held = stageForCommit(transaction.get(), messages);
      return CompletableFuture.completedFuture(
          new BatchResult(held.stream().map(SendResult::of).toList()));
    }
    long start = clock.nanos();
    List<Message> all = interceptors.apply(List.copyOf(messages));
    all.forEach(this::rejectIdOfMessageBeingHandled);
    SendBatch batch = new SendBatch(all.size());
    submitter.admitOrReject(factory.create(all, batch, start), start);
    CompletableFuture<BatchResult> result = batch.result();
    return settings.belongsToApplication() ? HandlerSends.trackBatch(result) : result;
  }

  /**
   * Refuses a message that the calling consumer would skip as a duplicate. This throws, since a
   * handler that ignored a failed future would lose its message.
   */
  private void rejectIdOfMessageBeingHandled(Message message) {
    String id = message.id().orElse("");
    if ((!id.isEmpty() || !message.headers().isEmpty())
        && HandlerCallContext.wouldSkipAsDuplicate(
            message.topic(), id, message.headers(), message.tag().orElse(null))
        && HandlerCallContext.readsFromBroker(broker.config().address().toString())) {
      throw new IllegalArgumentException(
          "Message %s is not sent: it has the id of the message of %s that is being handled, so this consumer would skip it as a duplicate. Give it a new id, as in Message.copyOf(message, topic).id(UUID.randomUUID().toString()). If the consumer has an idHeader, change that header"
              .formatted(
                  LogSafeText.truncateAndEscape(id, 200), LogSafeText.formatName(message.topic())));
    }
  }

  @Override
  public List<StartedSend> sendWhatFitsWithoutWaiting(List<NumberedMessage> messages) {
    if (settings.sequences() != null) {
      return List.of(); // its store of key sequences may make a message wait
    }
    List<LaneSend> sends = factory.createNumbered(messages, withdrawalFlag, clock.nanos());
    return IntStream.range(0, submitter.admitWithoutWaiting(sends, factory::startMetricTimers))
        .mapToObj(i -> toStarted(sends.get(i), messages.get(i), true))
        .toList();
  }

  @Override
  public void lookUpLanesAgain() {
    topics.invalidateLookups();
  }

  @Override
  public Optional<TransportException> lastFailure(String topic, int lane) {
    return topics.lastFailure(topic, lane).or(this::lostConnectionFailure);
  }

  private Optional<TransportException> lostConnectionFailure() {
    return broker.state().away().stream()
        .findFirst()
        .map(lost ->
            "a connection to the broker is lost (%s). Check that the broker is available and accepts the login"
                .formatted(lost.why()))
        .map(why -> new TransportException(Verdict.UNKNOWN, why));
  }

  private static CompletableFuture<?>[] completionFuturesOf(List<LaneSend> sends) {
    return sends.stream().map(LaneSend::completion).distinct().toArray(CompletableFuture<?>[]::new);
  }

  private static List<SendResult> resultsOf(List<LaneSend> sends) {
    return sends.stream().map(LaneSend::result).toList();
  }

  @Override
  public List<String> flush(Duration timeout) {
    return awaitFutures(outcomes.unresolvedSends(), timeout);
  }

  /**
   * Ends soon after the sends, even if their futures never complete, because a stage has called
   * {@code System.exit} on the thread that completes them.
   */
  private List<String> flushAtExit() {
    List<LaneSend> open = outcomes.unresolvedSends();
    List<String> ids = awaitFutures(open, EXIT_CHECK_INTERVAL);
    for (Duration waited = EXIT_CHECK_INTERVAL;
        !ids.isEmpty()
            && waited.compareTo(settings.deadline()) < 0
            && !Thread.currentThread().isInterrupted();
        waited = waited.plus(EXIT_CHECK_INTERVAL)) {
      ids = awaitFutures(open, EXIT_CHECK_INTERVAL);
    }
    // The stages of the last sends may still have to run.
    return ids.isEmpty() ? awaitFutures(open, EXIT_CHECK_INTERVAL) : ids;
  }

  /** Returns the ids of the sends that have not ended. */
  private static List<String> awaitFutures(List<LaneSend> open, Duration timeout) {
    try {
      CompletableFuture.allOf(completionFuturesOf(open))
          .get(SteadyClock.nanos(timeout), TimeUnit.NANOSECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException unconfirmed) {
      log.debug("A flush ended with sends that are not confirmed", unconfirmed);
    }
    return open.stream().filter(send -> send.unresolved).map(send -> send.id).toList();
  }

  @Override
  public LongSupplier reserveMemory(int heapDivisor, LongSupplier usedBytes) {
    MemoryBudget.MemoryQuota share =
        broker.state().memory().newMessageQuota(Long.MAX_VALUE, heapDivisor);
    registerMemoryShare(share, usedBytes);
    return share::currentLimitBytes;
  }

  private void registerMemoryShare(MemoryBudget.MemoryQuota share, LongSupplier usedBytes) {
    share.trackUsage(usedBytes);
    memoryShares.add(share);
  }

  @Override
  public void withdrawSends() {
    List<LaneSend> open = outcomes.unresolvedSends();
    // Later sends are cancelled first, so that none overtakes a withdrawn one.
    open.forEach(LaneSend::cancelLaterPipelinedSends);
    synchronized (this) {
      withdrawalFlag.set(true);
      withdrawalFlag = new AtomicBoolean();
    }
    if (!open.isEmpty()) {
      broker.transport().dropWithdrawnSends();
    }
  }

  @Override
  public BooleanSupplier completionCheckOfOpenSends() {
    return CompletableFuture.allOf(completionFuturesOf(outcomes.unresolvedSends()))::isDone;
  }

  @Override
  public void retryNow() {
    threads.runRetriesNow();
  }

  @Override
  public void close() {
    close(settings.deadline());
  }

  @Override
  public SendReport close(Duration timeout) {
    outcomes.window.close();
    Set<LaneSend> closing = new LinkedHashSet<>(outcomes.unresolvedSends());
    boolean all = outcomes.window.awaitEmpty(timeout);
    List<LaneSend> rest = submitter.abandonAll();
    exitFlush.deregister();
    closing.addAll(rest);
    progressReporter.writeLastReports(
        timeout.compareTo(CLOSING_GRACE) < 0 ? timeout : CLOSING_GRACE);
    topics.close();
    if (!all) {
      outcomes.window.awaitEmpty(CLOSING_GRACE);
    }
    memoryShares.forEach(MemoryBudget.MemoryQuota::close);
    SendReport report = outcomes.report(resultsOf(List.copyOf(closing)));
    if (threads.close(TimeUnit.SECONDS.toNanos(5))) {
      meters.close();
      instance.end();
      logClosed(report, rest.size());
    }
    return report;
  }

  private void logClosed(SendReport report, int abandonedCount) {
    log.info(
        "Producer {} closed: {} confirmed, {} rejected, {} unknown; {} of them given up by closing",
        settings.source(),
        report.confirmed(),
        report.rejected(),
        report.unknown(),
        abandonedCount);
  }
}
