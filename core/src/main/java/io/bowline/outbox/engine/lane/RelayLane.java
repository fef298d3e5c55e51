// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.deleting.ConfirmedRowDeleter;
import io.bowline.outbox.engine.deleting.ConfirmedRowTracker;
import io.bowline.outbox.engine.reading.OutboxLaneReadPlanner;
import io.bowline.outbox.engine.reading.OutboxReadRequest;
import io.bowline.outbox.engine.reading.RelayLaneReadCallbacks;
import io.bowline.outbox.engine.sending.OutboxLaneQueue;
import io.bowline.outbox.engine.sending.OutboxLaneQueue.RefusedRow;
import io.bowline.outbox.engine.sending.OutboxLaneQueue.StallSummary;
import io.bowline.outbox.engine.sending.RelayDestination;
import io.bowline.outbox.engine.sending.RelaySendStall;
import io.bowline.sequence.SequenceKey;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A lane of a relay: takes rows from the reader, sends them, and passes confirmed ones on for
 * deletion. It does so in tasks that run one at a time; other threads queue events for the next
 * task. Thread-safe.
 */
public final class RelayLane implements RelayLaneReadCallbacks, RelayLaneSendCallbacks {
  /** The interval between checks for stalled destinations and keys. */
  private static final long STALL_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final int lane;
  private final RelayLaneContext relay;
  private final Queue<Consumer<OutboxLaneQueue>> pendingQueueUpdates =
      new ConcurrentLinkedQueue<>();
  private final AtomicInteger pendingTaskRequests = new AtomicInteger();
  private final AtomicLong confirmCount = new AtomicLong();
  private final CompletableFuture<Boolean> releasedForClose = new CompletableFuture<>();

  // Only this lane's tasks, which run one at a time, use the following fields. The exceptions
  // are volatile fields, and the reader thread's calls of the read planner.
  private final OutboxLaneQueue queue;

  private final OutboxLaneReadPlanner readPlanner;

  /** The lease under which the rows in the queue were read. */
  private @Nullable LaneLease leaseOfQueuedRows;

  private long stallsCheckedAtNanos;

  /** The bytes of this lane that {@link RelayMemoryLimit} counts. */
  private long bytesInMemory;

  private volatile @Nullable LaneLease lease;
  private volatile boolean releasingLease;
  private volatile boolean relayClosing;
  private volatile boolean hasUnfinishedRows;
  private volatile boolean hasOverdueKeys;
  private volatile Set<SequenceKey> busyKeys = Set.of();
  private volatile List<RelaySendStall> stalls = List.of();

  public RelayLane(int lane, RelayLaneContext relay) {
    this.lane = lane;
    this.relay = relay;
    this.stallsCheckedAtNanos = relay.nowNanos();
    this.queue = new OutboxLaneQueue(relay.destinations()::destinationOf);
    this.readPlanner =
        new OutboxLaneReadPlanner(
            queue, relay.destinations(), relay.readScheduler(), stallsCheckedAtNanos);
  }

  public @Nullable LaneLease lease() {
    return lease;
  }

  public boolean isLeasedAndNotReleasing() {
    return lease != null && !releasingLease;
  }

  /**
   * Whether the relay can soon give up its lease on this lane, for which it must await all messages
   * in flight.
   */
  public boolean canRelease() {
    return isLeasedAndNotReleasing() && !hasOverdueKeys;
  }

  /** The stalled destinations and keys that the last check found. */
  public List<RelaySendStall> stalls() {
    return stalls;
  }

  /** The keys of which the last check found many rows in memory. */
  public Set<SequenceKey> busyKeys() {
    return hasUnfinishedRows ? busyKeys : Set.of();
  }

  /** How many messages of the lane were confirmed so far. */
  public long confirmCount() {
    return confirmCount.get();
  }

  /**
   * Assigns the queued keys to the lanes of their topics, after the lane count of a topic was
   * looked up.
   */
  public void assignDestinations() {
    postQueueUpdate(OutboxLaneQueue::assignDestinations);
  }

  /**
   * Whether the relay has begun to give up its lease on this lane, and has not leased the lane
   * again since.
   */
  public boolean isReleasing() {
    return releasingLease;
  }

  /** Starts reading under a new lease; after {@link #releaseForClose()}, releases it at once. */
  public void grantLease(LaneLease newLease) {
    synchronized (this) {
      releasingLease = relayClosing;
      lease = newLease;
    }
    requestBacklogRead();
  }

  /** Drops a lost lease, so that the lane stops reading and sending. */
  public void loseLease() {
    lease = null;
    scheduleTask();
  }

  /**
   * Begins to give up the lease, and returns at once. The lane first awaits its messages in flight
   * and deletes the confirmed rows.
   */
  public void beginLeaseRelease() {
    releasingLease = true;
    scheduleTask();
  }

