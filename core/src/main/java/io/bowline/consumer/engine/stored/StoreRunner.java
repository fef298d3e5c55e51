// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.stored;

import io.bowline.consumer.engine.handling.QueueSteps;
import io.bowline.consumer.engine.handling.SafeLogging;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.KeyQueue;
import io.bowline.consumer.engine.held.LaneMessages;
import io.bowline.engine.LeaseMargin;
import io.bowline.engine.OncePerMinute;
import io.bowline.engine.UserText;
import io.bowline.producer.ProducerBuilder;
import io.bowline.retry.SteadyClock;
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
final class StoreRunner {
  private static final Logger log = LoggerFactory.getLogger(StoreRunner.class);

  /** How long a lease lasts, and so how long the keys of a dead member wait. */
  private static final Duration TERM = Duration.ofSeconds(30);

  /** How often due keys are searched, and progress is saved with a renewal. */
  private static final long INTERVAL = Duration.ofSeconds(1).toNanos();

  /** How often a lease that was stopped is checked while its last call runs. */
  private static final long STOP_CHECK = Duration.ofMillis(20).toNanos();

  /** The wait of a key whose first message cannot be read; a newer member may take it. */
  private static final Duration UNREADABLE = Duration.ofMinutes(1);

  /** A key is released after this time if its dead letter fails, since another member's may not. */
  private static final long DEAD_LETTER_WITHIN = ProducerBuilder.DEFAULT_DEADLINE.toNanos();

  /**
   * How long this member leases nothing after it has released a key whose dead letter fails, so
   * that other members find that key first.
   */
  private static final long YIELD = 3 * INTERVAL;

  /** The most messages of a key that are leased in search of one that others wait for. */
  private static final int LONGEST_SEARCH = 32_000;

  private final StoreParts parts;
  private final QueueSteps steps;
  private final Runnable wake;
  private final LaneMessages turns;
  private final OncePerMinute warnings = new OncePerMinute();

  /** The current leases, oldest first. Other threads read {@link #published}. */
  private final List<LeasedKey> leases = new ArrayList<>();

  private final Set<LeasedKey> published = ConcurrentHashMap.newKeySet();
  private volatile boolean closing;
  private volatile boolean suspended;
  private long nextLease;
  private long nextRenewal;
  private long yieldUntil;
  private boolean savingFails;
  private boolean releaseInDoubt;

  /** How many messages of a key are leased; more than usual while a search needs that. */
  private int messagesOfKey;

  StoreRunner(StoreParts parts, QueueSteps steps, Runnable wake) {
    this.parts = parts;
    this.turns = new LaneMessages(-1, parts.group(), false);
    this.steps = steps;
    this.wake = wake;
    this.messagesOfKey = parts.allowance().get().messagesOfQueue();
  }

  /**
   * Notes the message that starts next, or closes the lease's lane if the lease must stop. For a
   * handler thread.
   */
  void prepareCall(LeasedKey lease, InFlightMessage inFlight) {
    InFlightMessage before = lease.current;
    if (before == null || !before.hasBegun()) { // else it joins a running batch
      lease.current = inFlight;
    }
    if (mustStop(lease) && lease.lane.isOpen()) {
      lease.lane.close();
      wake.run();
    }
  }

  private boolean mustStop(LeasedKey lease) {
    return isHalted()
        || now() >= lease.validUntil
        || (lease.awaitsDeadLetter() && now() - lease.leasedAt >= DEAD_LETTER_WITHIN);
  }

  private boolean isHalted() {
    return closing || suspended || parts.gate().isPaused();
  }

  /** The messages that are being handled, for any thread. */
  List<InFlightMessage> current() {
    return published.stream()
        .map(lease -> lease.current)
        .filter(Objects::nonNull)
        .filter(inFlight -> !inFlight.isDone())
        .toList();
  }

  /** How many calls are running, for any thread. */
  int running() {
    return turns.running();
  }

  /** Starts no more messages; for any thread. */
  void close() {
    closing = true;
  }

  /** Stops or resumes the handling of stored messages. For any thread. */
  void suspend(boolean now) {
    suspended = now;
  }

  boolean isIdle() {
    return leases.isEmpty();
  }

  private long now() {
    return parts.clock().nanos();
  }

  /** Saves progress and leases keys; returns when there is more to do. */
  long saveAndLease() {
    if (leases.isEmpty() && parts.state().summary().keys() == 0) {
      messagesOfKey = parts.allowance().get().messagesOfQueue();
    }
    leases.stream().filter(this::mustStop).forEach(lease -> lease.lane.close());
    saveDueProgress();
    Limits room = leasableLimits();
    if (room != null && now() >= nextLease) {
      leaseDueKeys(room);
    }
    long next = leases.isEmpty() ? now() + INTERVAL : nextRenewal;
    if (leases.stream().anyMatch(lease -> !lease.lane.isOpen())) {
      next = Math.min(next, now() + STOP_CHECK);
    }
    return leasableLimits() == null ? next : Math.min(next, nextLease);
  }

