// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.engine.admission.CallAdmissionGate;
import io.bowline.consumer.engine.admission.CallAdmissionGate.BlockReason;
import io.bowline.consumer.engine.failure.ClaimBusy;
import io.bowline.consumer.engine.failure.Deferral;
import io.bowline.consumer.engine.framework.CallLimits;
import io.bowline.consumer.engine.health.HealthSnapshot.DeliveryObstacles;
import io.bowline.consumer.engine.health.HealthSnapshot.ParentLaneWait;
import io.bowline.consumer.engine.health.HealthSnapshot.PollingPhase;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.store.SerializationFailure;
import io.bowline.transport.Prefetching;
import io.bowline.transport.Subscription;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the state of a consumer, evaluates its health, and logs once a minute while it is stuck.
 * Handler threads report calls, the polling thread everything else; any thread may ask.
 */
public final class ConsumerHealthMonitor {
  private static final Logger log = LoggerFactory.getLogger(ConsumerHealthMonitor.class);
  private static final long MAX_CHECK_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long MIN_CHECK_INTERVAL_NANOS = Duration.ofMillis(5).toNanos();

  private static final long LANE_LOSS_WINDOW_NANOS = Duration.ofMinutes(10).toNanos();
  private static final int MAX_REMEMBERED_LANE_LOSSES = 100;
  private static final int MAX_FAILURE_CHARS = 500;
  private static final String INBOX_DATABASE = "its database";

  /**
   * How long a store's failure counts if its messages wait in the retry store. Another member may
   * finish them, so no call here need end the report.
   */
  private static final long STORED_FAILURE_MEMORY_NANOS = Duration.ofMinutes(1).toNanos();

  private final String consumerName;
  private final long checkIntervalNanos;
  private final long stuckAfterNanos;
  private final CallLimits limits;
  private final LongSupplier nanoClock;
  private final CallAdmissionGate gate;
  private final Supplier<List<String>> externalDegradedReasons;
  private final AtomicInteger consecutiveFailures = new AtomicInteger();

  /** Messages of parked keys that were dead-lettered since the last successful call. */
  private final AtomicInteger consecutiveParkedKeyMessages = new AtomicInteger();

  private volatile LastFailure lastFailure = new LastFailure("", null, 0);
  private volatile @Nullable Postponement postponement;
  private final StuckMessageScanner messageScan = new StuckMessageScanner();
  private Supplier<List<InFlightMessage>> runningRetryStoreMessages = List::of;
  private BooleanSupplier hasRetryStoreMessages = () -> false;
  private final BlockedLaneDetector blockedLaneDetector;
  private final LockWaitTracker lockWaits;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  private volatile @Nullable Health healthAfterOtherThreadDied;

  /** The state of the polling thread. Only that thread writes this field and the following ones. */
  private volatile PollingPhase pollingPhase = PollingPhase.WORKING;

  private volatile String pollFailureText = "";
  private volatile long lastPollNanos;
  private volatile long lastJoinAttemptNanos;
  private volatile long lastSettledNanos;
  private volatile HealthSnapshot.InMemorySummary bufferedMessagesSnapshot =
      HealthSnapshot.InMemorySummary.NOTHING;

  private volatile DeliveryObstacles deliveryObstacles = DeliveryObstacles.UNOBSTRUCTED;

  /** Unlike {@link #postponement}, this outlasts the success of another message. */
  private volatile @Nullable BlockReason waitForContestedRow;

  /** When lanes were lost recently; replaced, never changed. */
  private volatile List<Long> laneLossTimesNanos = List.of();

  /** Whether the messages in memory keep later ones from the other members of the group. */
  private volatile boolean blocksOtherMembers;

  private volatile int bufferedMessageCount;
  private volatile long bufferedBytes;
  private String subscriptionFailureText = "";
  private long settledCount;
  private long hasMessagesSinceNanos;
  private long lastScanNanos;

  /** The status at the last {@link #checkAndLogHealth}, which alone writes it. */
  private Status lastStatus = Status.UP;

  private record LastFailure(
      String failureClassName, @Nullable String failedStoreName, long atNanos) {}

