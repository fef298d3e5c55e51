// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.outbox.engine.deleting.ConfirmedRowDeleter;
import io.bowline.outbox.engine.reading.OutboxReadScheduler.ReadOutcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The loop of the reader thread, which reads when a read is due, and wakes waiting lanes and
 * deletions. One thread calls {@link #readUntilStopped}; any thread may call the other methods.
 */
public final class RelayReadLoop {
  /** How often lanes and deletions are woken while rows wait for a back-off or result: 100 ms. */
  private static final long WAKE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Machine machine;
  private final SteadyClock clock;
  private final OutboxBatchReader reader;
  private final List<? extends RelayLaneReadCallbacks> lanes;
  private final ConfirmedRowDeleter rowDeleter;
  private final BlockingQueue<Boolean> wakeUps = new ArrayBlockingQueue<>(1);
  private volatile boolean stopped;

  public RelayReadLoop(
      Machine machine,
      SteadyClock clock,
      OutboxBatchReader reader,
      List<? extends RelayLaneReadCallbacks> lanes,
      ConfirmedRowDeleter rowDeleter) {
    this.machine = machine;
    this.clock = clock;
    this.reader = reader;
    this.lanes = lanes;
    this.rowDeleter = rowDeleter;
  }

  /** Wakes the reader thread, since the next read may now be due earlier. */
  public void wake() {
    wakeUps.offer(true);
  }

  /** Ends {@link #readUntilStopped} after any read that is under way. */
  public void stop() {
    stopped = true;
    wake();
  }

  public void readUntilStopped(Consumer<Throwable> onFailure) {
    long promptAt = clock.nanos();
    ReadOutcome last = ReadOutcome.NOT_ASKED;
    try {
      while (!stopped) {
        long now = clock.nanos();
        boolean due = now - reader.nextReadNanos() >= 0;
        if (due || now - promptAt >= 0) {
          promptAt = now + WAKE_INTERVAL_NANOS;
          lanes.forEach(RelayLaneReadCallbacks::scheduleTaskIfWaiting);
          rowDeleter.startIfDue();
        }
        last = due ? reader.readAndDeliverRows(onFailure) : last;
        boolean busy =
            last.hasRows()
                || rowDeleter.hasRowsToDelete()
                || lanes.stream().anyMatch(RelayLaneReadCallbacks::hasUnfinishedRows);
        long pause = Math.min(reader.nextReadNanos() - now, busy ? promptAt - now : Long.MAX_VALUE);
        var _ = machine.poll(wakeUps, Duration.ofNanos(Math.max(0, now + pause - clock.nanos())));
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
