// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.consumer.engine.failure.SafeLogging;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.engine.LeaseMargin;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.producer.ProducerBuilder;
import io.bowline.retrystore.RetryQueues.Leased;
import io.bowline.retrystore.RetryQueues.Limits;
import io.bowline.retrystore.RetryQueues.Progress;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leases stored keys that are due, passes their messages to the handlers, and saves what became of
 * them. Together they take turns as one more lane, with memory of their own: a consumer that is
 * full must still drain the store. Confined to the store's thread, except where noted.
 */
final class StoredRetryRunner {
  private static final Logger log = LoggerFactory.getLogger(StoredRetryRunner.class);

  /** How long a lease lasts, and so how long the keys of a dead member wait. */
  private static final Duration LEASE_DURATION = Duration.ofSeconds(30);

  /** How often due keys are searched, and progress is saved with a renewal. */
  private static final long POLL_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

  /** How often a lease that was stopped is checked while its last call runs. */
  private static final long STOP_CHECK_INTERVAL_NANOS = Duration.ofMillis(20).toNanos();

  /** The wait of a key whose first message cannot be read; a newer member may take it. */
  private static final Duration UNREADABLE_MESSAGE_DELAY = Duration.ofMinutes(1);

  /** A key is released after this time if its dead letter fails, since another member's may not. */
  private static final long DEAD_LETTER_TIMEOUT_NANOS = ProducerBuilder.DEFAULT_DEADLINE.toNanos();

  /**
   * How long this member leases nothing after it has released a key whose dead letter fails, so
   * that other members find that key first.
   */
  private static final long LEASING_PAUSE_NANOS = 3 * POLL_INTERVAL_NANOS;

  /** The most messages of a key that are leased in search of one that others wait for. */
  private static final int MAX_LEASED_MESSAGES_PER_KEY = 32_000;

  private final RetryStoreComponents parts;
  private final KeyQueueOperations queueOperations;
  private final Runnable wakeStoreThread;
  private final AssignedLaneState schedulingLane;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /** The current leases, oldest first. Other threads read {@link #leasesForOtherThreads}. */
  private final List<RetryKeyLease> leases = new ArrayList<>();

  private final Set<RetryKeyLease> leasesForOtherThreads = ConcurrentHashMap.newKeySet();
  private volatile boolean closing;
  private volatile boolean suspended;
  private long nextLeaseNanos;
  private long nextRenewalNanos;
  private long leasingPausedUntilNanos;
  private boolean lastSaveFailed;
  private boolean isLeaseReleaseInDoubt;

  /**
   * How many messages of a key are leased at once. The number grows when all leased messages of a
   * key wait for a later one that is also stored.
   */
  private int leasedMessagesPerKey;

  StoredRetryRunner(
      RetryStoreComponents parts, KeyQueueOperations queueOperations, Runnable wakeStoreThread) {
    this.parts = parts;
    this.schedulingLane = new AssignedLaneState(-1, parts.group(), false);
    this.queueOperations = queueOperations;
    this.wakeStoreThread = wakeStoreThread;
    this.leasedMessagesPerKey = parts.leaseLimits().get().messagesOfQueue();
  }

  /**
   * Notes the message that starts next, or closes the lease's lane if the lease must stop. For a
   * handler thread.
   */
  void trackMessageOrStopLease(RetryKeyLease lease, InFlightMessage inFlight) {
    InFlightMessage before = lease.currentMessage;
    if (before == null || !before.isWorkInProgress()) { // else it joins a running batch
      lease.currentMessage = inFlight;
    }
    if (mustStop(lease) && lease.lane.isOpen()) {
      lease.lane.close();
      wakeStoreThread.run();
    }
  }

  private boolean mustStop(RetryKeyLease lease) {
    return isHalted()
        || nowNanos() >= lease.validUntilNanos
        || (lease.awaitsDeadLetter()
            && nowNanos() - lease.leasedAtNanos >= DEAD_LETTER_TIMEOUT_NANOS);
  }

  private boolean isHalted() {
    return closing || suspended || parts.gate().isPaused();
  }

  /** The messages that are being handled, for any thread. */
  List<InFlightMessage> messagesBeingHandled() {
    return leasesForOtherThreads.stream()
        .map(lease -> lease.currentMessage)
        .filter(Objects::nonNull)
        .filter(inFlight -> !inFlight.isDone())
        .toList();
  }

