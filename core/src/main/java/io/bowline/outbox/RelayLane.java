// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import io.bowline.outbox.LaneQueue.Refused;
import io.bowline.producer.SendException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A lane of a relay: reads its messages, sends them and deletes confirmed ones, in turns that run
 * one at a time. Events between two turns are queued. Thread-safe.
 */
final class RelayLane {
  /** With this many confirmed messages, they are deleted at once in a transaction of their own. */
  private static final int FINISHED_AT_ONCE = 256;

  /** The longest time until a confirmed message is deleted. */
  private static final long FINISHED_WITHIN = TimeUnit.MILLISECONDS.toNanos(100);

  /** The delay before a message that could not be handed over is retried. */
  private static final long AGAIN_AFTER = TimeUnit.SECONDS.toNanos(1);

  private final int lane;
  private final RelayWork work;
  private final Queue<Consumer<LaneQueue>> events = new ConcurrentLinkedQueue<>();
  private final AtomicInteger signals = new AtomicInteger();

  /** Confined to the turns. */
  private final LaneQueue queue = new LaneQueue();

  private final ReadPacing pacing;

  private long firstConfirmed;

  /** The bytes of this lane that {@link RelayMemory} counts. */
  private long heldBytes;

  private volatile @Nullable LaneLease lease;
  private volatile boolean leaving;
  private volatile boolean ending;
  private volatile CompletableFuture<Boolean> left = new CompletableFuture<>();
  private volatile boolean busy;

  /** Whether rows of the last query still wait for a turn: no more are read before. */
  private volatile boolean shown;

  RelayLane(int lane, RelayWork work) {
    this.lane = lane;
    this.work = work;
    this.pacing = new ReadPacing(work.nanos());
  }

  @Nullable LaneLease lease() {
    return lease;
  }

  /** Whether the lane is leased and will be kept. */
  boolean stays() {
    return lease != null && !leaving;
  }

  /** Whether it is being released and was not leased again. */
  boolean isLeaving() {
    return leaving;
  }

  /** The lane was leased; it is released again if the relay {@linkplain #end() closes}. */
  void granted(LaneLease fresh) {
    synchronized (this) {
      if (!ending) {
        left = new CompletableFuture<>();
        leaving = false;
      }
      lease = fresh;
    }
    pacing.ask();
    signal();
  }

  /** The lease was lost. */
  void lost() {
    lease = null;
    signal();
  }

  /** Waits for messages in flight, deletes confirmed ones and releases the lane. */
  CompletableFuture<Boolean> leave() {
    leaving = true;
    signal();
    return left;
  }

  /**
   * The lease if the next shared query should include this lane. Empty without a lease, or if the
   * lane knows so many rows that it reads by itself, which it then does.
   */
  Optional<LaneLease> looks() {
    LaneLease mine = leaving ? null : lease;
    if (mine != null && (pacing.readsItself() || work.memory().isFull())) {
      pacing.ask();
      signal();
      return Optional.empty();
    }
    return shown ? Optional.empty() : Optional.ofNullable(mine);
  }

  /** Whether its messages are large, so that it reads by itself. */
  boolean readsLarge() {
    return pacing.readsLarge();
  }

  /** Passes rows of a shared query to the lane; if there are more, it reads them by itself. */
  void shown(LaneLease reader, List<OutboxRow> rows) {
    shown = true;
    events.add(
        known -> {
          shown = false;
          if (reader.equals(lease)) {
            pacing.shown(rows, learned(rows), work.nanos());
          }
        });
    signal();
  }

  /** Retries failed messages now. */
  void retryNow() {
    events.add(LaneQueue::retryNow);
    pacing.ask();
    signal();
  }

  /** Whether it knows messages that are not deleted yet. */
  boolean isBusy() {
    return busy;
  }

  /** As {@link #leave}; later leases are released at once. */
  synchronized CompletableFuture<Boolean> end() {
    ending = true;
    return leave();
  }

  void signal() {
    if (signals.getAndIncrement() == 0) {
      work.execute(this::run);
    }
  }

  private void run() {
    int seen = signals.get();
    try {
      turn();
    } catch (RuntimeException | Error failure) {
      work.troubled(lane, failure);
    }
    busy = queue.size() > 0 || queue.isFinishing() || queue.hasConfirmed();
    pacing.knows(queue.size(), queue.bytes());
    work.memory().changed(queue.bytes() - heldBytes);
    heldBytes = queue.bytes();
    if (!signals.compareAndSet(seen, 0)) {
      signals.set(1);
      work.execute(this::run);
    }
  }