  /**
   * Creates the monitor of one consumer.
   *
   * @param consumerName names the consumer in the log
   * @param stuckAfterNanos in nanoseconds
   * @param externalDegradedReasons what is wrong with the broker's connections and the stores, a
   *     sentence each; called by any thread
   */
  public ConsumerHealthMonitor(
      String consumerName,
      long stuckAfterNanos,
      Duration longestBackoff,
      CallLimits limits,
      LongSupplier nanoClock,
      CallAdmissionGate gate,
      Supplier<List<String>> externalDegradedReasons) {
    this.blockedLaneDetector = new BlockedLaneDetector(limits::maxRunningCalls, messageScan);
    this.lockWaits = new LockWaitTracker(longestBackoff);
    this.consumerName = consumerName;
    this.nanoClock = nanoClock;
    this.gate = gate;
    this.externalDegradedReasons = externalDegradedReasons;
    this.stuckAfterNanos = stuckAfterNanos;
    this.limits = limits;
    checkIntervalNanos =
        Math.max(MIN_CHECK_INTERVAL_NANOS, Math.min(stuckAfterNanos / 4, MAX_CHECK_INTERVAL_NANOS));
    long now = nanoClock.getAsLong();
    lastPollNanos = now;
    lastSettledNanos = now;
    hasMessagesSinceNanos = now;
    lastScanNanos = now;
  }

  /**
   * Watches messages that do not come from the broker; called before the consumer starts.
   *
   * @param runningMessages those that are being handled
   * @param hasStoredMessages whether there are any, also outside this member
   */
  public void watchRetryStoreMessages(
      Supplier<List<InFlightMessage>> runningMessages, BooleanSupplier hasStoredMessages) {
    this.runningRetryStoreMessages = runningMessages;
    this.hasRetryStoreMessages = hasStoredMessages;
  }

  /** How long a message may fail before that is reported. */
  public static Duration stallThreshold(long stuckAfterNanos) {
    return Duration.ofNanos(ConsumerHealthEvaluator.stallThresholdNanos(stuckAfterNanos));
  }

  public Duration checkInterval() {
    return Duration.ofNanos(checkIntervalNanos);
  }

  /** A call of the handler starts on this thread. */
  public void onCallStarted(HandlerInvocation call) {
    call.toggleRunning();
  }

  public void onCallEnded(HandlerInvocation call, @Nullable Throwable failure) {
    call.toggleRunning();
    trackLockWaits(call, failure);
    if (failure == null) {
      // A call that skipped the handler does not show that the failures are over, unless its
      // message had failed before.
      if (call.handlerSkipped && call.firstMessage.attempts.hasNoFailureOrDeferral()) {
        return;
      }
      if (consecutiveFailures.get() != 0) {
        consecutiveFailures.set(0);
        postponement = null;
      }
      if (consecutiveParkedKeyMessages.get() != 0) {
        consecutiveParkedKeyMessages.set(0);
      }
    } else if (call.firstMessage.lane.isOpen() && !(failure instanceof ClaimBusy)) {
      lastFailure = toLastFailure(call, failure);
      postponement = failure instanceof Postponed later ? toPostponement(later) : null;
      consecutiveFailures.incrementAndGet();
    }
  }

  private void trackLockWaits(HandlerInvocation call, @Nullable Throwable failure) {
    if (failure == null && lockWaits.hasWaits()) {
      long now = nanoClock.getAsLong();
      call.messages().forEach(one -> lockWaits.recordSuccess(one.message.id(), now));
    } else if (failure instanceof Postponed && call.mayHaveWaitedForLock) {
      long now = nanoClock.getAsLong();
      call.messages().forEach(one -> lockWaits.recordPostponement(one.message.id(), now));
    }
  }

  /** How many messages wait for a lock in the database that has been held for a minute or more. */
  public int countMessagesBlockedByLock() {
    return lockWaits.hasWaits()
            && !gate.isPaused()
            && (bufferedMessageCount > 0 || hasRetryStoreMessages.getAsBoolean())
        ? lockWaits.countBlockedMessages(nanoClock.getAsLong())
        : 0;
  }