  /** How many calls are running, for any thread. */
  int runningCallCount() {
    return schedulingLane.runningCount();
  }

  /** Starts no more messages; for any thread. */
  void close() {
    closing = true;
  }

  /** Stops or resumes the handling of stored messages. For any thread. */
  void setSuspended(boolean isSuspended) {
    suspended = isSuspended;
  }

  boolean isIdle() {
    return leases.isEmpty();
  }

  private long nowNanos() {
    return parts.clock().nanos();
  }

  /**
   * Saves progress and leases due keys. Returns the time, in nanoseconds, at which it must be
   * called again.
   */
  long saveProgressAndLeaseKeys() {
    if (leases.isEmpty() && parts.state().summary().keys() == 0) {
      leasedMessagesPerKey = parts.leaseLimits().get().messagesOfQueue();
    }
    leases.stream().filter(this::mustStop).forEach(lease -> lease.lane.close());
    saveDueProgress();
    Limits room = remainingLeaseCapacity();
    if (room != null && nowNanos() >= nextLeaseNanos) {
      leaseDueKeys(room);
    }
    long next = leases.isEmpty() ? nowNanos() + POLL_INTERVAL_NANOS : nextRenewalNanos;
    if (leases.stream().anyMatch(lease -> !lease.lane.isOpen())) {
      next = Math.min(next, nowNanos() + STOP_CHECK_INTERVAL_NANOS);
    }
    return remainingLeaseCapacity() == null ? next : Math.min(next, nextLeaseNanos);
  }

  private void saveDueProgress() {
    long asked = nowNanos();
    boolean renews = asked >= nextRenewalNanos;
    if (renews) {
      nextRenewalNanos = asked + POLL_INTERVAL_NANOS;
    } else if (lastSaveFailed) {
      return;
    }
    List<RetryKeyLease> due = leases.stream().filter(lease -> renews || lease.isOver()).toList();
    due.forEach(this::leaseMoreIfOutOfTurn);
    isLeaseReleaseInDoubt = !lastSaveFailed && !due.isEmpty();
    lastSaveFailed = !due.isEmpty() && !saveProgress(due, asked);
    isLeaseReleaseInDoubt &= lastSaveFailed; // one interval, or all keys would stop
    if (lastSaveFailed && due.size() > 1) {
      // Each key is saved alone, so that a locked one stops no other.
      due.forEach(lease -> saveProgress(List.of(lease), asked));
    }
  }

  /** If all leased messages of a key wait for a later one, the next lease takes twice as many. */
  private void leaseMoreIfOutOfTurn(RetryKeyLease lease) {
    String key = lease.takeKeyOutOfTurn().orElse(null);
    if (key == null || lease.maxMessages >= MAX_LEASED_MESSAGES_PER_KEY) {
      return;
    }
    Runnable count =
        () -> {
          long stored = parts.state().keys().find(key).map(StoredKey::messages).orElse(0L);
          if (lease.cancelWaitIfMoreStored(stored)) {
            leasedMessagesPerKey =
                Math.max(
                    leasedMessagesPerKey,
                    Math.min(MAX_LEASED_MESSAGES_PER_KEY, 2 * lease.maxMessages));
          }
        };
    parts.state().tryCall("count the messages of a key in the retry store", count);
  }

  private boolean saveProgress(List<RetryKeyLease> dueLeases, long requestNanos) {
    List<Progress> progress = dueLeases.stream().map(RetryKeyLease::progressToSave).toList();
    Map<String, Long> toFront = new HashMap<>();
    for (int i = 0; i < dueLeases.size(); i++) {
      RetryKeyLease lease = dueLeases.get(i);
      lease.rowToMoveFirst(progress.get(i)).ifPresent(row -> toFront.put(lease.storedQueueId, row));
    }
    return parts
        .state()
        .tryCall(
            "save progress in the retry store",
            () -> {
              Set<String> lost = parts.queues().update(LEASE_DURATION, progress, toFront);
              for (int i = 0; i < dueLeases.size(); i++) {
                applySavedProgress(dueLeases.get(i), progress.get(i), lost, requestNanos);
              }
            });
  }

