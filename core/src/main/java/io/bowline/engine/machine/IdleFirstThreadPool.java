// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.machine;

import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TransferQueue;

/**
 * A pool that passes a task to an idle thread if it has one. Its superclass starts a new thread for
 * each task until it has its full size. A task for which no thread can be started stays queued.
 */
final class IdleFirstThreadPool extends ThreadPoolExecutor {
  private final TransferQueue<Runnable> tasks;
  private final RetryingThreadStarter threadStarter = new RetryingThreadStarter(this);

  IdleFirstThreadPool(
      int threads,
      int idleSeconds,
      TransferQueue<Runnable> tasks,
      ThreadFactory factory,
      RejectedExecutionHandler rejectionHandler) {
    super(threads, threads, idleSeconds, TimeUnit.SECONDS, tasks, factory, rejectionHandler);
    this.tasks = tasks;
    setThreadFactory(threadStarter.withStartRetry(factory));
    allowCoreThreadTimeOut(true);
  }

  @Override
  public void execute(Runnable task) {
    if (isShutdown()) {
      getRejectedExecutionHandler().rejectedExecution(task, this);
    } else if (!tasks.tryTransfer(task)) {
      tasks.add(task);
      if (isShutdown() && remove(task)) {
        getRejectedExecutionHandler().rejectedExecution(task, this);
      } else {
        threadStarter.startThread();
      }
    }
  }
}
