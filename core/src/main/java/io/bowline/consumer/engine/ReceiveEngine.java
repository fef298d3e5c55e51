// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.backlog.BacklogAdvice;
import io.bowline.backlog.BacklogView;
import io.bowline.consumer.DrainReport;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.disposition.DeadLetterSender;
import io.bowline.consumer.engine.disposition.OutOfTurnResender;
import io.bowline.consumer.engine.disposition.ParkedKeys;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.consumer.engine.framework.SharedConcurrency;
import io.bowline.consumer.engine.framework.TagFilteringConsumer;
import io.bowline.consumer.engine.gap.GapReportingComponents;
import io.bowline.consumer.engine.gap.LaneEndProofs;
import io.bowline.consumer.engine.gap.ServerChanged;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.reconcile.RepairCommandLog;
import io.bowline.consumer.engine.retrystore.RetryStoreCoordinator;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.consumer.engine.settings.GroupStartPosition;
import io.bowline.engine.CauseChain;
import io.bowline.engine.LevelLog;
import io.bowline.engine.Names;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.store.RequiredStore;
import io.bowline.gap.Dismissal;
import io.bowline.gap.Gap;
import io.bowline.gap.engine.CommitsLost;
import io.bowline.retry.Retry;
import io.bowline.retrystore.StoredKeys;
import io.bowline.retrystore.engine.RetryStoreAwareConsumer;
import io.bowline.transport.GroupStarting;
import io.bowline.transport.LetterQueues;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A consumer and its polling thread. If a subscription fails, the consumer leaves and joins the
 * group again, after a back-off, until it is closed: it never stops silently.
 */
