// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * What a new thread inherits from the thread that creates this object: its inheritable
 * thread-locals, such as a login, and its context class loader. Java copies those only when it
 * constructs a thread, so they are kept in a thread that has not started. Thread-safe.
 */
public final class InheritedThreadContext {
  private final ReentrantLock lock = new ReentrantLock();
  private volatile Runnable nextTask = () -> {};
  private volatile Thread unstartedThread = newCarrier();

  private Thread newCarrier() {
    return Threads.newDaemon("bowline-thread-context", () -> nextTask.run());
  }

  /** Constructs a thread that inherits this context, and nothing from the caller. */
  public Thread newThread(ThreadFactory factory, Runnable task) {
    CompletableFuture<Thread> constructed = new CompletableFuture<>();
    lock.lock();
    try {
      if (unstartedThread.getState() != Thread.State.NEW) {
        // The last one ran out of memory before it had a successor, so the context is lost.
        unstartedThread =
            new Thread(null, () -> nextTask.run(), "bowline-thread-context", 0, false);
      }
      nextTask =
          () ->
              complete(
                  constructed,
                  () -> {
                    unstartedThread = newCarrier();
                    return factory.newThread(task);
                  });
      unstartedThread.start();
      return await(constructed);
    } finally {
      nextTask = () -> {};
      lock.unlock();
    }
  }

  /**
   * Runs work in this context and waits for it, so that the threads that it starts inherit the
   * context.
   */
  public <T> T call(String threadName, Supplier<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Thread thread = newThread(Threads.daemonFactory(threadName), () -> complete(result, work));
    thread.setDaemon(Thread.currentThread().isDaemon()); // decides whether they keep the JVM alive
    thread.start();
    return await(result);
  }

  private static <T> void complete(CompletableFuture<T> result, Supplier<T> work) {
    try {
      result.complete(work.get());
    } catch (Throwable failure) {
      result.completeExceptionally(failure);
    }
  }

  private static <T> T await(CompletableFuture<T> result) {
    try {
      return result.join();
    } catch (CompletionException failure) {
      if (failure.getCause() instanceof Error cause) {
        throw cause;
      }
      throw failure.getCause() instanceof RuntimeException cause ? cause : failure;
    }
  }
}
