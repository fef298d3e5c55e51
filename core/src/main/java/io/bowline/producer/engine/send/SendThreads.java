// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import io.bowline.engine.Threads;
import io.bowline.machine.Machine;
import io.bowline.machine.TracingAgent;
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
  private static final int NEW_TOPIC_THREADS = 64;

  /** The idle time that ends a lookup thread, so that periodic lookups do not keep one for ever. */
  private static final long LOOKUP_IDLE_MILLIS = 200;

  private final Machine machine;
  private final ExecutorService progress;
  private final BatchingExecutor<Runnable> progressTasks;
  private final ExecutorService completions;
  private final ThreadPoolExecutor lookups;
  private final ExecutorService newTopics;
  private final ScheduledExecutorService timer;
  private final Set<Waiting> waiting = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Thread callbacks;

  public SendThreads(Machine machine, String source) {
    this.machine = machine;
    progress = pool(1, "bowline-progress-" + source);
    progressTasks = new BatchingExecutor<>(progress, Runnable::run);
    completions =
        machine.pool(
            1, task -> callbacks(task, source), (late, pool) -> callbacks(late, source).start());
    lookups = pool(LOOKUP_THREADS, "bowline-lookup-" + source);
    lookups.setKeepAliveTime(LOOKUP_IDLE_MILLIS, TimeUnit.MILLISECONDS);
    newTopics = pool(NEW_TOPIC_THREADS, "bowline-lookup-" + source);
    timer = machine.timer(task -> daemon(task, "bowline-timer-" + source), false);
  }

  private ThreadPoolExecutor pool(int threads, String name) {
    return machine.pool(
        threads, task -> daemon(task, name), new ThreadPoolExecutor.DiscardPolicy());
  }

  private Thread callbacks(Runnable task, String source) {
    Thread thread = daemon(task, "bowline-callbacks-" + source);
    callbacks = thread;
    return thread;
  }

  private static Thread daemon(Runnable task, String name) {
    Thread thread = Threads.daemon(name, task);
    thread.setUncaughtExceptionHandler(
        (failed, failure) -> log.error("Thread {} failed", failed.getName(), failure));
    return thread;
  }

  /** Runs a task on the progress thread: work that needs a lock, instead of the client's thread. */
  public void soon(Runnable task) {
    progressTasks.add(task);
  }

  /**
   * Completes the callers' futures. It still does after the closing, for results that arrive late.
   */
  Executor completions() {
    return task -> completions.execute(TracingAgent.detached(task));
  }

  public void after(long nanos, Runnable task) {
    var unused = timer.schedule(task, nanos, TimeUnit.NANOSECONDS);
  }

  /** Runs a retry after this delay, or earlier by {@link #hurry}. */
  public void again(long nanos, Runnable task) {
    Waiting one = new Waiting(task);
    waiting.add(one);
    after(nanos, one);
  }

  /** Runs all waiting retries now. */
  public void hurry() {
    List.copyOf(waiting).forEach(timer::execute);
  }

  /** A retry that runs once, by its timer or by {@link #hurry}. */
  private final class Waiting implements Runnable {
    private final Runnable task;

    Waiting(Runnable task) {
      this.task = task;
    }

    @Override
    public void run() {
      if (waiting.remove(this)) {
        task.run();
      }
    }
  }

  /** Runs the first lookups of topics, for which callers wait. */
  public Executor newTopics() {
    return newTopics;
  }

  /** Runs calls that may block, other than the first lookups of topics. */
  public Executor lookups() {
    return lookups;
  }

  /** Waits for the result of a lookup. */
  public <T> T get(CompletableFuture<T> lookup, Duration longest)
      throws InterruptedException, ExecutionException, TimeoutException {
    return machine.get(lookup, longest);
  }

  /** Ends the threads after all futures are complete; false if that was done before. */
  public boolean close(long longestNanos) {
    if (timer.isShutdown()) {
      return false;
    }
    timer.shutdownNow();
    lookups.shutdown();
    newTopics.shutdown();
    progress.shutdown();
    await(progress, longestNanos);
    completions.shutdown();
    if (Thread.currentThread() != callbacks) {
      await(completions, longestNanos);
    }
    return true;
  }

  private static void await(ExecutorService pool, long longestNanos) {
    try {
      if (!pool.awaitTermination(longestNanos, TimeUnit.NANOSECONDS)) {
        log.warn("Tasks of {} are still running after the closing", pool);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
