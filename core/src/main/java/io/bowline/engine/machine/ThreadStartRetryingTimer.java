// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.machine;

import java.util.concurrent.RunnableScheduledFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A timer that keeps a task for which no thread could be started, and runs no task in the trace of
 * the thread that scheduled it.
 */
final class ThreadStartRetryingTimer extends ScheduledThreadPoolExecutor {
  private final RetryingThreadStarter threadStarter = new RetryingThreadStarter(this);

  /** The task that is being scheduled. The superclass queues it before it starts a thread. */
  private @Nullable ScheduledFuture<?> taskBeingScheduled;

  ThreadStartRetryingTimer(ThreadFactory factory) {
    super(1);
    setThreadFactory(
        threadStarter.withStartRetry(worker -> factory.newThread(TracingAgent.suppressed(worker))));
  }

  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    return scheduleEvenWithoutThread(
        () -> super.schedule(TracingAgent.suppressed(task), delay, unit));
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long initialDelay, long delay, TimeUnit unit) {
    return scheduleEvenWithoutThread(
        () -> super.scheduleWithFixedDelay(task, initialDelay, delay, unit));
  }

  private synchronized ScheduledFuture<?> scheduleEvenWithoutThread(
      Supplier<ScheduledFuture<?>> scheduling) {
    taskBeingScheduled = null;
    try {
      return scheduling.get();
    } catch (OutOfMemoryError noThread) {
      ScheduledFuture<?> task = taskBeingScheduled;
      if (task == null) {
        throw noThread;
      }
      threadStarter.onStartFailed(noThread);
      return task;
    } finally {
      taskBeingScheduled = null;
    }
  }

  @Override
  protected synchronized <V> RunnableScheduledFuture<V> decorateTask(
      Runnable task, RunnableScheduledFuture<V> future) {
    taskBeingScheduled = future;
    return future;
  }
}
