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
public final class Concurrently {
  private Concurrently() {}

  /** The task with a number, from 0. */
  public interface Task<T> {
    T run(int number) throws Exception;
  }

  /** A task without a result. */
  public interface Step {
    void run(int number) throws Exception;
  }

  /**
   * Runs each task on its own thread, and returns their results in the order of their numbers.
   *
   * @throws ExecutionException with the failure of a task; the others are interrupted
   * @throws TimeoutException if a task hangs
   */
  public static <T> List<T> callAll(int tasks, Task<T> task)
      throws ExecutionException, InterruptedException, TimeoutException {
    return callAll(tasks, Patience.limit(), task);
  }

  /** Waits for each result for twice the patience, so that a wait within a task ends first. */
  public static <T> List<T> callAll(int tasks, Duration patience, Task<T> task)
      throws ExecutionException, InterruptedException, TimeoutException {
    ExecutorService threads = Executors.newFixedThreadPool(tasks);
    try {
      List<Future<T>> running =
          IntStream.range(0, tasks).mapToObj(i -> threads.submit(() -> task.run(i))).toList();
      List<T> results = new ArrayList<>();
      for (Future<T> one : running) {
        results.add(one.get(2 * patience.toMillis(), TimeUnit.MILLISECONDS));
      }
      return results;
    } finally {
      threads.shutdownNow();
    }
  }

  /** Runs each task on its own thread, and returns the elements of all results in one list. */
  public static <T> List<T> collect(int tasks, Task<List<T>> task) throws Exception {
    return callAll(tasks, task).stream().flatMap(List::stream).toList();
  }

  /** Runs each step on its own thread, and returns when all have ended. */
  public static void run(int steps, Step step) throws Exception {
    callAll(
        steps,
        number -> {
          step.run(number);
          return true;
        });
  }
}
