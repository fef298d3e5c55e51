// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.deleting.BatchedDeletes;
import io.bowline.outbox.engine.deleting.ConfirmedRows;
import io.bowline.outbox.engine.reading.LaneReads;
import io.bowline.outbox.engine.reading.ReadPace;
import io.bowline.outbox.engine.reading.ReadingLane;
import io.bowline.outbox.engine.reading.Request;
import io.bowline.outbox.engine.sending.Destination;
import io.bowline.outbox.engine.sending.Destinations;
import io.bowline.outbox.engine.sending.LaneQueue;
import io.bowline.outbox.engine.sending.LaneQueue.Refused;
import io.bowline.outbox.engine.sending.LaneQueue.Stalls;
import io.bowline.outbox.engine.sending.Stall;
import io.bowline.outbox.engine.store.RelayStore;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A lane of a relay: takes rows from the reader, sends them, and passes confirmed ones on for
 * deletion. It does so in tasks that run one at a time; other threads queue events for the next
 * task. Thread-safe.
 */
public final class RelayLane implements ReadingLane, SendingLane {
  /** The interval between checks for stalled destinations and keys. */
  private static final long STALL_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final int lane;
  private final RelayStore store;
  private final LeaseTerm term;
  private final RelayMemory memory;
  private final Destinations destinations;
  private final RowAttempts attempts;
  private final BatchedDeletes deletes;
  private final OutboxMeters meters;
  private final RelayLog log;
  private final LaneThreads steadyThreads;
  private final LaneThreads backlogThreads;
  private final LongSupplier nanos;
  private final Runnable wakeReader;
  private final Queue<Consumer<LaneQueue>> events = new ConcurrentLinkedQueue<>();
  private final AtomicInteger pendingSignals = new AtomicInteger();
  private final AtomicLong confirmCount = new AtomicLong();
  private final CompletableFuture<Boolean> releasedForClose = new CompletableFuture<>();

  // The following fields are confined to the lane's tasks, except volatile ones and the
  // reader's calls of LaneReads.
  private final LaneQueue queue;

  private final LaneReads reads;

  /** The lease under which the rows in the queue were read. */
  private @Nullable LaneLease leaseOfQueuedRows;

  private long stallsCheckedAtNanos;

  /** The bytes of this lane that {@link RelayMemory} counts. */
  private long heldBytes;

  private volatile @Nullable LaneLease lease;
  private volatile boolean releasing;
  private volatile boolean relayClosing;
  private volatile boolean busy;
  private volatile boolean hasOverdueKeys;
  private volatile List<Stall> stalls = List.of();

  /**
   * All lanes of a relay share these collaborators, which are thread-safe.
   *
   * @param steadyThreads serve the lane while its reads return few rows
   * @param backlogThreads serve it while it is behind, when work in parallel pays
   * @param wakeReader notifies the reader of a request that should not wait for its next poll
   */
  public RelayLane(
      int lane,
      RelayStore store,
      LeaseTerm term,
      ReadPace pace,
      RelayMemory memory,
      Destinations destinations,
      RowAttempts attempts,
      BatchedDeletes deletes,
      OutboxMeters meters,
      RelayLog log,
      LaneThreads steadyThreads,
      LaneThreads backlogThreads,
      LongSupplier nanos,
      Runnable wakeReader) {
    this.lane = lane;
    this.store = store;
    this.term = term;
    this.memory = memory;
    this.destinations = destinations;
    this.attempts = attempts;
    this.deletes = deletes;
    this.meters = meters;
    this.log = log;
    this.steadyThreads = steadyThreads;
    this.backlogThreads = backlogThreads;
    this.nanos = nanos;
    this.wakeReader = wakeReader;
    this.stallsCheckedAtNanos = nanos.getAsLong();
    this.queue = new LaneQueue(destinations::of);
    this.reads = new LaneReads(queue, destinations, pace, store.canSeek(), stallsCheckedAtNanos);
  }

  public @Nullable LaneLease lease() {
    return lease;
  }

  public boolean isLeasedAndNotReleasing() {
    return lease != null && !releasing;
  }

  /** Whether the lane can be released soon: a release waits for all messages in flight. */
  public boolean canRelease() {
    return isLeasedAndNotReleasing() && !hasOverdueKeys;
  }

