// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

import io.bowline.machine.Machine;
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
public final class FinishedMessages {
  /** The message that was finished last; each message links to the one finished before it. */
  private final AtomicReference<@Nullable InFlightMessage> newest = new AtomicReference<>();

  private final BlockingQueue<Boolean> bell = new ArrayBlockingQueue<>(1);

  /** How many messages the polling thread waits for; 0 if it does not wait. */
  private volatile int wanted;

  /** Adds a message; called once for each. */
  public void add(InFlightMessage inFlight) {
    InFlightMessage before;
    do {
      before = newest.get();
      inFlight.finishedBefore = before;
      inFlight.finishedTogether = before == null ? 1 : before.finishedTogether + 1;
    } while (!newest.compareAndSet(before, inFlight));
    int enough = wanted;
    if (enough > 0 && inFlight.finishedTogether >= enough) {
      bell.offer(true);
    }
  }

  /** Takes all, the oldest first; {@link InFlightMessage#takeNextFinished} returns the next one. */
  public @Nullable InFlightMessage takeAll() {
    InFlightMessage taken = newest.get() == null ? null : newest.getAndSet(null);
    InFlightMessage oldest = null;
    while (taken != null) {
      InFlightMessage before = taken.finishedBefore;
      taken.finishedBefore = oldest;
      oldest = taken;
      taken = before;
    }
    return oldest;
  }

  /**
   * Waits until this many can be taken, at most this long, and takes what there is.
   *
   * @param enough at least 1
   */
  public @Nullable InFlightMessage await(Machine machine, int enough, Duration longest) {
    bell.clear();
    wanted = enough;
    try {
      InFlightMessage last = newest.get();
      if (last == null || last.finishedTogether < enough) {
        machine.poll(bell, longest);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } finally {
      wanted = 0;
    }
    return takeAll();
  }
}