  private void applySavedProgress(
      RetryKeyLease lease, Progress progress, Set<String> lostLeaseIds, long requestNanos) {
    List<InFlightMessage> removed = lease.removeSaved(progress);
    if (!lostLeaseIds.contains(lease.storedQueueId)) {
      removed.forEach(parts.onMessageRemoved());
    }
    Wait release = progress.release();
    if (release != null) {
      leases.remove(lease);
      leasesForOtherThreads.remove(lease);
      // One pause of leasing must not directly follow another, or many failing dead letters
      // would stop all other keys.
      if (lease.awaitsDeadLetter() && nowNanos() - leasingPausedUntilNanos >= POLL_INTERVAL_NANOS) {
        leasingPausedUntilNanos = nowNanos() + LEASING_PAUSE_NANOS;
      }
      release
          .delay()
          .ifPresent(delay ->
              nextLeaseNanos = Math.min(nextLeaseNanos, nowNanos() + SteadyClock.nanos(delay)));
    } else if (lostLeaseIds.contains(lease.storedQueueId)) {
      lease.lane.close();
    } else {
      lease.validUntilNanos = requestNanos + LeaseMargin.usableNanos(LEASE_DURATION);
    }
  }

  /**
   * How many more keys and bytes may be leased from the retry store; null if none. Nothing is
   * leased directly after a failed save, which may have freed a key that this member still counts
   * as leased.
   */
  private @Nullable Limits remainingLeaseCapacity() {
    if (isHalted() || isLeaseReleaseInDoubt || nowNanos() < leasingPausedUntilNanos) {
      return null;
    }
    Limits all = parts.leaseLimits().get();
    int keys = all.queues() - leases.size();
    long bytes = all.bytes() - leases.stream().mapToLong(lease -> lease.leasedBytes).sum();
    return keys > 0 && bytes > 0 ? new Limits(keys, leasedMessagesPerKey, bytes) : null;
  }

  private void leaseDueKeys(Limits capacity) {
    long asked = nowNanos();
    long token = parts.machine().random().nextLong();
    nextLeaseNanos = asked + POLL_INTERVAL_NANOS;
    parts
        .state()
        .tryCall(
            "lease keys in the retry store",
            () -> {
              List<Leased> due = parts.queues().lease(token, LEASE_DURATION, capacity);
              due.forEach(leased -> startLeasedKey(leased, token, asked));
              if (remainingLeaseCapacity() == null) {
                nextLeaseNanos = asked; // more may be due, as soon as there is room
              }
            });
  }

  private void startLeasedKey(Leased leased, long token, long requestNanos) {
    RetryKeyLease lease =
        new RetryKeyLease(
            leased, token, requestNanos, leasedMessagesPerKey, schedulingLane, wakeStoreThread);
    lease.validUntilNanos = requestNanos + LeaseMargin.usableNanos(LEASE_DURATION);
    // An earlier lease of the key was lost, and its last call is still running.
    boolean runs = leases.stream().anyMatch(earlier -> earlier.storedQueueId.equals(leased.id()));
    if (runs) {
      return; // the key is due again when this lease expires
    }
    leases.add(lease);
    leasesForOtherThreads.add(lease);
    try {
      for (StoredMessage row : leased.messages()) {
        lease.add(row, parts);
      }
    } catch (RuntimeException unreadable) {
      // If earlier messages were readable they are handled, and the next lease begins with the
      // unreadable one.
      if (lease.messages().isEmpty()) {
        postponeUnreadable(lease, leased.messages().getFirst(), unreadable);
        return;
      }
    }
    KeyQueue queue =
        queueOperations.scheduler().createDetachedQueue(lease.messages(), schedulingLane);
    queue.onCallEnded(leased.reason().isEmpty());
    queueOperations.schedule(queue);
  }

  private void postponeUnreadable(
      RetryKeyLease lease, StoredMessage row, RuntimeException unreadable) {
    lease.endLease(
        new Wait(
            Optional.of(UNREADABLE_MESSAGE_DELAY),
            LogSafeText.truncateAndEscape(unreadable.toString(), 200)));
    if (throttledLog.allows("unreadable")) {
      SafeLogging.run(() ->
          log.warn(
              "Message {} of group {} cannot be read from the retry store, and its key waits"
                  + ThrottledLog.NOTICE,
              LogSafeText.formatName(row.content().id()),
              parts.group(),
              unreadable));
    }
  }
}