  private void turn() {
    long looked = work.queries().done();
    for (var event = events.poll(); event != null; event = events.poll()) {
      event.accept(queue);
    }
    queue.looked(looked);
    LaneLease mine = lease;
    if (mine == null || !work.isHeld()) {
      queue.lost();
      leftIfIdle(null);
      return;
    }
    if (leaving) {
      settle(mine, true);
      leftIfIdle(mine);
      return;
    }
    send();
    settle(mine, false);
    if (mine.equals(lease) && pacing.wantsMore(queue, work.memory().isFull(), work.nanos())) {
      read(mine);
      send();
    }
  }

  private void leftIfIdle(@Nullable LaneLease mine) {
    if (leaving && queue.inFlight() == 0 && !queue.isFinishing()) {
      queue.lost();
      try {
        if (mine != null) {
          lease = null;
          work.store().giveBack(List.of(mine));
        }
      } finally {
        left.complete(true); // the next renewal, or the closing, retries a failed release
      }
    }
  }

  private void read(LaneLease mine) {
    int most = pacing.rows(queue);
    long bytes = work.memory().isFull() ? 1 : ReadPacing.READ_BYTES + queue.bytes();
    pacing.begins();
    List<OutboxRow> rows = work.store().read(mine, most, bytes);
    pacing.ended(rows, learned(rows), work.nanos());
  }

  private boolean learned(List<OutboxRow> rows) {
    int before = queue.size();
    queue.read(rows);
    return queue.size() > before;
  }

  private void send() {
    long now = work.nanos();
    while (work.isHeld()) {
      Optional<OutboxRow> next = queue.next(now);
      if (next.isEmpty()) {
        return;
      }
      send(next.get());
    }
  }

  private void send(OutboxRow row) {
    try {
      RelayWork.Sending sending = work.send(row);
      var unused =
          sending
              .result()
              .whenComplete(
                  (receipt, failure) -> {
                    boolean used = !ending && sending.isNumberUsed(failure);
                    events.add(
                        used
                            ? known -> numberUsed(known, row)
                            : known -> ended(known, row, failure));
                    signal();
                  });
    } catch (RuntimeException failure) {
      ended(queue, row, failure);
    }
  }

  /** Retrying it unchanged would block its key for as long as this relay runs. */
  private void numberUsed(LaneQueue known, OutboxRow row) {
    known.numberUsed(row.id(), work.nanos());
    work.numberUsed(row);
  }

  private void ended(LaneQueue known, OutboxRow row, @Nullable Throwable failure) {
    long now = work.nanos();
    if (failure == null) {
      firstConfirmed = known.hasConfirmed() ? firstConfirmed : now;
      pacing.progressed(now);
      known.confirmed(row.id());
      work.sent();
    } else if (failure instanceof SendException send && send.isRefused()) {
      known.refused(row.id(), work.reason(send));
    } else if (failure instanceof NoNumber) {
      known.refused(row.id(), work.reason(failure));
    } else {
      known.failed(row.id(), now + AGAIN_AFTER);
      work.notSent(lane, failure);
    }
  }

  /** Parks refused messages and deletes confirmed ones, several at a time. */
  private void settle(LaneLease mine, boolean all) {
    for (Refused one : queue.refused()) {
      if (!work.store().park(mine, one.row(), one.reason())) {
        lostTo(mine);
        return;
      }
      queue.parked(one, work.queries().begun());
      work.parked(lane, one);
    }
    List<Long> confirmed = queue.confirmed();
    if (confirmed.isEmpty() || queue.isFinishing()) {
      return;
    }
    if (all || confirmed.size() >= FINISHED_AT_ONCE) {
      if (work.store().finishMessages(Map.of(mine, queue.messageIds(confirmed))).isEmpty()) {
        queue.finished(confirmed, work.queries().begun());
      } else {
        lostTo(mine);
      }
    } else if (queue.inFlight() == 0 || work.nanos() - firstConfirmed > FINISHED_WITHIN) {
      finishWithOthers(mine, confirmed);
    }
  }

  private void finishWithOthers(LaneLease mine, List<Long> ids) {
    queue.finishing(ids);
    work.finish(
        new BatchedDeletes.Part(
            mine, queue.messageIds(ids), (held, failure) -> finishEnded(mine, ids, held, failure)));
  }

  private void finishEnded(
      LaneLease mine, List<Long> ids, boolean held, @Nullable Throwable failure) {
    long reading = work.queries().begun();
    events.add(
        known -> {
          if (failure == null && held) {
            known.finished(ids, reading);
          } else {
            known.notFinished(ids);
          }
          if (!held) {
            lostTo(mine);
          }
        });
    if (failure != null) {
      work.troubled(lane, failure);
    }
    if (failure == null || leaving) {
      signal(); // else in a while, for the store is in trouble
    }
  }

  /**
   * Another relay has taken over the lane: messages sent since then may be sent twice, under the
   * same ids.
   */
  private void lostTo(LaneLease mine) {
    if (mine.equals(lease)) {
      lease = null;
      queue.lost();
      work.tookOver(mine);
    }
  }
}
