// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.TracingAgent;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The daemon threads of a producer. Their queues are bounded by the send window. */
public final class SendThreads {
  private static final Logger log = LoggerFactory.getLogger(SendThreads.class);
  private static final int LOOKUP_THREADS = 4;

  /** So many lookups of new topics may hang before another one has to wait. */
  private static final int FIRST_LOOKUP_THREADS = 64;

  /** The idle time that ends a lookup thread, so that periodic lookups do not keep one for ever. */
  private static final long LOOKUP_IDLE_MILLIS = 200;

  private final Machine machine;
  private final ExecutorService progressExecutor;
  private final BatchingExecutor<Runnable> progressTasks;
  private final ExecutorService completionExecutor;
  private final ThreadPoolExecutor lookupExecutor;
  private final ExecutorService firstLookupExecutor;
  private final ScheduledExecutorService timer;
  private final Set<ScheduledRetry> scheduledRetries = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Thread callbackThread;

  public SendThreads(Machine machine, String source) {
    this.machine = machine;
    progressExecutor = newPool(1, "bowline-progress-" + source);
    progressTasks = new BatchingExecutor<>(progressExecutor, Runnable::run);
    completionExecutor =
        machine.pool(
            1,
            task -> newCallbackThread(task, source),
            (late, _) -> newCallbackThread(late, source).start());
    lookupExecutor = newPool(LOOKUP_THREADS, "bowline-lookup-" + source);
    lookupExecutor.setKeepAliveTime(LOOKUP_IDLE_MILLIS, TimeUnit.MILLISECONDS);
    firstLookupExecutor = newPool(FIRST_LOOKUP_THREADS, "bowline-lookup-" + source);
    timer = machine.timer(task -> newDaemonThread(task, "bowline-timer-" + source), false);
  }

  private ThreadPoolExecutor newPool(int threads, String name) {
    return machine.pool(
        threads, task -> newDaemonThread(task, name), new ThreadPoolExecutor.DiscardPolicy());
  }

  private Thread newCallbackThread(Runnable task, String source) {
    Thread thread = newDaemonThread(task, "bowline-callbacks-" + source);
    callbackThread = thread;
    return thread;
  }

  private static Thread newDaemonThread(Runnable task, String name) {
    Thread thread = Threads.newDaemon(name, task);
    thread.setUncaughtExceptionHandler(
        (failed, failure) -> log.error("Thread {} failed", failed.getName(), failure));
    return thread;
  }

  /** Runs a task on the progress thread: work that needs a lock, instead of the client's thread. */
  public void runOnProgressThread(Runnable task) {
    progressTasks.add(task);
  }

  /**
   * Completes the callers' futures. It still does after the closing, for results that arrive late.
   */
  Executor completionExecutor() {
    return task -> completionExecutor.execute(TracingAgent.detached(task));
  }

  public void runAfter(long delayNanos, Runnable task) {
    var _ = timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
  }

  /** Runs a retry after this delay, or earlier by {@link #runRetriesNow}. */
  public void scheduleRetry(long delayNanos, Runnable task) {
    ScheduledRetry one = new ScheduledRetry(task);
    scheduledRetries.add(one);
    runAfter(delayNanos, one);
  }

  /** Runs all waiting retries now. */
  public void runRetriesNow() {
    List.copyOf(scheduledRetries).forEach(timer::execute);
  }

  /** A retry that runs once, by its timer or by {@link #runRetriesNow}. */
  private final class ScheduledRetry implements Runnable {
    private final Runnable task;

    ScheduledRetry(Runnable task) {
      this.task = task;
    }

    @Override
    public void run() {
      if (scheduledRetries.remove(this)) {
        task.run();
      }
    }
  }

  /** Runs the first lookups of topics, for which callers wait. */
  public Executor firstLookupExecutor() {
    return firstLookupExecutor;
  }

  /** Runs calls that may block, other than the first lookups of topics. */
  public Executor lookupExecutor() {
    return lookupExecutor;
  }

  /** Waits for the result of a lookup. */
  public <T> T awaitResult(CompletableFuture<T> lookup, Duration timeout)
      throws InterruptedException, ExecutionException, TimeoutException {
    return machine.get(lookup, timeout);
  }

  /** Ends the threads after all futures are complete; false if that was done before. */
  public boolean close(long timeoutNanos) {
    if (timer.isShutdown()) {
      return false;
    }
    timer.shutdownNow();
    lookupExecutor.shutdown();
    firstLookupExecutor.shutdown();
    progressExecutor.shutdown();
    awaitTermination(progressExecutor, timeoutNanos);
    completionExecutor.shutdown();
    if (Thread.currentThread() != callbackThread) {
      awaitTermination(completionExecutor, timeoutNanos);
    }
    return true;
  }

  private static void awaitTermination(ExecutorService pool, long timeoutNanos) {
    if (!Threads.awaitTermination(pool, timeoutNanos) && !Thread.currentThread().isInterrupted()) {
      log.warn("Tasks of {} are still running after the closing", pool);
    }
  }
}
