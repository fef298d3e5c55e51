// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.handling;

import io.bowline.engine.Threads;
import io.bowline.machine.Machine;
import io.bowline.machine.TracingAgent;
import io.bowline.retry.SteadyClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads on which a consumer runs user code, and its timers. Their queue is bounded by the
 * messages that the consumer holds. Thread-safe.
 */
public final class HandlerThreads {
  private static final Logger log = LoggerFactory.getLogger(HandlerThreads.class);

  /** How long to wait for memory before a retry. */
  private static final long MEMORY_WAIT = TimeUnit.MILLISECONDS.toNanos(100);

  /** The instance to which the current thread belongs, if it is a handler thread. */
  private static final ThreadLocal<HandlerThreads> OWNER = new ThreadLocal<>();

  private final Machine machine;
  private final String name;
  private final ThreadPoolExecutor handlers;
  private final TimerTasks timer;
  private volatile @Nullable ScheduledExecutorService leases;
  private final AtomicInteger waitingTasks = new AtomicInteger();

  /**
   * Creates the pool of one consumer.
   *
   * @param kind creates the threads for handlers
   */
  public HandlerThreads(Machine machine, String name, int concurrency, ThreadFactory kind) {
    this.machine = machine;
    this.name = name;
    handlers =
        machine.pool(
            concurrency,
            task -> named(kind.newThread(() -> own(task)), "bowline-handler-" + name),
            new ThreadPoolExecutor.DiscardPolicy());
    timer = new TimerTasks(machine);
  }

  private static Thread named(Thread thread, String name) {
    thread.setName(name);
    thread.setDaemon(true);
    thread.setUncaughtExceptionHandler(
        (who, failure) -> log.error("Thread {} failed", who.getName(), failure));
    return thread;
  }

  private void own(Runnable task) {
    OWNER.set(this);
    TracingAgent.suppressed(task).run(); // each call's observation ends the suppression
  }

  /** Runs a task soon, even if no thread or no memory is available at this moment. */
  public void execute(Runnable task) {
    Runnable counted =
        () -> {
          waitingTasks.decrementAndGet();
          task.run();
        };
    waitingTasks.incrementAndGet();
    executeYielding(counted);
  }

  /** Whether a task of {@link #execute} waits for a thread. */
  public boolean anyTaskWaits() {
    return waitingTasks.get() > 0;
  }

  /** As {@link #execute}, for a long task that ends as soon as {@link #anyTaskWaits}. */
  public void executeYielding(Runnable task) {
    boolean taken = false;
    while (!taken) {
      try {
        handlers.execute(task);
        taken = true;
      } catch (OutOfMemoryError scarce) {
        taken = !waitForMemory();
      }
    }
  }

  /** Runs user code on one more thread, and waits at most this long until all latches are open. */
  public void runApart(Runnable task, List<CountDownLatch> until, Duration longest) {
    SteadyClock clock = machine.clock();
    long end = clock.nanos() + longest.toNanos();
    machine.start(() -> own(task), "bowline-handler-" + name);
    try {
      for (CountDownLatch latch : until) {
        machine.await(latch, Duration.ofNanos(Math.max(0, end - clock.nanos())));
      }
    } catch (InterruptedException interrupt) {
      Thread.currentThread().interrupt();
    }
  }

  /** Runs a task on a handler thread after a delay. */
  public void after(Duration delay, Runnable task) {
    timer.after(SteadyClock.nanos(delay), () -> execute(task));
  }

  /**
   * Runs a short task at intervals on the timer that all consumers share, independently of
   * handlers.
   */
  public void every(Duration period, Runnable check) {
    timer.every(period, check);
  }

  /**
   * Runs a task at intervals on a separate thread, for tasks that wait for a store. Only one such
   * task may be registered.
   */
  public void everyApart(Duration period, Runnable check) {
    ScheduledExecutorService apart =
        machine.timer(task -> named(new Thread(task), "bowline-lease-" + name), true);
    leases = apart;
    var unused = Threads.repeat(apart, period, check);
  }

  /** Whether the calling thread runs user code of this consumer. */
  public boolean isCurrent() {
    return OWNER.get() == this;
  }

  /** Waits a moment on the calling thread; false if these threads were stopped. */
  boolean waitForMemory() {
    LockSupport.parkNanos(MEMORY_WAIT);
    return !handlers.isShutdown();
  }

  /** Whether running handlers were interrupted. */
  public boolean isStopped() {
    return handlers.isShutdown();
  }

  /** Starts nothing more and interrupts running handlers, but not calls to a store. */
  public void stop() {
    ScheduledExecutorService apart = leases;
    if (apart != null) {
      apart.shutdown(); // no interrupt: H2 closes its file when a writing thread is interrupted
    }
    timer.stop();
    handlers.shutdownNow();
  }
}
