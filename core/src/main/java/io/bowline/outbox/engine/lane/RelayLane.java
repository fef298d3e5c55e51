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
  private static final long CHECKED_EVERY = TimeUnit.MILLISECONDS.toNanos(250);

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
  private final AtomicInteger signals = new AtomicInteger();
  private final AtomicLong confirms = new AtomicLong();
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  // The following fields are confined to the lane's tasks, except volatile ones and the
  // reader's calls of LaneReads.
  private final LaneQueue queue;

  private final LaneReads reads;

  /** The lease under which the rows in the queue were read. */
  private @Nullable LaneLease readUnder;

  private long checked;

  /** The bytes of this lane that {@link RelayMemory} counts. */
  private long heldBytes;

  private volatile @Nullable LaneLease lease;
  private volatile boolean leaving;
  private volatile boolean ending;
  private volatile boolean busy;
  private volatile boolean overdue;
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
    this.checked = nanos.getAsLong();
    this.queue = new LaneQueue(destinations::of);
    this.reads = new LaneReads(queue, destinations, pace, store.canSeek(), checked);
  }

  public @Nullable LaneLease lease() {
    return lease;
  }

  public boolean isKept() {
    return lease != null && !leaving;
  }

  /** Whether the lane can be released soon: a release waits for all messages in flight. */
  public boolean canRelease() {
    return isKept() && !overdue;
  }

  /** The stalled destinations and keys that the last check found. */
  public List<Stall> stalls() {
    return stalls;
  }

  /** How many messages of the lane were confirmed so far. */
  public long confirms() {
    return confirms.get();
  }

  /** Assigns queued keys to their destinations, after a topic was looked up. */
  public void assignDestinations() {
    report(LaneQueue::assignDestinations);
  }

  /** Whether a release of the lane has begun, and the lane was not leased again since. */
  public boolean isLeaving() {
    return leaving;
  }

  /** Starts reading under a new lease; after {@link #releaseForClose()}, releases it at once. */
  public void grant(LaneLease fresh) {
    synchronized (this) {
      leaving = ending;
      lease = fresh;
    }
    readAgain();
  }

  /** Drops a lost lease, so that the lane stops reading and sending. */
  public void loseLease() {
    lease = null;
    signal();
  }

  /** Waits for messages in flight, deletes confirmed ones and releases the lane. */
  public void release() {
    leaving = true;
    signal();
  }

  @Override
  public @Nullable Request request() {
    Request next = reads.next();
    return next != null && canSend(next.seek().lease()) ? next : null;
  }

  @Override
  public void deliver(Request request, Request.Answer answer) {
    reads.markAnswered();
    report(same -> reads.accept(request, answer, lease, nanos.getAsLong()));
  }

  /** Marks the lane as behind, so that it asks the store for unread rows. */
  void readAgain() {
    report(same -> reads.fallBehind());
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
  public void signalIfWaiting() {
    if (busy || (lease != null && !reads.isOpen())) {
      signal();
    }
  }

  @Override
  public boolean canSend(LaneLease reader) {
    return term.isRunning() && reader.equals(lease) && !leaving;
  }

  @Override
  public boolean isEnding() {
    return ending;
  }

  /** Releases the lane, and any later lease at once. The future completes after the release. */
  public synchronized CompletableFuture<Boolean> releaseForClose() {
    ending = true;
    release();
    return ended;
  }

  public void signal() {
    if (signals.getAndIncrement() == 0) {
      threads().tasks().execute(this::run);
    }
  }

  private LaneThreads threads() {
    return reads.isBehind() ? backlogThreads : steadyThreads;
  }

  private void run() {
    int seen = signals.get();
    try {
      process();
    } catch (RuntimeException | Error failure) {
      log.logLaneFailure(lane, failure);
    }
    busy = queue.size() > 0 || queue.confirmed().hasWaiting();
    overdue = queue.hasOverdue();
    stalls = busy ? stalls : List.of();
    busy |= reads.isSkipping();
    memory.add(queue.bytes() - heldBytes);
    heldBytes = queue.bytes();
    if (!signals.compareAndSet(seen, 0)) {
      signals.set(1);
      threads().tasks().execute(this::run);
    }
  }

  private void process() {
    for (var event = events.poll(); event != null; event = events.poll()) {
      event.accept(queue);
      if (queue.takeDropped()) {
        reads.clear(); // also resets the read position, which may be past the dropped rows
      }
    }
    LaneLease mine = lease;
    if (mine == null || !term.isRunning()) {
      forgetRows();
      releaseIfIdle(null);
      return;
    }
    if (!mine.equals(readUnder)) { // another relay may have had the lane since the last task
      forgetRows();
      readUnder = mine;
    }
    checkStalls();
    if (leaving && !(queue.hasOverdue() && cancelRelease())) {
      reads.withdraw();
      parkAndDelete(mine);
      releaseIfIdle(mine);
      return;
    }
    send(mine);
    parkAndDelete(mine);
    if (mine.equals(lease) && reads.request(mine, memory.isFull(), nanos.getAsLong())) {
      wakeReader.run();
    }
  }

  /** Cancels the lane's release, which would block all keys until a stalled destination is back. */
  private synchronized boolean cancelRelease() {
    leaving = ending;
    return !leaving;
  }

  private void forgetRows() {
    reads.clear();
    queue.dropWaiting();
    stalls = List.of();
  }

  /** Finds stalled destinations and keys, and lets reads skip their rows. */
  private void checkStalls() {
    long now = nanos.getAsLong();
    if (now - checked < CHECKED_EVERY) {
      return;
    }
    checked = now;
    Stalls found = queue.findStalls(now);
    stalls = List.copyOf(found.groups().values());
    for (Stall stall : stalls) {
      if (stall.messageId() == null) {
        stall.destination().handOvers().withdraw();
      }
    }
    reads.skip(found, memory.isFull(), now);
  }

  private void releaseIfIdle(@Nullable LaneLease mine) {
    if (leaving && queue.confirmed().isDeleting()) {
      deletes.hurry();
    } else if (leaving && queue.inFlight() == 0) {
      forgetRows();
      try {
        if (mine != null) {
          lease = null;
          store.releaseLane(mine);
        }
      } finally {
        if (ending) {
          ended.complete(true); // the closing relay retries a failed release when it deregisters
        }
      }
    }
  }

  private void send(LaneLease mine) {
    long now = nanos.getAsLong();
    for (Destination unknown : queue.unknownDestinations()) {
      destinations.lookUp(unknown, now, failure -> log.logNotSent(lane, unknown, failure));
    }
    while (term.isRunning() && mine.equals(lease)) {
      List<OutboxRow> run = queue.takeRun(now);
      if (run.isEmpty()) {
        return;
      }
      attempts.handOverRun(
          this, mine, run, queue.destination(run.get(0).id()), threads().batches());
    }
  }

  @Override
  public void report(Consumer<LaneQueue> event) {
    events.add(event);
    signal();
  }

  @Override
  public void recordConfirm(long id, long now) {
    report(
        same -> {
          reads.recordProgress(now);
          queue.recordConfirm(id);
          confirms.lazySet(confirms.get() + 1);
          meters.countSent();
        });
  }

  /** Parks refused messages, and submits confirmed rows for deletion. */
  private void parkAndDelete(LaneLease mine) {
    for (Refused one : queue.refused()) {
      reads.withdraw(); // an earlier read could return later rows of the parked key
      if (!store.park(mine, one.row(), one.reason())) {
        loseToOtherRelay(mine);
        return;
      }
      queue.removeParked(one);
      meters.countParked();
      log.logParked(lane, one);
    }
    ConfirmedRows confirmed = queue.confirmed();
    if (confirmed.hasWaiting()) {
      Map<Long, String> rows = confirmed.beginDeletion();
      BatchedDeletes.Listener listener = (held, failure) -> endDeletion(mine, rows, held, failure);
      deletes.add(new BatchedDeletes.Part(mine, rows, listener));
    }
    if (confirmed.isDeleting() && reads.needsDeletion()) {
      deletes.hurry();
    }
  }

  private void endDeletion(
      LaneLease mine, Map<Long, String> rows, boolean held, @Nullable Throwable failure) {
    events.add(
        same -> {
          queue.confirmed().endDeletion(rows, held && failure == null);
          reads.outdate();
          if (!held) {
            loseToOtherRelay(mine);
          }
        });
    if (failure != null) {
      log.logLaneFailure(lane, failure);
    }
    signal();
  }

  /**
   * Drops the lease and the waiting rows of a lane that another relay has taken over. Messages sent
   * since the takeover may be sent twice, under the same ids.
   */
  private void loseToOtherRelay(LaneLease mine) {
    if (mine.equals(lease)) {
      lease = null;
      forgetRows();
      log.logTakeover(List.of(lane));
    }
  }
}