  private LastFailure toLastFailure(HandlerInvocation call, Throwable failure) {
    long now = nanoClock.getAsLong();
    if (call.databaseFailure != null && failure instanceof Postponed) {
      return new LastFailure(call.databaseFailure, INBOX_DATABASE, now);
    }
    LastFailure before = lastFailure;
    if (call.mayHaveWaitedForLock
        && consecutiveFailures.get() > 0
        && INBOX_DATABASE.equals(before.failedStoreName)) {
      // A commit that hangs keeps its locks, so the wait does not show that the database works.
      return new LastFailure(before.failureClassName, INBOX_DATABASE, now);
    }
    String store = failure instanceof Deferral deferral ? deferral.failedStoreName() : null;
    Throwable cause = store == null ? null : failure.getCause();
    String type = failure.getClass().getName();
    return new LastFailure(
        cause == null ? type : cause.getClass().getName() + " (" + type + ")", store, now);
  }

  /**
   * Whether messages wait because the last call could not use its inbox, version guard, dedupe
   * store or attempt store. A paused consumer cannot learn that the store works again.
   */
  public boolean isBlockedByStore() {
    LastFailure latest = lastFailure;
    return consecutiveFailures.get() > 0
        && latest.failedStoreName != null
        && !gate.isPaused()
        && (bufferedMessageCount > 0
            || (hasRetryStoreMessages.getAsBoolean()
                && nanoClock.getAsLong() - latest.atNanos < STORED_FAILURE_MEMORY_NANOS));
  }

  /**
   * Whether messages wait for an open circuit. A circuit stays open while the consumer is paused or
   * has no message to probe with, but is then not the reason why anything waits.
   */
  public boolean isHeldBackByCircuit() {
    return gate.isCircuitOpen()
        && !gate.isPaused()
        && (bufferedMessageCount > 0 || hasRetryStoreMessages.getAsBoolean());
  }

  /** Whether the message with this id kept its lane from taking more messages at the last check. */
  public boolean isBlockingItsLane(String messageId) {
    return deliveryObstacles.blockedLanes().stream()
        .anyMatch(lane -> lane.firstMessageId().equals(messageId));
  }

  /** A message is dead-lettered without a call, since its key is parked. */
  public void countParkedKeyMessage() {
    consecutiveParkedKeyMessages.incrementAndGet();
  }

  private List<String> additionalDegradedReasons() {
    List<String> reasons = new ArrayList<>(externalDegradedReasons.get());
    if (countMessagesBlockedByLock() > 0) {
      reasons.add(
          "messages have been waiting for a row or a table that an open transaction has locked."
              + " End that transaction, and they continue in their order");
    }
    int inARow = consecutiveParkedKeyMessages.get();
    if (inARow >= ConsumerHealthEvaluator.CONSECUTIVE_FAILURE_THRESHOLD) {
      reasons.add(
          "the last "
              + inARow
              + " messages all became dead letters, because their keys are parked. Fix the cause,"
              + " and unpark the keys");
    }
    if (blocksOtherMembers && bufferedMessageCount > 0 && gateState().openCircuit() != null) {
      reasons.add(
          "if its group is orderly, its open circuit keeps queues from the other members. If only"
              + " this instance fails, stop it");
    }
    return reasons;
  }

  private record Postponement(BlockReason reason, boolean isForContestedRow) {}

  private Postponement toPostponement(Postponed failure) {
    Throwable cause = failure.getCause();
    String why =
        cause instanceof SerializationFailure
            ? String.valueOf(cause.getMessage())
            : (cause == null ? failure : cause).getClass().getName();
    Postponement before = postponement;
    long since = before == null ? nanoClock.getAsLong() : before.reason.sinceNanos();
    return new Postponement(new BlockReason(why, since), cause instanceof SerializationFailure);
  }

