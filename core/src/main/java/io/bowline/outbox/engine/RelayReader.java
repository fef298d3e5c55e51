// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.engine.Threads;
import io.bowline.machine.Machine;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;

/**
 * The loop of the thread that polls the store: decides when to read, and drives what is due at
 * intervals. One thread calls {@link #run}; any thread may call the other methods.
 */
final class RelayReader {
  /** The interval of reads under steady traffic: 25 ms. */
  private static final Duration STEADY_INTERVAL = Duration.ofMillis(25);

  /** The longest pause while rows wait for a back-off, an answer or their deletion. */
  private static final long BUSY_MILLIS = 100;

  private final Machine machine;
  private final long leastPause;
  private final RelayParts parts;
  private final List<RelayLane> lanes;
  private final RelayLeases leases;
  private final BlockingQueue<Boolean> wakeUps = new ArrayBlockingQueue<>(1);
  private final LanePolls polls;
  private final LaneReader reader;
  private final PollPace pace = new PollPace();
  private final BatchPace batches;
  private volatile boolean stopped;

  RelayReader(RelaySettings settings, RelayParts parts, List<RelayLane> lanes, RelayLeases leases) {
    this.machine = settings.producer().broker().machine();
    this.leastPause = settings.leastPause().toNanos();
    this.parts = parts;
    this.lanes = lanes;
    this.leases = leases;
    this.polls = new LanePolls(parts.store(), parts::nanos);
    this.reader = new LaneReader(lanes, parts, polls);
    this.batches = new BatchPace(STEADY_INTERVAL, parts.nanos());
  }

  /** Has the next poll begin soon. */
  void wake() {
    wakeUps.offer(true);
  }

  /** Ends {@link #run} after any read that is under way. */
  void stop() {
    stopped = true;
    wake();
  }

  void run() {
    while (!stopped) {
      long begun = parts.nanos();
      lanes.forEach(RelayLane::signalIfWaiting);
      parts.deletes().startIfDue();
      long pause = polls.limit(pace.after(poll(), leases.relays()));
      boolean busy = lanes.stream().anyMatch(RelayLane::isBusy) || parts.deletes().hasWaiting();
      leases.idle(pace.isIdle() && !busy);
      try {
        await(busy ? Math.min(BUSY_MILLIS, pause) : pause, begun);
      } catch (InterruptedException ended) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  /** Returns whether it has found rows. */
  private boolean poll() {
    boolean found = false;
    try {
      long begun = parts.nanos();
      LaneReader.Result result = reader.read();
      found = result.found();
      if (result.rows() > 1 && !result.more()) { // single messages are never held back
        batches.spend(begun);
      }
    } catch (RuntimeException | Error failure) {
      parts.log().readFailed(failure);
    }
    return found;
  }

  private void await(long millis, long lastPoll) throws InterruptedException {
    if (machine.poll(wakeUps, Duration.ofMillis(millis)) != null) {
      pace.expected();
    }
    long now = parts.nanos();
    long early = Math.max(lastPoll + leastPause - now, batches.dueAt() - now);
    if (early > 0) {
      Threads.pause(machine, Duration.ofNanos(early));
    }
  }
}
