// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * The time that one read, replay or discard has for all its passes over the dead letters. Confined
 * to its thread.
 */
final class ReplayTimeBudget {
  /** How long sends in flight are still waited for after a replay has ended or timed out. */
  static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(5);

  static final Duration IDLE_WAIT = Duration.ofMillis(100);

  private final Machine machine;
  private final SteadyClock clock;
  private long deadlineNanos;

  ReplayTimeBudget(Machine machine, Duration timeout) {
    this.machine = machine;
    this.clock = machine.newClock();
    this.deadlineNanos = clock.nanos() + SteadyClock.nanos(timeout);
  }

  long nowNanos() {
    return clock.nanos();
  }

  Duration remainingTime() {
    return Duration.ofNanos(Math.max(0, deadlineNanos - nowNanos()));
  }

  boolean isOver() {
    return nowNanos() - deadlineNanos >= 0;
  }

  boolean hasPassed(long sinceNanos, Duration span) {
    return nowNanos() - sinceNanos >= SteadyClock.nanos(span);
  }

  /**
   * Waits a moment before a request to the broker is repeated. Returns false if the thread is
   * interrupted.
   */
  boolean pauseBeforeRetry() {
    try {
      Threads.pause(machine, IDLE_WAIT);
      return true;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Waits for a send until shortly after the replay's deadline. An interrupt moves that deadline to
   * now.
   */
  void awaitSend(CompletableFuture<?> send) throws ExecutionException, TimeoutException {
    boolean interrupted = false;
    try {
      while (true) {
        try {
          var _ =
              machine.get(send, Duration.ofNanos(deadlineNanos - nowNanos()).plus(DRAIN_TIMEOUT));
          return;
        } catch (InterruptedException _) {
          interrupted = true;
          deadlineNanos = isOver() ? deadlineNanos : nowNanos();
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