  /**
   * An iteration of the polling thread is done; returns whether the messages in memory were
   * checked.
   */
  public boolean onPollCompleted(
      ConsumerMessageBuffer memory, long settledSoFar, Subscription subscription) {
    long now = nanoClock.getAsLong();
    lastPollNanos = now;
    boolean fresh = pollingPhase != PollingPhase.WORKING;
    pollingPhase = PollingPhase.WORKING;
    if (settledSoFar != settledCount) {
      settledCount = settledSoFar;
      lastSettledNanos = now;
    }
    bufferedMessageCount = memory.messageCount();
    bufferedBytes = memory.bytes();
    if (fresh || memory.messageCount() == 0) {
      hasMessagesSinceNanos = now;
    }
    blockedLaneDetector.forgetRestingKeys(now);
    if (now - lastScanNanos < checkIntervalNanos) {
      return false;
    }
    lastScanNanos = now;
    if (postponement != null
        && memory.messageCount() == 0
        && !hasRetryStoreMessages.getAsBoolean()) {
      // Other members have the postponed messages now, so no call here will end the report.
      postponement = null;
      consecutiveFailures.set(0);
    }
    messageScan.watchRunningOfRemovedLanes(memory.takeRunningOfRemovedLanes());
    bufferedMessagesSnapshot =
        messageScan.scanMessages(
            memory, runningRetryStoreMessages.get(), hasMessagesSinceNanos, now);
    waitForContestedRow = messageScan.findWaitForContestedRow();
    blocksOtherMembers =
        !subscription.holdsLanesAlone()
            && TransportCapabilityLookup.lanePausing(subscription).deliversAfterSettling();
    deliveryObstacles =
        new DeliveryObstacles(
            blockedLaneDetector.findBlockedLanes(
                memory,
                TransportCapabilityLookup.lanePausing(subscription)::laneLimit,
                subscription.capability(Prefetching.class).isPresent(),
                now),
            subscription.readFailure().map(why -> toReadObstacle(why, now)).orElse(null),
            toFencedLanes(TransportCapabilityLookup.lanePausing(subscription).fencedLanes(), now));
    return true;
  }

  private Map<Integer, ParentLaneWait> toFencedLanes(
      Map<Integer, Integer> parentByLane, long nowNanos) {
    Map<Integer, ParentLaneWait> fenced = new TreeMap<>();
    parentByLane.forEach((lane, parent) -> {
      ParentLaneWait before = deliveryObstacles.fencedLanes().get(lane);
      fenced.put(lane, new ParentLaneWait(parent, before == null ? nowNanos : before.sinceNanos()));
    });
    return fenced;
  }

  /**
   * How many newly added lanes were waiting, at the last check, for the older messages of their
   * keys in the old lanes.
   */
  public int fencedLaneCount() {
    return deliveryObstacles.fencedLanes().size();
  }

  private BlockReason toReadObstacle(String why, long nowNanos) {
    BlockReason before = deliveryObstacles.readFailure();
    return new BlockReason(why, before == null ? nowNanos : before.sinceNanos());
  }

  /** An attempt to join the group again has failed. */
  public void onJoinFailed(Throwable failure) {
    if (pollingPhase == PollingPhase.WORKING) {
      subscriptionFailureText = describeFailure(failure);
      pollFailureText = subscriptionFailureText;
      pollingPhase = PollingPhase.JOINING;
    } else {
      pollFailureText =
          subscriptionFailureText
              + ", the last attempt to join failed by "
              + describeFailure(failure);
    }
    lastJoinAttemptNanos = nanoClock.getAsLong();
  }

  /** How many messages were in memory after the polling thread's last iteration. */
  public int bufferedMessageCount() {
    return bufferedMessageCount;
  }

  /** The bytes of the messages in memory, with keys and headers. */
  public long bufferedBytes() {
    return bufferedBytes;
  }

  public void onLanesLost() {
    List<Long> all = new ArrayList<>(laneLossTimesNanos);
    all.add(nanoClock.getAsLong());
    laneLossTimesNanos =
        List.copyOf(all.subList(Math.max(0, all.size() - MAX_REMEMBERED_LANE_LOSSES), all.size()));
  }

  /** The subscription failed; its messages were dropped. */
  public void onSubscriptionFailed(Throwable failure, ConsumerMessageBuffer memory) {
    subscriptionFailureText = describeFailure(failure);
    pollFailureText = subscriptionFailureText;
    lastJoinAttemptNanos = nanoClock.getAsLong();
    pollingPhase = PollingPhase.JOINING;
    messageScan.watchRunningOfRemovedLanes(memory.takeRunningOfRemovedLanes());
    clearInMemoryMessageState();
  }

  /** The polling thread is alive, and stays out of the group on purpose. */
  public void onStayingOutOfGroup() {
    lastPollNanos = nanoClock.getAsLong();
    pollingPhase = PollingPhase.WORKING;
    clearInMemoryMessageState();
  }

  private void clearInMemoryMessageState() {
    waitForContestedRow = null;
    deliveryObstacles = DeliveryObstacles.UNOBSTRUCTED;
    bufferedMessagesSnapshot = HealthSnapshot.InMemorySummary.NOTHING;
    bufferedMessageCount = 0;
    bufferedBytes = 0;
    settledCount = 0;
  }