  @Override
  public @Nullable OutboxReadRequest pendingRequest() {
    OutboxReadRequest next = readPlanner.nextRequest();
    return next != null && canSend(next.seek().lease()) ? next : null;
  }

  @Override
  public void deliverReadResult(OutboxReadRequest request, OutboxReadRequest.ReadResult answer) {
    readPlanner.markAnswered();
    postQueueUpdate(_ -> readPlanner.acceptReadResult(request, answer, lease, relay.nowNanos()));
  }

  /** Marks the lane as behind, so that it asks the store for unread rows. */
  void requestBacklogRead() {
    postQueueUpdate(_ -> readPlanner.markBehind());
  }

  /** Retries failed messages now. */
  public void retryNow() {
    pendingQueueUpdates.add(OutboxLaneQueue::retryNow);
    requestBacklogRead();
  }

  @Override
  public boolean hasUnfinishedRows() {
    return hasUnfinishedRows;
  }

  @Override
  public boolean isBehind() {
    return readPlanner.isBehind() && lease != null;
  }

  @Override
  public void scheduleTaskIfWaiting() {
    if (hasUnfinishedRows || (lease != null && !readPlanner.hasOpenRequest())) {
      scheduleTask();
    }
  }

  @Override
  public boolean canSend(LaneLease readLease) {
    return relay.leaseValidity().isValid() && readLease.equals(lease) && !releasingLease;
  }

  @Override
  public boolean isRelayClosing() {
    return relayClosing;
  }

  /** Releases the lane, and any later lease at once. The future completes after the release. */
  public synchronized CompletableFuture<Boolean> releaseForClose() {
    relayClosing = true;
    beginLeaseRelease();
    return releasedForClose;
  }

  public void scheduleTask() {
    if (pendingTaskRequests.getAndIncrement() == 0) {
      threadsForCurrentLoad().laneTaskExecutor().execute(this::runTask);
    }
  }

  private RelayLaneExecutors threadsForCurrentLoad() {
    return readPlanner.isBehind() ? relay.backlogThreads() : relay.steadyTrafficThreads();
  }

  private void runTask() {
    int seen = pendingTaskRequests.get();
    try {
      processEventsAndRows();
    } catch (RuntimeException | Error failure) {
      relay.log().logLaneFailure(lane, failure);
    }
    hasUnfinishedRows =
        queue.unconfirmedCount() > 0 || queue.confirmedRows().hasRowsAwaitingDeletion();
    hasOverdueKeys = queue.hasOverdueConfirms();
    stalls = hasUnfinishedRows ? stalls : List.of();
    hasUnfinishedRows |= readPlanner.isSkippingStalledRows();
    relay.memory().add(queue.unconfirmedBytes() - bytesInMemory);
    bytesInMemory = queue.unconfirmedBytes();
    if (!pendingTaskRequests.compareAndSet(seen, 0)) {
      pendingTaskRequests.set(1);
      threadsForCurrentLoad().laneTaskExecutor().execute(this::runTask);
    }
  }

  private void processEventsAndRows() {
    for (var event = pendingQueueUpdates.poll();
        event != null;
        event = pendingQueueUpdates.poll()) {
      event.accept(queue);
      if (queue.getAndResetHasDroppedRows()) {
        readPlanner.clear(); // also resets the read position, which may be past the dropped rows
      }
    }
    LaneLease mine = lease;
    if (mine == null || !relay.leaseValidity().isValid()) {
      dropUnsentRowsFromMemory();
      finishReleaseIfIdle(null);
      return;
    }
    if (!mine.equals(leaseOfQueuedRows)) {
      // Another relay may have had the lane since the last task.
      dropUnsentRowsFromMemory();
      leaseOfQueuedRows = mine;
    }
    checkStalls();
    if (releasingLease && !(queue.hasOverdueConfirms() && cancelRelease())) {
      readPlanner.withdrawRequest();
      parkRefusedAndDeleteConfirmed(mine);
      finishReleaseIfIdle(mine);
      return;
    }
    sendReadyRows(mine);
    parkRefusedAndDeleteConfirmed(mine);
    if (mine.equals(lease)
        && readPlanner.requestRows(mine, relay.memory().isFull(), relay.nowNanos())) {
      relay.wakeReader().run();
    }
  }

  /**
   * Stops giving up the lane's lease, unless the relay is closing, and returns whether the lease is
   * kept. Giving it up would block all keys until a stalled part of the broker is back.
   */
  private synchronized boolean cancelRelease() {
    releasingLease = relayClosing;
    return !releasingLease;
  }

  private void dropUnsentRowsFromMemory() {
    readPlanner.clear();
    queue.dropUnsentRows();
    stalls = List.of();
  }