public final class ReceiveEngine
    implements ReliableConsumer, RetryStoreAwareConsumer, TagFilteringConsumer {
  private static final Logger log = LoggerFactory.getLogger(ReceiveEngine.class);

  /**
   * How long interrupted handlers get to release their dedupe claims, before the application may
   * close the store.
   */
  private static final Duration CLAIM_RELEASE_TIMEOUT = Duration.ofSeconds(1);

  private static final Retry REJOIN_BACKOFF =
      Retry.forever().backoff(Duration.ofMillis(500), Duration.ofSeconds(30));

  /** How long a subscription without messages must last to count as having worked. */
  private static final Duration WORKING_SUBSCRIPTION_AGE = Duration.ofSeconds(30);

  /** How often a consumer that stays out of its group looks whether it may join. */
  private static final Duration STANDBY_CHECK_INTERVAL = Duration.ofMillis(100);

  private final Transport transport;
  private final GroupMembershipGuard membership;
  private final ConsumerSettings settings;
  private final ConsumerComponents parts;
  private final SteadyClock clock;
  private final List<DeadLetterSender> deadLetterAndParkingSenders;
  private final OutOfTurnResender outOfTurnResender;
  private final CountDownLatch closeRequested = new CountDownLatch(1);
  private final CompletableFuture<Void> startResult = new CompletableFuture<>();
  private final CompletableFuture<DrainReport> drainResult = new CompletableFuture<>();
  private volatile Duration drainTimeout = DEFAULT_DRAIN;
  private final AtomicLong settledByEarlierSubscriptions = new AtomicLong();
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private final Object limitChangeLock = new Object();
  private final GapReportingComponents gaps;
  private final @Nullable RetryStoreCoordinator storedRetries;

  /** Whether the consumer has ever joined its group. Confined to the polling thread. */
  private boolean hasJoined;

  /** Whether {@link #secureMessagesDuringPause} has run. Confined to the polling thread. */
  private boolean hasSecuredMessages;

  /** When the current subscription began. Confined to the polling thread. */
  private long joinedAtNanos;

  /**
   * The attempts to join since a subscription last worked. A join alone does not reset the count,
   * since a broker may accept the member and then refuse each read, as Kafka does without the right
   * to read the topic. Confined to the polling thread.
   */
  private int rejoinAttempts;

  ReceiveEngine(
      Transport transport,
      ConsumerSettings settings,
      ConsumerComponents parts,
      @Nullable RetryStoreCoordinator storedRetries,
      GroupMembershipGuard membership,
      List<DeadLetterSender> deadLetterAndParkingSenders,
      OutOfTurnResender outOfTurnResender) {
    this.membership = membership;
    this.deadLetterAndParkingSenders = deadLetterAndParkingSenders;
    this.outOfTurnResender = outOfTurnResender;
    this.transport = transport;
    this.settings = settings;
    this.parts = parts;
    this.clock = parts.machine().newClock();
    this.storedRetries = storedRetries;
    this.gaps =
        new GapReportingComponents(
            settings.arrival().gaps(),
            parts.hasInbox(),
            parts.machine().newClock(),
            parts.threads(),
            parts.meters().gapMeters(),
            new RepairCommandLog(settings, parts.threads()::execute)::logIfDue);
    parts.meters().registerStoreUnreachableGauge(gaps::isSaveFailing);
  }

  /**
   * Joins the group, and returns once that is done.
   *
   * @param onLeftGroup runs when it has left the group, before {@link #close} returns
   * @throws TransportException if it cannot be joined
   */
  public void start(Runnable onLeftGroup) {
    parts.machine().start(() -> pollUntilClosed(onLeftGroup), "bowline-poll-" + settings.group());
    try {
      parts.machine().join(startResult);
    } catch (CompletionException failure) {
      if (failure.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw failure;
    }
  }

  /** The consumer's meters, for parts that begin after its start. */
  public ConsumerMeters meters() {
    return parts.meters();
  }

  public LaneEndProofs laneEndProofs() {
    return gaps.laneEndProofs();
  }

  private void pollUntilClosed(Runnable onLeftGroup) {
    PollLoop loop = null;
    try {
      loop = startFirstPollLoop();
      if (loop == null && !startResult.isCompletedExceptionally()) {
        loop = rejoinWithBackoff();
      }
      while (loop != null && !awaitCloseRequest(Duration.ZERO)) {
        loop = pollOnceOrRejoin(loop);
      }
    } catch (Throwable failure) { // nothing else would log this failure
      parts.healthMonitor().onPollingThreadDied(failure);
      log.error("Consumer {} of {} stopped", settings.group(), settings.topic(), failure);
    } finally {
      drainAndClose(loop, onLeftGroup);
    }
  }

  private @Nullable PollLoop startFirstPollLoop() {
    try {
      PollLoop loop = membership.mustStayOutAtStart() ? null : joinGroup();
      if (loop == null) {
        setStoredRetriesSuspended(true);
        secureMessagesDuringPause();
      }
      parts
          .threads()
          .runPeriodically(parts.healthMonitor().checkInterval(), this::checkStoresAndHealth);
      if (parts.backlogMonitor().isNeededFromStart() || parts.meters().isEnabled()) {
        parts.backlogMonitor().startChecks(closeRequested);
      }
      if (storedRetries != null) {
        storedRetries.start();
      }
      startResult.complete(null);
      return loop;
    } catch (RuntimeException | Error failure) {
      startResult.completeExceptionally(failure);
      return null;
    }
  }

  private void checkStoresAndHealth() {
    parts.storeOutageDetector().startDueProbes();
    // Without its broker, the polling thread waits for long, but stored retries must obey a pause.
    membership.brokerChangeHold().startCheckIfDue();
    parts.healthMonitor().checkAndLogHealth();
  }

  private PollLoop joinGroup() {
    settings
        .arrival()
        .gaps()
        .storeChoice()
        .beforeJoining(membership.brokerChangeHold().groupReadsSeveralBrokers());
    if (!hasJoined) {
      deadLetterAndParkingSenders.forEach(this::prepareDeadLetterOrParkingTopic);
      storeStartPosition();
    }
    PollLoop loop = new PollLoop(transport, settings, parts, gaps);
    hasJoined = true;
    joinedAtNanos = clock.nanos();
    return loop;
  }

  private void storeStartPosition() {
    GroupStartPosition start = settings.arrival().groupStart();
    if (start != null && !hasSecuredMessages) {
      start.storeInitialPositions(
          transport,
          settings.subscription(),
          settings.arrival().gaps().store(),
          parts.machine().newClock().instant());
    }
  }

  /**
   * Gives a consumer that starts during its group's pause a position and queues. A release may add
   * a topic to the group, whose messages would otherwise pass it by until the pause ends.
   */
  private void secureMessagesDuringPause() {
    if (!hasJoined && !hasSecuredMessages && membership.brokerChangeHold().isOnlyPaused()) {
      storeStartPosition();
      transport
          .capability(GroupStarting.class)
          .ifPresent(groups -> groups.keepMessagesFor(settings.subscription()));
      hasSecuredMessages = true;
    }
  }

  /**
   * Waits while a store is cut off, the topic is on another broker or the group is paused; false if
   * the consumer is closed meanwhile.
   */
  private boolean awaitPermissionToJoin() {
    while (membership.mustStayOut()) {
      setStoredRetriesSuspended(true);
      parts.healthMonitor().onStayingOutOfGroup();
      secureMessagesDuringPause();
      if (awaitCloseRequest(STANDBY_CHECK_INTERVAL)) {
        return false;
      }
      parts.gate().restartOutageTimer();
    }
    setStoredRetriesSuspended(false);
    return true;
  }

  /**
   * Suspends or resumes the retries of stored messages. They must wait while the consumer stays out
   * of its group, since their dead letters could go to the wrong broker.
   */
  private void setStoredRetriesSuspended(boolean suspended) {
    if (storedRetries != null) {
      storedRetries.setSuspended(suspended);
    }
  }

  private void prepareDeadLetterOrParkingTopic(DeadLetterSender copySender) {
    try {
      transport.lanes(copySender.topic());
      transport
          .capability(LetterQueues.class)
          .ifPresent(queues -> queues.keepLetters(copySender.topic(), settings.group()));
    } catch (TransportException missing) {
      throw new TransportException(
          missing.verdict(),
          "Starting consumer "
              + settings.group()
              + " of "
              + settings.topic()
              + ": its "
              + copySender.topicPurpose()
              + " topic "
              + copySender.topic()
              + " cannot be used: "
              + missing.getMessage(),
          missing);
    }
  }

  /** Returns the loop for the next poll: this one, a new one, or null if the consumer closes. */
  private @Nullable PollLoop pollOnceOrRejoin(PollLoop loop) {
    try {
      Optional<RequiredStore> lost = loop.pollOnce();
      if (lost.isPresent()) {
        loop.drainer().leaveForLostStore(lost.get());
        settledByEarlierSubscriptions.addAndGet(loop.settledCount());
        rejoinAttempts = 0;
        return rejoinWithBackoff();
      }
      if (!membership.mustLeave(parts.healthMonitor().bufferedMessageCount() == 0, loop)) {
        return loop;
      }
      settledByEarlierSubscriptions.addAndGet(
          loop.drainer().drainAndLeaveGroup(settings.arrival().leaveWithin(), 0).settled());
      rejoinAttempts = 0;
      return rejoinWithBackoff();
    } catch (RuntimeException | Error broken) {
      if (hasWorked(loop)) {
        rejoinAttempts = 0;
      }
      // These two are logged where they are found, which may be while the consumer closes.
      if (!(broken instanceof CommitsLost || broken instanceof ServerChanged)
          && shouldLog(broken)) {
        LevelLog.log(
            log,
            broken instanceof Error ? Level.ERROR : Level.WARN,
            "The subscription of group {} to {} broke; what is unsettled will come again, and"
                + " the group is joined anew"
                + ThrottledLog.NOTICE,
            settings.group(),
            settings.topic(),
            broken);
      }
      loop.drainer().abandonSubscription(broken, () -> !awaitCloseRequest(REJOIN_BACKOFF.first()));
      settledByEarlierSubscriptions.addAndGet(loop.settledCount());
      return rejoinWithBackoff();
    }
  }

  private boolean hasWorked(PollLoop loop) {
    return loop.settledCount() > 0
        || clock.nanos() - joinedAtNanos >= WORKING_SUBSCRIPTION_AGE.toNanos();
  }

  /**
   * Whether no failure with this verdict and root cause was logged within a minute. Messages are
   * not compared, since they may contain times and connection numbers.
   */
  private boolean shouldLog(Throwable failure) {
    String verdict = failure instanceof TransportException known ? known.verdict().name() : "";
    return throttledLog.allows(verdict + CauseChain.root(failure).getClass().getName());
  }

  private @Nullable PollLoop rejoinWithBackoff() {
    while (!awaitCloseRequest(
        REJOIN_BACKOFF.delayAfter(++rejoinAttempts, parts.machine().random()))) {
      try {
        if (!awaitPermissionToJoin()) {
          return null;
        }
        PollLoop loop = joinGroup();
        log.info("Consumer {} of {} joined anew", settings.group(), settings.topic());
        return loop;
      } catch (RuntimeException | Error failure) {
        parts.healthMonitor().onJoinFailed(failure);
        if (shouldLog(failure)) {
          log.warn(
              "Joining group {} of {} failed, attempt {}" + ThrottledLog.NOTICE,
              settings.group(),
              settings.topic(),
              rejoinAttempts,
              failure);
        }
      }
    }
    return null;
  }

  private boolean awaitCloseRequest(Duration timeout) {
    try {
      return parts.machine().await(closeRequested, timeout);
    } catch (InterruptedException _) {
      log.warn(
          "The polling thread of consumer {} of {} was interrupted, which is ignored: it is ended"
              + " by close() alone",
          settings.group(),
          settings.topic());
      return closeRequested.getCount() == 0;
    }
  }

  private void drainAndClose(@Nullable PollLoop loop, Runnable onLeftGroup) {
    DrainReport report =
        new DrainReport(settledByEarlierSubscriptions.get(), 0, 0, Map.of(), List.of());
    parts.healthMonitor().onClosing();
    long began = clock.nanos();
    try {
      if (storedRetries != null) {
        storedRetries.stopStartingRetries();
      }
      if (loop != null) {
        report =
            loop.drainer().drainAndLeaveGroup(drainTimeout, settledByEarlierSubscriptions.get());
      }
    } catch (RuntimeException | Error failure) {
      log.warn("Closing consumer {} of {} failed", settings.group(), settings.topic(), failure);
    } finally {
      if (storedRetries != null) {
        int running = storedRetries.close(drainTimeout.minusNanos(clock.nanos() - began));
        report =
            new DrainReport(
                report.settled(),
                report.returned(),
                report.stillRunning() + running,
                report.returnedByLane(),
                report.left());
      }
      gaps.close();
      parts.threads().stop();
      if (settings.invocation().dedupeStore() != null && report.stillRunning() > 0) {
        parts.threads().awaitStopped(CLAIM_RELEASE_TIMEOUT);
      }
      parts.gate().close();
      deadLetterAndParkingSenders.forEach(DeadLetterSender::close);
      outOfTurnResender.close();
      membership.close();
      parts.memoryShare().close();
      log.info(
          "Consumer {} of {} closed: {} settled, {} returned, {} still running",
          settings.group(),
          settings.topic(),
          report.settled(),
          report.returned(),
          report.stillRunning());
      parts.healthMonitor().onClosed();
      parts.meters().close();
      try {
        onLeftGroup.run();
      } finally {
        drainResult.complete(report);
      }
    }
  }

  @Override
  public String topic() {
    return settings.topic();
  }

  @Override
  public String group() {
    return settings.group();
  }

  @Override
  public boolean acceptsTag(@Nullable String tag) {
    return settings.subscription().tags().passes(tag);
  }

  @Override
  public void pause() {
    pause("no reason was given");
  }

  @Override
  public void pause(String why) {
    parts.gate().pause(Names.required("reason of a pause", why));
    log.info("Consumer {} of {} is paused: {}", settings.group(), settings.topic(), why);
  }

  @Override
  public void resume() {
    if (parts.gate().resume()) {
      log.info("Consumer {} of {} goes on after a pause", settings.group(), settings.topic());
    }
  }

  @Override
  public boolean isPaused() {
    return parts.gate().hasOwnPause();
  }

  @Override
  public int concurrency() {
    return parts.limits().concurrency();
  }

  @Override
  public void setConcurrency(int handlers) {
    CallLimits.requireValidConcurrency(handlers);
    SharedConcurrency shared = settings.admission().sharedConcurrency();
    if (shared != null && handlers > shared.limit()) {
      throw new IllegalStateException(
          "Consumer %s of %s cannot run %d calls: the topics of its listener share a concurrency of %d. Use ListenerRegistry.setConcurrency"
              .formatted(group(), topic(), handlers, shared.limit()));
    }
    synchronized (limitChangeLock) {
      int before = concurrency();
      if (handlers != before) {
        parts.limits().setConcurrency(handlers);
        parts.queueRunner().onConcurrencyChanged();
        log.info(
            "Consumer {} of {} changed its concurrency from {} to {}{}",
            group(),
            topic(),
            before,
            handlers,
            settings.scheduling().ordering().isByLane()
                ? ". With order per lane, each lane runs only one call"
                : "");
      }
    }
  }

  @Override
  public OptionalDouble rateLimit() {
    return parts.limits().rateLimit();
  }

  @Override
  public void setRateLimit(double perSecond) {
    CallLimits.requireValidRate(perSecond);
    if (parts.queueRunner().isSharingTransactions()) {
      throw CallLimits.rateOfSharedTransactionsError("Consumer " + group() + " of " + topic());
    }
    changeRate(perSecond);
  }

  @Override
  public void removeRateLimit() {
    changeRate(CallLimits.NO_RATE_LIMIT);
  }

  private void changeRate(double perSecond) {
    synchronized (limitChangeLock) {
      double before = parts.limits().callsPerSecond();
      if (perSecond != before) {
        parts.gate().changeRate(perSecond);
        log.info(
            "Consumer {} of {} changed its rate limit from {} to {}",
            group(),
            topic(),
            describeRate(before),
            describeRate(perSecond));
      }
    }
  }

  private static String describeRate(double perSecond) {
    return Double.isInfinite(perSecond) ? "none" : perSecond + " a second";
  }

  @Override
  public Health health() {
    return parts.healthMonitor().health();
  }

  @Override
  public BacklogView backlog() {
    parts.backlogMonitor().startChecks(closeRequested);
    return parts.backlogMonitor().latestView();
  }

  @Override
  public Optional<BacklogAdvice> backlogAdvice() {
    return parts.backlogMonitor().latestAdvice();
  }

  @Override
  public List<Gap> gaps() {
    return gaps.view().gaps();
  }

  @Override
  public CompletableFuture<Dismissal> dismiss(Gap gap, String reason) {
    Names.required("reason of a dismissal", reason);
    if (!gap.topic().equals(topic()) || !gap.group().equals(group())) {
      throw new IllegalArgumentException(
          "This consumer reads %s in group %s, and misses nothing of %s"
              .formatted(topic(), group(), gap));
    }
    return gaps.view().requestDismissal(gap, reason);
  }

  @Override
  public Set<String> parkedKeys() {
    Set<String> keys = new HashSet<>(keysParkedInMemory());
    if (storedRetries != null) {
      keys.addAll(storedRetries.parkedKeys());
    }
    return Set.copyOf(keys);
  }

  @Override
  public Set<String> keysParkedInMemory() {
    ParkedKeys parked = parts.parkedKeys();
    return parked == null ? Set.of() : parked.keys();
  }

  @Override
  public Optional<StoredKeys> storedKeys() {
    return Optional.ofNullable(storedRetries).map(store -> store.state().keys());
  }

  @Override
  public Optional<StoredKeys.Summary> lastStoreSummary() {
    return Optional.ofNullable(storedRetries).map(store -> store.state().summary());
  }

  @Override
  public boolean unpark(String key) {
    ParkedKeys parked = parts.parkedKeys();
    return (parked != null && parked.unpark(key))
        || (storedRetries != null && storedRetries.unpark(key));
  }

  /** Starts what {@link #close()} does, without waiting for its end. */
  public void beginClosing() {
    closeRequested.countDown();
  }

  /** Whether closing has been requested; the death of the polling thread is no such request. */
  public boolean isCloseRequested() {
    return closeRequested.getCount() == 0;
  }

  @Override
  public void close() {
    close(DEFAULT_DRAIN);
  }

  @Override
  public DrainReport close(Duration timeout) {
    if (closeRequested.getCount() > 0) {
      drainTimeout = timeout;
    }
    closeRequested.countDown();
    return parts.threads().ownsCurrentThread()
        ? drainResult.getNow(
            new DrainReport(settledByEarlierSubscriptions.get(), 0, 1, Map.of(), List.of()))
        : parts.machine().join(drainResult);
  }
}