  /** The stalled destinations and keys that the last check found. */
  public List<Stall> stalls() {
    return stalls;
  }

  /** How many messages of the lane were confirmed so far. */
  public long confirmCount() {
    return confirmCount.get();
  }

  /** Assigns queued keys to their destinations, after a topic was looked up. */
  public void assignDestinations() {
    postEvent(LaneQueue::assignDestinations);
  }

  /** Whether a release of the lane has begun, and the lane was not leased again since. */
  public boolean isReleasing() {
    return releasing;
  }

  /** Starts reading under a new lease; after {@link #releaseForClose()}, releases it at once. */
  public void grantLease(LaneLease newLease) {
    synchronized (this) {
      releasing = relayClosing;
      lease = newLease;
    }
    readAgain();
  }

  /** Drops a lost lease, so that the lane stops reading and sending. */
  public void loseLease() {
    lease = null;
    scheduleTask();
  }

  /** Waits for messages in flight, deletes confirmed ones and releases the lane. */
  public void release() {
    releasing = true;
    scheduleTask();
  }

  @Override
  public @Nullable Request pendingRequest() {
    Request next = reads.nextRequest();
    return next != null && canSend(next.seek().lease()) ? next : null;
  }

  @Override
  public void deliver(Request request, Request.Answer answer) {
    reads.markAnswered();
    postEvent(same -> reads.acceptAnswer(request, answer, lease, nanos.getAsLong()));
  }

  /** Marks the lane as behind, so that it asks the store for unread rows. */
  void readAgain() {
    postEvent(same -> reads.markBehind());
  }

  /** Retries failed messages now. */
  public void retryNow() {
    events.add(LaneQueue::retryNow);
    readAgain();
  }

  @Override
  public boolean isBusy() {
    return busy;
  }

  @Override
  public boolean isBehind() {
    return reads.isBehind() && lease != null;
  }

  @Override
  public void scheduleTaskIfWaiting() {
    if (busy || (lease != null && !reads.hasOpenRequest())) {
      scheduleTask();
    }
  }

  @Override
  public boolean canSend(LaneLease readLease) {
    return term.isValid() && readLease.equals(lease) && !releasing;
  }

  @Override
  public boolean isRelayClosing() {
    return relayClosing;
  }

  /** Releases the lane, and any later lease at once. The future completes after the release. */
  public synchronized CompletableFuture<Boolean> releaseForClose() {
    relayClosing = true;
    release();
    return releasedForClose;
  }

  public void scheduleTask() {
    if (pendingSignals.getAndIncrement() == 0) {
      threads().tasks().execute(this::runTask);
    }
  }

  private LaneThreads threads() {
    return reads.isBehind() ? backlogThreads : steadyThreads;
  }

  private void runTask() {
    int seen = pendingSignals.get();
    try {
      processEventsAndRows();
    } catch (RuntimeException | Error failure) {
      log.logLaneFailure(lane, failure);
    }
    busy = queue.size() > 0 || queue.confirmedRows().hasWaiting();
    hasOverdueKeys = queue.hasOverdue();
    stalls = busy ? stalls : List.of();
    busy |= reads.isSkipping();
    memory.add(queue.unconfirmedBytes() - heldBytes);
    heldBytes = queue.unconfirmedBytes();
    if (!pendingSignals.compareAndSet(seen, 0)) {
      pendingSignals.set(1);
      threads().tasks().execute(this::runTask);
    }
  }

  private void processEventsAndRows() {
    for (var event = events.poll(); event != null; event = events.poll()) {
      event.accept(queue);
      if (queue.getAndResetDropped()) {
        reads.clear(); // also resets the read position, which may be past the dropped rows
      }
    }
    LaneLease mine = lease;
    if (mine == null || !term.isValid()) {
      forgetRows();
      releaseIfIdle(null);
      return;
    }
    if (!mine.equals(
        leaseOfQueuedRows)) { // another relay may have had the lane since the last task
      forgetRows();
      leaseOfQueuedRows = mine;
    }
    checkStalls();
    if (releasing && !(queue.hasOverdue() && cancelRelease())) {
      reads.withdrawRequest();
      parkAndDelete(mine);
      releaseIfIdle(mine);
      return;
    }
    sendReadyRuns(mine);
    parkAndDelete(mine);
    if (mine.equals(lease) && reads.requestRows(mine, memory.isFull(), nanos.getAsLong())) {
      wakeReader.run();
    }
  }

