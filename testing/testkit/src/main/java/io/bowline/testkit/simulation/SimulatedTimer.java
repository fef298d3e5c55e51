// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs tasks at their virtual time; the tasks must never wait. Only supports the timer methods that
 * are used.
 */
final class SimulatedTimer extends AbstractExecutorService implements ScheduledExecutorService {
  private final SimulatedMachine machine;
  private boolean shutdown;

  /** A scheduled task. */
  private static final class ScheduledTaskFuture extends CompletableFuture<Object>
      implements ScheduledFuture<Object> {
    @Override
    public long getDelay(TimeUnit unit) {
      throw new UnsupportedOperationException();
    }

    @Override
    public int compareTo(Delayed other) {
      throw new UnsupportedOperationException();
    }
  }

  SimulatedTimer(SimulatedMachine machine) {
    this.machine = machine;
  }

  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    ScheduledTaskFuture scheduled = new ScheduledTaskFuture();
    scheduleOnce(scheduled, unit.toNanos(delay), task);
    return scheduled;
  }

  private void scheduleOnce(ScheduledTaskFuture scheduled, long delayNanos, Runnable task) {
    Runnable unlessOver =
        () -> {
          if (!shutdown && !scheduled.isCancelled()) {
            task.run();
          }
        };
    machine.time().schedule(machine, Duration.ofNanos(delayNanos), unlessOver);
  }

  @Override
  public void execute(Runnable task) {
    var _ = schedule(task, 0, TimeUnit.NANOSECONDS);
  }

  @Override
  public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
    throw new UnsupportedOperationException();
  }

  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable task, long initialDelay, long period, TimeUnit unit) {
    return scheduleWithFixedDelay(task, initialDelay, period, unit);
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long initialDelay, long delay, TimeUnit unit) {
    ScheduledTaskFuture scheduled = new ScheduledTaskFuture();
    scheduleRepeating(scheduled, unit.toNanos(initialDelay), unit.toNanos(delay), task);
    return scheduled;
  }

  private void scheduleRepeating(
      ScheduledTaskFuture scheduled, long initialNanos, long periodNanos, Runnable task) {
    scheduleOnce(
        scheduled,
        initialNanos,
        () -> {
          task.run();
          scheduleRepeating(scheduled, periodNanos, periodNanos, task);
        });
  }

  @Override
  public void shutdown() {
    shutdown = true;
  }

  @Override
  public List<Runnable> shutdownNow() {
    shutdown = true;
    return List.of();
  }

  @Override
  public boolean isShutdown() {
    return shutdown;
  }

  @Override
  public boolean isTerminated() {
    return shutdown;
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    return true;
  }
}
