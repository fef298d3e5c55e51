// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.store;

import io.bowline.testkit.Patience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;

/** Runs the tasks of a kit on several threads at once. */
public final class ConcurrentTaskRunner {
  private ConcurrentTaskRunner() {}

  /** A task that runs on one of several threads, and receives the index of its thread, from 0. */
  public interface IndexedCallable<T> {
    T run(int threadIndex) throws Exception;
  }

  /** A task without a result. */
  public interface IndexedRunnable {
    void run(int threadIndex) throws Exception;
  }

  /**
   * Runs each task on its own thread, and returns their results in the order of their numbers.
   *
   * @throws ExecutionException with the failure of a task; the others are interrupted
   * @throws TimeoutException if a task hangs
   */
  public static <T> List<T> callAll(int threadCount, IndexedCallable<T> task)
      throws ExecutionException, InterruptedException, TimeoutException {
    return callAll(threadCount, Patience.limit(), task);
  }

  /**
   * Runs the task on several threads and returns the results. Each result is awaited for twice the
   * given time, so that a wait inside a task times out first.
   */
  public static <T> List<T> callAll(int threadCount, Duration waitLimit, IndexedCallable<T> task)
      throws ExecutionException, InterruptedException, TimeoutException {
    ExecutorService threads = Executors.newFixedThreadPool(threadCount);
    try {
      List<Future<T>> running =
          IntStream.range(0, threadCount).mapToObj(i -> threads.submit(() -> task.run(i))).toList();
      List<T> results = new ArrayList<>();
      for (Future<T> one : running) {
        results.add(one.get(2 * waitLimit.toMillis(), TimeUnit.MILLISECONDS));
      }
      return results;
    } finally {
      threads.shutdownNow();
    }
  }

  /** Runs each task on its own thread, and returns the elements of all results in one list. */
  public static <T> List<T> callAllAndFlatten(int threadCount, IndexedCallable<List<T>> task)
      throws Exception {
    return callAll(threadCount, task).stream().flatMap(List::stream).toList();
  }

  /** Runs each step on its own thread, and returns when all have ended. */
  public static void run(int threadCount, IndexedRunnable step) throws Exception {
    callAll(
        threadCount,
        number -> {
          step.run(number);
          return true;
        });
  }
}