  /** Cancels the lane's release, which would block all keys until a stalled destination is back. */
  private synchronized boolean cancelRelease() {
    releasing = relayClosing;
    return !releasing;
  }

  private void forgetRows() {
    reads.clear();
    queue.dropWaiting();
    stalls = List.of();
  }

  /** Finds stalled destinations and keys, and lets reads skip their rows. */
  private void checkStalls() {
    long now = nanos.getAsLong();
    if (now - stallsCheckedAtNanos < STALL_CHECK_INTERVAL_NANOS) {
      return;
    }
    stallsCheckedAtNanos = now;
    Stalls found = queue.findStalls(now);
    stalls = List.copyOf(found.groups().values());
    for (Stall stall : stalls) {
      if (stall.messageId() == null) {
        stall.destination().handOvers().returnUnwanted();
      }
    }
    reads.skipStalledGroups(found, memory.isFull(), now);
  }

  private void releaseIfIdle(@Nullable LaneLease heldLease) {
    if (releasing && queue.confirmedRows().isDeleting()) {
      deletes.deleteWithoutDelay();
    } else if (releasing && queue.keysInFlight() == 0) {
      forgetRows();
      try {
        if (heldLease != null) {
          lease = null;
          store.releaseLane(heldLease);
        }
      } finally {
        if (relayClosing) {
          releasedForClose.complete(
              true); // the closing relay retries a failed release when it deregisters
        }
      }
    }
  }

  private void sendReadyRuns(LaneLease heldLease) {
    long now = nanos.getAsLong();
    for (Destination unknown : queue.unknownDestinations()) {
      destinations.lookUp(unknown, now, failure -> log.logNotSent(lane, unknown, failure));
    }
    while (term.isValid() && heldLease.equals(lease)) {
      List<OutboxRow> run = queue.takeRun(now);
      if (run.isEmpty()) {
        return;
      }
      attempts.handOverRun(
          this, heldLease, run, queue.destinationOfRow(run.get(0).id()), threads().batches());
    }
  }

  @Override
  public void postEvent(Consumer<LaneQueue> event) {
    events.add(event);
    scheduleTask();
  }

  @Override
  public void recordConfirm(long id, long now) {
    postEvent(
        same -> {
          reads.recordProgress(now);
          queue.recordConfirm(id);
          confirmCount.lazySet(confirmCount.get() + 1);
          meters.countSent();
        });
  }

  /** Parks refused messages, and submits confirmed rows for deletion. */
  private void parkAndDelete(LaneLease heldLease) {
    for (Refused one : queue.refusedRows()) {
      reads.withdrawRequest(); // an earlier read could return later rows of the parked key
      if (!store.park(heldLease, one.row(), one.reason())) {
        loseToOtherRelay(heldLease);
        return;
      }
      queue.removeParked(one);
      meters.countParked();
      log.logParked(lane, one);
    }
    ConfirmedRows confirmed = queue.confirmedRows();
    if (confirmed.hasWaiting()) {
      Map<Long, String> rows = confirmed.beginDeletion();
      BatchedDeletes.Listener listener =
          (held, failure) -> endDeletion(heldLease, rows, held, failure);
      deletes.add(new BatchedDeletes.Part(heldLease, rows, listener));
    }
    if (confirmed.isDeleting() && reads.needsDeletion()) {
      deletes.deleteWithoutDelay();
    }
  }

  private void endDeletion(
      LaneLease heldLease, Map<Long, String> rows, boolean held, @Nullable Throwable failure) {
    events.add(
        same -> {
          queue.confirmedRows().endDeletion(rows, held && failure == null);
          reads.markRequestOutdated();
          if (!held) {
            loseToOtherRelay(heldLease);
          }
        });
    if (failure != null) {
      log.logLaneFailure(lane, failure);
    }
    scheduleTask();
  }

  /**
   * Drops the lease and the waiting rows of a lane that another relay has taken over. Messages sent
   * since the takeover may be sent twice, under the same ids.
   */
  private void loseToOtherRelay(LaneLease heldLease) {
    if (heldLease.equals(lease)) {
      lease = null;
      forgetRows();
      log.logTakeover(List.of(lane));
    }
  }
}
