// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A pool of simulated threads. It extends ThreadPoolExecutor only to have that type, and uses none
 * of its threads.
 */
final class SimulatedThreadPool extends ThreadPoolExecutor {
  private final SimulatedMachine machine;

  private final boolean dropsTasksAfterShutdown;
  private final Queue<Runnable> queue = new ArrayDeque<>();
  private int runningTasks;
  private boolean shutdown;

  SimulatedThreadPool(
      SimulatedMachine machine, int maxThreads, RejectedExecutionHandler afterShutdownPolicy) {
    super(maxThreads, maxThreads, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>());
    this.machine = machine;

    this.dropsTasksAfterShutdown = afterShutdownPolicy instanceof ThreadPoolExecutor.DiscardPolicy;
  }

  @Override
  public void execute(Runnable task) {
    if (!shutdown) {
      queue.add(task);
      startNextTask();
    } else if (!dropsTasksAfterShutdown) {
      machine.start(task, machine.name);
    }
  }

  @Override
  public void setMaximumPoolSize(int threads) {
    super.setMaximumPoolSize(threads);
    while (runningTasks < threads && !queue.isEmpty()) {
      startNextTask();
    }
  }

  @Override
  public int getPoolSize() {
    return runningTasks;
  }

  private void startNextTask() {
    Runnable task = runningTasks < getMaximumPoolSize() ? queue.poll() : null;
    if (task != null) {
      runningTasks++;
      machine.start(() -> runThenStartNext(task), machine.name);
    }
  }

  private void runThenStartNext(Runnable task) {
    try {
      task.run();
    } finally {
      runningTasks--;
      startNextTask();
    }
  }

  @Override
  public void shutdown() {
    shutdown = true;
  }

  @Override
  public List<Runnable> shutdownNow() {
    shutdown = true;
    List<Runnable> left = List.copyOf(queue);
    queue.clear();
    return left;
  }

  @Override
  public boolean isShutdown() {
    return shutdown;
  }

  @Override
  public boolean isTerminated() {
    return shutdown && runningTasks == 0 && queue.isEmpty();
  }

  /** Returns at once; running tasks continue in virtual time. */
  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    return true;
  }
}