  /**
   * Names the class of a failure. Only a transport's message is added, since only that is known to
   * contain no secret.
   */
  private static String describeFailure(Throwable failure) {
    String type = failure.getClass().getName();
    return failure instanceof TransportException
        ? type
            + " ("
            + LogSafeText.truncateAndEscape(String.valueOf(failure.getMessage()), MAX_FAILURE_CHARS)
            + ")"
        : type;
  }

  public void onClosing() {
    if (pollingPhase != PollingPhase.DIED) {
      pollingPhase = PollingPhase.CLOSING;
    }
  }

  /** The consumer is closed; if its thread had died, that stays visible. */
  public void onClosed() {
    if (pollingPhase != PollingPhase.DIED) {
      pollingPhase = PollingPhase.CLOSED;
    }
  }

  /** The polling thread was terminated by an unexpected exception. */
  public void onPollingThreadDied(Throwable failure) {
    pollFailureText = failure.getClass().getName();
    pollingPhase = PollingPhase.DIED;
  }

  /** Another thread that the consumer needs was terminated by an unexpected exception. */
  public void onOtherThreadDied(String threadDescription, Throwable failure) {
    healthAfterOtherThreadDied =
        ConsumerHealthEvaluator.healthAfterThreadDied(
            threadDescription, failure.getClass().getName());
  }

  public Health health() {
    Health death = healthAfterOtherThreadDied;
    if (death != null && pollingPhase != PollingPhase.CLOSED) {
      return death;
    }
    long twoCallIntervalNanos = (long) (2e9 / limits.callsPerSecond());
    ConsumerHealthEvaluator rules =
        new ConsumerHealthEvaluator(stuckAfterNanos, twoCallIntervalNanos);
    long now = nanoClock.getAsLong();
    long recent =
        laneLossTimesNanos.stream().filter(at -> now - at <= LANE_LOSS_WINDOW_NANOS).count();
    LastFailure latest = lastFailure;

    HealthSnapshot snapshot =
        new HealthSnapshot(
            new HealthSnapshot.PollLoopState(
                pollingPhase,
                lastPollNanos,
                lastJoinAttemptNanos,
                lastSettledNanos,
                pollFailureText),
            bufferedMessagesSnapshot,
            new HealthSnapshot.RecentCalls(
                consecutiveFailures.get(),
                latest.failureClassName,
                latest.failedStoreName,
                reportedPostponement()),
            gateState(),
            additionalDegradedReasons(),
            deliveryObstacles,
            (int) recent);
    return rules.evaluate(snapshot, now);
  }

  /**
   * Whether a pause or the circuit breaker stops handler calls, as health reports it. An open
   * circuit is left out while the consumer is idle: it stays open without messages to probe with,
   * but holds nothing back.
   */
  private CallAdmissionGate.State gateState() {
    CallAdmissionGate.State state = gate.state();
    boolean idle =
        consecutiveFailures.get() == 0
            && bufferedMessageCount == 0
            && !hasRetryStoreMessages.getAsBoolean();
    return idle
        ? new CallAdmissionGate.State(state.pause(), null, state.admittingSinceNanos())
        : state;
  }

  private @Nullable BlockReason reportedPostponement() {
    Postponement latest = postponement;
    BlockReason contested = waitForContestedRow;
    return latest == null || (contested != null && latest.isForContestedRow)
        ? contested
        : latest.reason;
  }

  private boolean shouldLogStatusChange(Status status) {
    return status != lastStatus
        && (lastStatus == Status.STUCK || throttledLog.allows(status.name()));
  }

  /** Logs changes of the status, and once a minute that it is STUCK. */
  public synchronized void checkAndLogHealth() {
    Health now = health();
    if (now.status() == Status.STUCK && throttledLog.allows("stuck")) {
      log.warn("{} is STUCK: {}", consumerName, now.reason());
    } else if (now.status() == Status.DEGRADED && !deliveryObstacles.blockedLanes().isEmpty()) {
      throttledLog.warn("{} is DEGRADED: {}", consumerName, now.reason());
    } else if (now.status() != Status.STUCK && shouldLogStatusChange(now.status())) {
      log.info("{} is {} {}", consumerName, now.status(), now.reason());
    }
    lastStatus = now.status();
  }
}
