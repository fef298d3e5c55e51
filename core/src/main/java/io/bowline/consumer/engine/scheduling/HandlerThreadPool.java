// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import io.bowline.engine.InheritedThreadContext;
import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.machine.TracingAgent;
import io.bowline.inbox.engine.HandlerCallContext;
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
public final class HandlerThreadPool {
  private static final Logger log = LoggerFactory.getLogger(HandlerThreadPool.class);

  /** How long a thread sleeps after running out of memory, before it tries again. */
  private static final long OUT_OF_MEMORY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The instance to which the current thread belongs, if it is a handler thread. */
  private static final ThreadLocal<HandlerThreadPool> CURRENT_THREAD_OWNER = new ThreadLocal<>();

  private final Machine machine;
  private final String threadNameSuffix;
  private final ThreadPoolExecutor handlerPool;
  private final ConsumerTimer timer;
  private final InheritedThreadContext contextOfStart = new InheritedThreadContext();
  private volatile @Nullable ScheduledExecutorService leaseTimer;
  private final AtomicInteger waitingTaskCount = new AtomicInteger();
  private volatile boolean isShrinking;

  /**
   * Creates the pool of one consumer.
   *
   * @param threadFactory creates the threads for handlers
   */
  public HandlerThreadPool(
      Machine machine, String threadNameSuffix, int concurrency, ThreadFactory threadFactory) {
    this.machine = machine;
    this.threadNameSuffix = threadNameSuffix;
    handlerPool =
        machine.pool(
            concurrency,
            task ->
                configureDaemonThread(
                    newThread(threadFactory, () -> runAsHandlerThread(task)),
                    "bowline-handler-" + threadNameSuffix),
            new ThreadPoolExecutor.DiscardPolicy());
    timer = new ConsumerTimer(machine);
  }

  /**
   * Any thread can make the pool grow, such as that of an operator's request, and must not pass its
   * login on. A handler thread between two calls has the right context, which saves a thread start.
   */
  private Thread newThread(ThreadFactory factory, Runnable task) {
    return ownsCurrentThread() && !HandlerCallContext.isInCall()
        ? factory.newThread(task)
        : contextOfStart.newThread(factory, task);
  }

  private static Thread configureDaemonThread(Thread thread, String name) {
    thread.setName(name);
    thread.setDaemon(true);
    thread.setUncaughtExceptionHandler(
        (who, failure) -> log.error("Thread {} failed", who.getName(), failure));
    return thread;
  }

  private void runAsHandlerThread(Runnable task) {
    CURRENT_THREAD_OWNER.set(this);
    TracingAgent.suppressed(task).run(); // the agent traces only observed calls
  }

  /** Runs a task soon, even if no thread or no memory is available at this moment. */
  public void execute(Runnable task) {
    Runnable counted =
        () -> {
          waitingTaskCount.decrementAndGet();
          task.run();
        };
    waitingTaskCount.incrementAndGet();
    executeYielding(counted);
  }

  /** Changes the number of threads. A surplus thread ends after its current task. */
  public synchronized void resize(int threads) {
    handlerPool.setMaximumPoolSize(Math.max(threads, handlerPool.getMaximumPoolSize()));
    handlerPool.setCorePoolSize(threads);
    handlerPool.setMaximumPoolSize(threads);
    isShrinking = true;
  }

  /** Whether long tasks must end, so that the pool can shrink to its size. */
  public boolean hasSurplusThreads() {
    if (!isShrinking) {
      return false;
    }
    synchronized (this) {
      isShrinking = handlerPool.getPoolSize() > handlerPool.getMaximumPoolSize();
      return isShrinking;
    }
  }

  /** Whether a task of {@link #execute} waits for a thread. */
  public boolean hasWaitingTask() {
    return waitingTaskCount.get() > 0;
  }

  /** As {@link #execute}, for a long task that ends as soon as {@link #hasWaitingTask}. */
  public void executeYielding(Runnable task) {
    boolean taken = false;
    while (!taken) {
      try {
        handlerPool.execute(task);
        taken = true;
      } catch (OutOfMemoryError _) {
        taken = !sleepAndCheckRunning();
      }
    }
  }

  /** Runs user code on one more thread, and waits at most this long until all latches are open. */
  public void runOnExtraThreadAndWait(
      Runnable task, List<CountDownLatch> completionLatches, Duration timeout) {
    SteadyClock clock = machine.newClock();
    long end = clock.nanos() + timeout.toNanos();
    machine.start(() -> runAsHandlerThread(task), "bowline-handler-" + threadNameSuffix);
    try {
      for (CountDownLatch latch : completionLatches) {
        machine.await(latch, Duration.ofNanos(Math.max(0, end - clock.nanos())));
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Runs a task on a handler thread after a delay. */
  public void runAfter(Duration delay, Runnable task) {
    timer.runAfter(SteadyClock.nanos(delay), () -> execute(task));
  }

  /**
   * Runs a short task at intervals on the timer that all consumers share, independently of
   * handlers.
   */
  public void runPeriodically(Duration period, Runnable check) {
    timer.runPeriodically(period, check);
  }

  /**
   * Runs a task at intervals on a separate thread, for tasks that wait for a store. Only one such
   * task may be registered.
   */
  public void runPeriodicallyOnOwnThread(Duration period, Runnable check) {
    ScheduledExecutorService apart =
        machine.timer(
            task -> configureDaemonThread(new Thread(task), "bowline-lease-" + threadNameSuffix),
            true);
    leaseTimer = apart;
    var _ = Threads.repeat(apart, period, check);
  }

  /** Whether the calling thread runs user code of this consumer. */
  public boolean ownsCurrentThread() {
    return CURRENT_THREAD_OWNER.get() == this;
  }

  /** Waits a moment on the calling thread; false if these threads were stopped. */
  boolean sleepAndCheckRunning() {
    LockSupport.parkNanos(OUT_OF_MEMORY_PAUSE_NANOS);
    return !handlerPool.isShutdown();
  }

  /** Whether running handlers were interrupted. */
  public boolean isStopped() {
    return handlerPool.isShutdown();
  }

  /** Starts nothing more and interrupts running handlers, but not calls to a store. */
  public void stop() {
    ScheduledExecutorService apart = leaseTimer;
    if (apart != null) {
      apart.shutdown(); // no interrupt: H2 closes its file when a writing thread is interrupted
    }
    timer.stop();
    handlerPool.shutdownNow();
  }

  /** Waits after {@link #stop} until all handlers have ended, or the time is over. */
  public void awaitStopped(Duration timeout) {
    Threads.awaitTermination(handlerPool, timeout.toNanos());
  }
}
