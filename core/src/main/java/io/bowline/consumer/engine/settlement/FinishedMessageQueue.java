// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.settlement;

import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.machine.Machine;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Finished messages that the polling thread is to acknowledge, in the order in which they were
 * finished. Any thread adds without waiting. The polling thread takes all at once, and is woken
 * only for as many as it waits for. A message costs no lock and no allocation.
 */
public final class FinishedMessageQueue {
  /** The message that was finished last; each message links to the one finished before it. */
  private final AtomicReference<@Nullable InFlightMessage> lastFinished = new AtomicReference<>();

  private final BlockingQueue<Boolean> wakeSignal = new ArrayBlockingQueue<>(1);

  /** How many messages the polling thread waits for; 0 if it does not wait. */
  private volatile int awaitedCount;

  /** Adds a message; called once for each. */
  public void add(InFlightMessage inFlight) {
    InFlightMessage before;
    do {
      before = lastFinished.get();
      inFlight.finishedListLink = before;
      inFlight.finishedListLength = before == null ? 1 : before.finishedListLength + 1;
    } while (!lastFinished.compareAndSet(before, inFlight));
    int enough = awaitedCount;
    if (enough > 0 && inFlight.finishedListLength >= enough) {
      wakeSignal.offer(true);
    }
  }

  /** Takes all, the oldest first; {@link InFlightMessage#takeNextFinished} returns the next one. */
  public @Nullable InFlightMessage takeAll() {
    InFlightMessage taken = lastFinished.get() == null ? null : lastFinished.getAndSet(null);
    InFlightMessage oldest = null;
    while (taken != null) {
      InFlightMessage before = taken.finishedListLink;
      taken.finishedListLink = oldest;
      oldest = taken;
      taken = before;
    }
    return oldest;
  }

  /**
   * Waits until this many can be taken, at most this long, and takes what there is.
   *
   * @param minCount at least 1
   */
  public @Nullable InFlightMessage awaitAndTakeAll(
      Machine machine, int minCount, Duration timeout) {
    wakeSignal.clear();
    awaitedCount = minCount;
    try {
      InFlightMessage last = lastFinished.get();
      if (last == null || last.finishedListLength < minCount) {
        machine.poll(wakeSignal, timeout);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      awaitedCount = 0;
    }
    return takeAll();
  }
}
