// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.SeekableOutboxStore;
import io.bowline.outbox.engine.LaneQueue.Refused;
import io.bowline.outbox.engine.LaneQueue.Stalls;
import io.bowline.producer.SendException;
import io.bowline.producer.engine.send.RunPlace;
import io.bowline.transport.TransportException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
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
  /** With this many confirmed messages, they are deleted at once. */
  private static final int FINISHED_AT_ONCE = 256;

  /** The longest time until a confirmed message is deleted. */
  private static final long FINISHED_WITHIN = TimeUnit.MILLISECONDS.toNanos(100);

  /** How often stalled destinations and keys are searched. */
  private static final long CHECKED_EVERY = TimeUnit.MILLISECONDS.toNanos(250);

  /** For a body of up to 32 KiB the producer has room, whatever other destinations hold. */
  private static final int SMALL = 32 * 1_024;

  private final int lane;
  private final RelayWork work;
  private final Queue<Consumer<LaneQueue>> events = new ConcurrentLinkedQueue<>();
  private final AtomicInteger signals = new AtomicInteger();

  /** Confined to the turns. */
  private final LaneQueue queue;

  private final ReadPacing pacing;

  /** Null if the store cannot read past rows. */
  private final @Nullable LaneBypass bypass;

  private long checked;
  private long firstConfirmed;

  /** The bytes of this lane that {@link RelayMemory} counts. */
  private long heldBytes;

  private volatile @Nullable LaneLease lease;
  private volatile boolean leaving;
  private volatile boolean ending;
  private volatile CompletableFuture<Boolean> left = new CompletableFuture<>();
  private volatile boolean busy;
  private volatile boolean overdue;
  private volatile List<Stall> stalls = List.of();

  /** The position of the bypass, while it skips rows. */
  private volatile OptionalLong position = OptionalLong.empty();

  /** Whether rows of the last query still wait for a turn: no more are read before. */
  private volatile boolean shown;

  RelayLane(int lane, RelayWork work) {
    this.lane = lane;
    this.work = work;
    this.checked = work.nanos();
    this.pacing = new ReadPacing(checked);
    this.queue = new LaneQueue(work.destinations()::of);
    this.bypass =
        work.store() instanceof SeekableOutboxStore store
            ? new LaneBypass(store, queue, work.destinations(), work.skipped(), checked)
            : null;
  }

  @Nullable LaneLease lease() {
    return lease;
  }

  /** Whether the lane is leased and will be kept. */
  boolean stays() {
    return lease != null && !leaving;
  }

  /** Whether it can be released soon: a release waits for all messages in flight. */
  boolean mayLeave() {
    return stays() && !overdue;
  }

  /** What did not move at the last check. */
  List<Stall> stalls() {
    return stalls;
  }

  /** The id behind which it reads, if it skips rows. */
  OptionalLong position() {
    return position;
  }

  /** A topic was looked up. */
  void lookedUp() {
    report(LaneQueue::lookedUp);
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
  Optional<LaneLease> leaseForSharedQuery() {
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
          if (bypass != null && bypass.isActive()) {
            pacing.ask();
          } else if (reader.equals(lease)) {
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
      work.laneFailed(lane, failure);
    }
    busy = queue.size() > 0 || queue.isFinishing() || queue.hasConfirmed();
    overdue = queue.hasOverdue();
    stalls = busy ? stalls : List.of();
    position =
        bypass != null && bypass.isActive()
            ? OptionalLong.of(bypass.position())
            : OptionalLong.empty();
    busy |= position.isPresent();
    pacing.knows(queue.size(), queue.bytes());
    work.memory().changed(queue.bytes() - heldBytes);
    heldBytes = queue.bytes();
    if (!signals.compareAndSet(seen, 0)) {
      signals.set(1);
      work.execute(this::run);
    }
  }

  private void turn() {
    long processed = work.queries().done();
    for (var event = events.poll(); event != null; event = events.poll()) {
      event.accept(queue);
    }
    queue.queriesProcessed(processed);
    LaneLease mine = lease;
    if (mine == null || !work.isHeld()) {
      forget();
      leftIfIdle(null);
      return;
    }
    check();
    if (leaving && !(queue.hasOverdue() && stay())) {
      settle(mine, true);
      leftIfIdle(mine);
      return;
    }
    searchBehindBusyKeys(mine);
    send(mine);
    if (bypass != null && bypass.isActive()) {
      readPast(bypass, mine);
      return;
    }
    settle(mine, false);
    if (mine.equals(lease) && pacing.wantsMore(queue, work.memory().isFull(), work.nanos())) {
      read(mine);
      send(mine);
    }
  }

  private void searchBehindBusyKeys(LaneLease mine) {
    long begun = work.nanos();
    if (bypass == null || work.memory().isFull() || !pacing.beginsSearch(queue, begun)) {
      return;
    }
    LaneQueue.Busy keys = queue.busy();
    int most = pacing.rowsToSearch(keys);
    if (most == 0) {
      return;
    }
    if (bypass.isActive()) {
      settle(mine, true); // its comparison with the store does not know confirmed rows
    }
    int before = queue.size();
    try {
      bypass.readExcept(mine, keys.keys(), most, begun);
    } finally {
      pacing.searched(queue.size() > before, work.searches().spend(begun, work.nanos()));
    }
  }

  /** Cancels a release, which would stop all keys until a stalled destination is back. */
  private synchronized boolean stay() {
    leaving = ending;
    return !leaving;
  }

  private void forget() {
    queue.lost();
    stalls = List.of();
    if (bypass != null) {
      bypass.clear();
    }
  }

  /** Finds stalled destinations and keys, and takes their rows out of the way. */
  private void check() {
    long now = work.nanos();
    if (now - checked < CHECKED_EVERY) {
      return;
    }
    checked = now;
    Stalls found = queue.stalls(now);
    stalls = List.copyOf(found.groups().values());
    for (Stall stall : stalls) {
      if (stall.messageId() == null) {
        stall.destination().handOvers().withdraw();
      }
    }
    if (bypass != null && bypass.update(found, work.memory().isFull(), now)) {
      pacing.ask();
    }
  }

  private void readPast(LaneBypass past, LaneLease mine) {
    boolean full = work.memory().isFull();
    boolean wanted = past.wantsMore(pacing.isAsked(), full, work.nanos());
    settle(mine, wanted);
    if (!wanted || queue.unfinished() > 0 || !mine.equals(lease)) {
      return;
    }
    int most = pacing.newRows();
    pacing.begins();
    List<OutboxRow> rows = past.read(mine, most, full ? 1 : ReadPacing.READ_BYTES, work.nanos());
    boolean more = rows == null || !rows.isEmpty();
    pacing.ended(rows == null ? List.of() : rows, more, work.nanos());
    send(mine);
    if (rows != null && more) {
      signal();
    }
  }

  private void leftIfIdle(@Nullable LaneLease mine) {
    if (leaving && queue.inFlight() == 0 && !queue.isFinishing()) {
      forget();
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
    Map<Long, String> known = queue.messageIds();
    List<OutboxRow> rows = work.store().readUnknown(mine, known, most, bytes);
    pacing.ended(most, known.size(), rows, learned(rows), work.nanos());
  }

  private boolean learned(List<OutboxRow> rows) {
    int before = queue.size();
    queue.read(rows);
    return queue.size() > before;
  }

  private void send(LaneLease mine) {
    long now = work.nanos();
    queue.unknownDestinations().forEach(unknown -> work.lookUp(lane, unknown));
    while (work.isHeld() && mine.equals(lease)) {
      List<OutboxRow> run = queue.next(now);
      if (run.isEmpty()) {
        return;
      }
      handOver(mine, run);
    }
  }

  private void handOver(LaneLease mine, List<OutboxRow> run) {
    OutboxRow first = run.get(0);
    Destination destination = queue.destination(first.id());
    if (run.size() > 1) {
      destination.beforeFirstRun(work::prepareRuns);
      List<RunPlace> places = RunPlace.ofRun(run.size());
      for (int i = 0; i < run.size(); i++) {
        destination.handOvers().add(new Attempt(mine, run.get(i), places.get(i), destination));
      }
    } else if (stalls.isEmpty() && Rows.size(first) <= SMALL && destination.isFree()) {
      new Attempt(mine, first, null, destination).send(); // saves a change of threads
    } else {
      destination.handOvers().add(new Attempt(mine, first, null, destination));
    }
  }

  /** One message on its way to the broker. Its result is applied in a turn. */
  private final class Attempt implements HandOvers.OfRow {
    private final LaneLease reader;
    private final OutboxRow row;
    private final @Nullable RunPlace place;
    private final Object line;
    private final Destination destination;

    Attempt(LaneLease reader, OutboxRow row, @Nullable RunPlace place, Destination destination) {
      this.reader = reader;
      this.row = row;
      this.place = place;
      this.line = Rows.line(row);
      this.destination = destination;
    }

    @Override
    public OutboxRow row() {
      return row;
    }

    @Override
    public @Nullable RunPlace place() {
      return place;
    }

    @Override
    public boolean isWanted() {
      boolean wanted =
          work.isHeld()
              && reader.equals(lease)
              && !leaving
              && destination.accepts(line)
              && !isCancelled();
      if (!wanted) {
        cancelLater(); // before it leaves the queue, from which another thread may take the next
      }
      return wanted;
    }

    private boolean isCancelled() {
      return place != null && place.isCancelled();
    }

    private void cancelLater() {
      if (place != null) {
        place.cancelLater();
      }
    }

    @Override
    public void giveBack() {
      long now = work.nanos();
      destination.released(line, now);
      report(known -> known.failed(row.id(), now));
    }

    @Override
    public void send() {
      sent(work.send(row, place));
    }

    @Override
    public void sent(RelayWork.Sending sending) {
      var unused =
          sending
              .result()
              .whenComplete(
                  (receipt, failure) -> {
                    ended(sending, failure);
                    if (receipt != null && !destination.covers(receipt.lane())) {
                      work.destinations().recount(destination.topic());
                    }
                  });
    }

    private void ended(RelayWork.Sending sending, @Nullable Throwable failure) {
      long now = work.nanos();
      if (failure == null) {
        if (work.sendsRuns()) {
          destination.stored(Rows.sizeWithHeaders(row));
        }
        destination.confirmed(now);
        work.confirmed(row, sending);
        report(known -> confirmed(known, row, now));
      } else {
        cancelLater();
        failed(sending, failure, now);
      }
    }

    private void failed(RelayWork.Sending sending, Throwable failure, long now) {
      if (isOfMessage(failure)) {
        destination.refused();
      }
      if (isCancelled() || (place != null && isOfMessage(failure))) {
        giveBack(); // a key is parked only at its first row, when that is refused alone
      } else if (!ending && sending.isNumberUsed(failure)) {
        // Retrying it unchanged would block its key for as long as this relay runs.
        destination.released(line, now);
        work.numberUsed(row);
        report(known -> known.numberUsed(row.id(), now));
      } else if (isOfMessage(failure)) {

        destination.released(line, now);
        report(known -> known.refused(row.id(), work.reason(row, failure)));
      } else {
        String cause = Stall.causeOf(failure);
        destination.failed(line, cause, now);
        work.notSent(lane, destination, failure);
        boolean numberTaken = place == null && sending.usedUp(failure);
        report(known -> known.failed(row.id(), cause, numberTaken, now));
      }
    }
  }

  private void report(Consumer<LaneQueue> event) {
    events.add(event);
    signal();
  }

  private static boolean isOfMessage(Throwable failure) {
    return failure instanceof NoNumber
        || (failure instanceof SendException send
            && send.isRefused()
            && send.getCause() instanceof TransportException broker
            && broker.isOfMessage());
  }

  private void confirmed(LaneQueue known, OutboxRow row, long now) {
    firstConfirmed = known.hasConfirmed() ? firstConfirmed : now;
    pacing.progressed(now);
    known.confirmed(row.id());
    work.sent();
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
    if (!queue.hasConfirmed() || queue.isFinishing()) {
      return;
    }
    if (all) {
      List<Long> confirmed = queue.confirmed();
      if (work.finishNow(mine, queue.messageIds(confirmed))) {
        queue.finished(confirmed, work.queries().begun());
      } else {
        lostTo(mine);
      }
    } else if (queue.inFlight() == 0
        || queue.unfinished() >= FINISHED_AT_ONCE
        || work.nanos() - firstConfirmed > FINISHED_WITHIN) {
      finishWithOthers(mine, queue.confirmed());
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
      work.laneFailed(lane, failure);
    }
    if (failure == null || leaving) {
      signal(); // after a failure of the store, the next periodic turn retries
    }
  }

  /**
   * Another relay has taken over the lane: messages sent since then may be sent twice, under the
   * same ids.
   */
  private void lostTo(LaneLease mine) {
    if (mine.equals(lease)) {
      lease = null;
      forget();
      work.tookOver(mine);
    }
  }
}