  private void saveDueProgress() {
    long asked = now();
    boolean renews = asked >= nextRenewal;
    if (renews) {
      nextRenewal = asked + INTERVAL;
    } else if (savingFails) {
      return;
    }
    List<LeasedKey> due = leases.stream().filter(lease -> renews || lease.isOver()).toList();
    due.forEach(this::widenSearchIfOutOfTurn);
    releaseInDoubt = !savingFails && !due.isEmpty();
    savingFails = !due.isEmpty() && !saveProgress(due, asked);
    releaseInDoubt &= savingFails; // for one interval only: a locked key must not stop all others
    if (savingFails && due.size() > 1) {
      due.forEach(
          lease -> saveProgress(List.of(lease), asked)); // so that one locked key stops no other
    }
  }

  /** If all leased messages of a key wait for a later one, the next lease takes twice as many. */
  private void widenSearchIfOutOfTurn(LeasedKey lease) {
    String key = lease.takeKeyOutOfTurn().orElse(null);
    if (key == null || lease.limit >= LONGEST_SEARCH) {
      return;
    }
    Runnable count =
        () -> {
          long stored = parts.state().keys().find(key).map(StoredKey::messages).orElse(0L);
          if (lease.continueIfIncomplete(stored)) {
            messagesOfKey = Math.max(messagesOfKey, Math.min(LONGEST_SEARCH, 2 * lease.limit));
          }
        };
    parts.state().tryCall("count the messages of a key in the retry store", count);
  }

  private boolean saveProgress(List<LeasedKey> due, long asked) {
    List<Progress> progress = due.stream().map(LeasedKey::progress).toList();
    Map<String, Long> toFront = new HashMap<>();
    for (int i = 0; i < due.size(); i++) {
      LeasedKey lease = due.get(i);
      lease.rowToMoveFirst(progress.get(i)).ifPresent(row -> toFront.put(lease.id, row));
    }
    return parts
        .state()
        .tryCall(
            "save progress in the retry store",
            () -> {
              Set<String> lost = parts.queues().update(TERM, progress, toFront);
              for (int i = 0; i < due.size(); i++) {
                applySavedProgress(due.get(i), progress.get(i), lost, asked);
              }
            });
  }

  private void applySavedProgress(
      LeasedKey lease, Progress progress, Set<String> lost, long asked) {
    List<InFlightMessage> removed = lease.removeSaved(progress);
    if (!lost.contains(lease.id)) {
      removed.forEach(parts.removed());
    }
    Wait release = progress.release();
    if (release != null) {
      leases.remove(lease);
      published.remove(lease);
      // One pause of leasing must not directly follow another, or many failing dead letters
      // would stop all other keys.
      if (lease.awaitsDeadLetter() && now() - yieldUntil >= INTERVAL) {
        yieldUntil = now() + YIELD;
      }
      release
          .delay()
          .ifPresent(delay -> nextLease = Math.min(nextLease, now() + SteadyClock.nanos(delay)));
    } else if (lost.contains(lease.id)) {
      lease.lane.close();
    } else {
      lease.validUntil = asked + LeaseMargin.usableNanos(TERM);
    }
  }

  /**
   * How much more may be leased; null if nothing. That is so while a release is in doubt, whose key
   * could be leased again before it has ended here.
   */
  private @Nullable Limits leasableLimits() {
    if (isHalted() || releaseInDoubt || now() < yieldUntil) {
      return null;
    }
    Limits all = parts.allowance().get();
    int keys = all.queues() - leases.size();
    long bytes = all.bytes() - leases.stream().mapToLong(lease -> lease.bytes).sum();
    return keys > 0 && bytes > 0 ? new Limits(keys, messagesOfKey, bytes) : null;
  }

  private void leaseDueKeys(Limits room) {
    long asked = now();
    long token = parts.machine().random().nextLong();
    nextLease = asked + INTERVAL;
    parts
        .state()
        .tryCall(
            "lease keys in the retry store",
            () -> {
              List<Leased> due = parts.queues().lease(token, TERM, room);
              due.forEach(leased -> startLeasedKey(leased, token, asked));
              if (leasableLimits() == null) {
                nextLease = asked; // more may be due, as soon as there is room
              }
            });
  }

  private void startLeasedKey(Leased leased, long token, long asked) {
    LeasedKey lease = new LeasedKey(leased, token, asked, messagesOfKey, turns, wake);
    lease.validUntil = asked + LeaseMargin.usableNanos(TERM);
    // An earlier lease of the key was lost, and its last call is still running.
    boolean runs = leases.stream().anyMatch(earlier -> earlier.id.equals(leased.id()));
    if (runs) {
      return; // the key is due again when this lease expires
    }
    leases.add(lease);
    published.add(lease);
    try {
      for (StoredMessage row : leased.messages()) {
        lease.add(row, parts);
      }
    } catch (RuntimeException unreadable) {
      // Else the next lease begins with the unreadable one.
      if (lease.messages().isEmpty()) {
        postponeUnreadable(lease, leased.messages().get(0), unreadable);
        return;
      }
    }
    KeyQueue queue = steps.scheduler().apart(lease.messages(), turns);
    queue.callEnded(leased.reason().isEmpty());
    steps.schedule(queue);
  }

  private void postponeUnreadable(LeasedKey lease, StoredMessage row, RuntimeException unreadable) {
    lease.end(new Wait(Optional.of(UNREADABLE), UserText.shown(unreadable.toString(), 200)));
    if (warnings.allows("unreadable")) {
      SafeLogging.run(
          () ->
              log.warn(
                  "Message {} of group {} cannot be read from the retry store, and its key waits."
                      + " Logged at most once a minute",
                  UserText.escaped(row.content().id()),
                  parts.group(),
                  unreadable));
    }
  }
}
