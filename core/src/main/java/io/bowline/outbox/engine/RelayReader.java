// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.machine.Machine;
import io.bowline.outbox.engine.ReadPace.Outcome;
import io.bowline.retry.SteadyClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * The loop of the thread that reads when that is due, and that prompts waiting lanes and deletions.
 * One thread calls {@link #run}; any thread may call the other methods.
 */
final class RelayReader {
  /** How often it prompts them while rows wait for a back-off, an answer or a deletion: 100 ms. */
  private static final long PROMPTED_EVERY = TimeUnit.MILLISECONDS.toNanos(100);

  private final Machine machine;
  private final SteadyClock clock;
  private final LaneReader reader;
  private final List<? extends ReadingLane> lanes;
  private final BatchedDeletes deletes;
  private final RelayLog log;
  private final BlockingQueue<Boolean> wakeUps = new ArrayBlockingQueue<>(1);
  private volatile boolean stopped;

  RelayReader(
      Machine machine,
      SteadyClock clock,
      LaneReader reader,
      List<? extends ReadingLane> lanes,
      BatchedDeletes deletes,
      RelayLog log) {
    this.machine = machine;
    this.clock = clock;
    this.reader = reader;
    this.lanes = lanes;
    this.deletes = deletes;
    this.log = log;
  }

  /** The next read may be due sooner than it was. */
  void wake() {
    wakeUps.offer(true);
  }

  /** Ends {@link #run} after any read that is under way. */
  void stop() {
    stopped = true;
    wake();
  }

  void run() {
    long promptAt = clock.nanos();
    Outcome last = Outcome.NOT_ASKED;
    try {
      while (!stopped) {
        long now = clock.nanos();
        boolean due = now - reader.dueAt() >= 0;
        if (due || now - promptAt >= 0) {
          promptAt = now + PROMPTED_EVERY;
          lanes.forEach(ReadingLane::signalIfWaiting);
          deletes.startIfDue();
        }
        last = due ? read() : last;
        boolean busy =
            last.hasRows() || deletes.hasWaiting() || lanes.stream().anyMatch(ReadingLane::isBusy);
        long pause = Math.min(reader.dueAt() - now, busy ? promptAt - now : Long.MAX_VALUE);
        var unused =
            machine.poll(wakeUps, Duration.ofNanos(Math.max(0, now + pause - clock.nanos())));
      }
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
    }
  }

  private Outcome read() {
    try {
      return reader.read();
    } catch (RuntimeException | Error failure) {
      log.logReadFailure(failure);
      return Outcome.FAILED;
    }
  }
}