  /** Finds stalled destinations and keys, and lets reads skip their rows. */
  private void checkStalls() {
    long now = relay.nowNanos();
    if (now - stallsCheckedAtNanos < STALL_CHECK_INTERVAL_NANOS) {
      return;
    }
    stallsCheckedAtNanos = now;
    StallSummary found = queue.findStalls(now);
    stalls = List.copyOf(found.groups().values());
    busyKeys = queue.findKeysWithManyRows().keys();
    for (RelaySendStall stall : stalls) {
      if (stall.messageId() == null) {
        stall.destination().sendQueue().returnCancelledSends();
      }
    }
    readPlanner.skipStalledGroups(found, relay.memory().isFull(), now);
  }

  private void finishReleaseIfIdle(@Nullable LaneLease ownedLease) {
    if (releasingLease && queue.confirmedRows().isDeleting()) {
      relay.rowDeleter().deleteWithoutDelay();
    } else if (releasingLease && queue.keysInFlight() == 0) {
      dropUnsentRowsFromMemory();
      try {
        if (ownedLease != null) {
          lease = null;
          relay.store().giveBack(List.of(ownedLease));
        }
      } finally {
        if (relayClosing) {
          // The closing relay retries a failed release when it deregisters.
          releasedForClose.complete(true);
        }
      }
    }
  }

  private void sendReadyRows(LaneLease ownedLease) {
    long now = relay.nowNanos();
    for (RelayDestination unknown : queue.destinationsAwaitingLookup()) {
      relay
          .destinations()
          .startLaneCountLookup(
              unknown, now, failure -> relay.log().logNotSent(lane, unknown, failure));
    }
    while (relay.leaseValidity().isValid() && ownedLease.equals(lease)) {
      List<OutboxRow> run = queue.takeRowsOfNextKey(now);
      if (run.isEmpty()) {
        return;
      }
      relay
          .sendDispatcher()
          .queueRowsForSending(
              this,
              ownedLease,
              run,
              queue.destinationOfRow(run.getFirst().id()),
              threadsForCurrentLoad().batchSendExecutor());
    }
  }

  @Override
  public void postQueueUpdate(Consumer<OutboxLaneQueue> event) {
    pendingQueueUpdates.add(event);
    scheduleTask();
  }

  @Override
  public void recordConfirm(long rowId, long nowNanos) {
    postQueueUpdate(_ -> {
      readPlanner.recordConfirmTime(nowNanos);
      queue.recordConfirm(rowId);
      confirmCount.lazySet(confirmCount.get() + 1);
      relay.meters().countSent();
    });
  }

  /** Parks refused messages, and submits confirmed rows for deletion. */
  private void parkRefusedAndDeleteConfirmed(LaneLease ownedLease) {
    for (RefusedRow one : queue.refusedRows()) {
      readPlanner.withdrawRequest(); // an earlier read could return later rows of the parked key
      if (!relay.store().park(ownedLease, one.row(), one.reason())) {
        loseToOtherRelay(ownedLease);
        return;
      }
      queue.removeParked(one);
      relay.meters().countParked();
      relay.log().logParked(lane, one);
    }
    ConfirmedRowTracker confirmed = queue.confirmedRows();
    if (confirmed.hasRowsAwaitingDeletion()) {
      Map<Long, String> rows = confirmed.beginDeletion();
      ConfirmedRowDeleter.DeletionListener listener =
          (held, failure) -> onDeletionEnded(ownedLease, rows, held, failure);
      relay.rowDeleter().add(new ConfirmedRowDeleter.LaneDeletion(ownedLease, rows, listener));
    }
    if (confirmed.isDeleting() && readPlanner.needsImmediateDeletion()) {
      relay.rowDeleter().deleteWithoutDelay();
    }
  }

  private void onDeletionEnded(
      LaneLease ownedLease,
      Map<Long, String> rows,
      boolean stillOwnsLease,
      @Nullable Throwable failure) {
    pendingQueueUpdates.add(_ -> {
      queue.confirmedRows().endDeletion(rows, stillOwnsLease && failure == null);
      readPlanner.markRequestOutdated();
      if (!stillOwnsLease) {
        loseToOtherRelay(ownedLease);
      }
    });
    if (failure != null) {
      relay.log().logLaneFailure(lane, failure);
    }
    scheduleTask();
  }

  /**
   * Drops the lease and the waiting rows of a lane that another relay has taken over. Messages sent
   * since the takeover may be sent twice, under the same ids.
   */
  private void loseToOtherRelay(LaneLease ownedLease) {
    if (ownedLease.equals(lease)) {
      lease = null;
      dropUnsentRowsFromMemory();
      relay.log().logLanesLostToOtherRelay(List.of(lane));
    }
  }
}
