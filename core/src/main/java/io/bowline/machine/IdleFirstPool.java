// SPDX-License-Identifier: Apache-2.0
package io.bowline.machine;

import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TransferQueue;

/**
 * A pool that passes a task to an idle thread if it has one. Its superclass starts a new thread for
 * each task until it has its full size.
 */
final class IdleFirstPool extends ThreadPoolExecutor {
  private final TransferQueue<Runnable> tasks;

  IdleFirstPool(
      int threads,
      int idleSeconds,
      TransferQueue<Runnable> tasks,
      ThreadFactory factory,
      RejectedExecutionHandler late) {
    super(threads, threads, idleSeconds, TimeUnit.SECONDS, tasks, factory, late);
    this.tasks = tasks;
    allowCoreThreadTimeOut(true);
  }

  @Override
  public void execute(Runnable task) {
    if (isShutdown() || !tasks.tryTransfer(task)) {
      TracingAgent.Scope scope = TracingAgent.suppress(); // or the task inherits the caller's trace
      try {
        super.execute(task);
      } finally {
        scope.close();
      }
    }
  }
}
