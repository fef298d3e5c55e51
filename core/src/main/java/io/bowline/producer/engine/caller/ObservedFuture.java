// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.caller;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The future of a handler's send, or a stage of it. It reports when the handler takes a failure
 * upon itself: by waiting for the result, or by a stage that can recover.
 */
final class ObservedFuture<T> extends CompletableFuture<T> {
  private volatile Runnable onSeen;

  /** False for a batch, whose failures are in its value, where no recovery gets them. */
  private final boolean failsWithSend;

  ObservedFuture(Runnable onSeen, boolean failsWithSend) {
    this.onSeen = onSeen;
    this.failsWithSend = failsWithSend;
  }

  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    return new ObservedFuture<>(onSeen, failsWithSend);
  }

  /** The result is also a stage of the send that the step returns. */
  @Override
  public <U> CompletableFuture<U> thenCompose(
      Function<? super T, ? extends CompletionStage<U>> step) {
    if (!failsWithSend) {
      return super.thenCompose(step);
    }
    Objects.requireNonNull(step);
    SeenLink link = new SeenLink(onSeen);
    CompletableFuture<U> composed =
        super.thenCompose(value -> {
          CompletionStage<U> next = step.apply(value);
          if (next instanceof ObservedFuture<?> send && send.failsWithSend) {
            link.redirectTo(send.onSeen);
          }
          return next;
        });
    if (composed instanceof ObservedFuture<?> observed) {
      observed.onSeen = link;
    }
    return composed;
  }

  /** A wait that has timed out has seen nothing. */
  private void reportIfDone() {
    if (isDone()) {
      onSeen.run();
    }
  }

  private void reportRecovery() {
    if (failsWithSend) {
      onSeen.run();
    }
  }

  @Override
  public T join() {
    try {
      return super.join();
    } finally {
      reportIfDone();
    }
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    try {
      return super.get();
    } finally {
      reportIfDone();
    }
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    try {
      return super.get(timeout, unit);
    } finally {
      reportIfDone();
    }
  }

  @Override
  public <U> CompletableFuture<U> handle(BiFunction<? super T, Throwable, ? extends U> step) {
    onSeen.run();
    return super.handle(step);
  }

  @Override
  public <U> CompletableFuture<U> handleAsync(BiFunction<? super T, Throwable, ? extends U> step) {
    onSeen.run();
    return super.handleAsync(step);
  }

  @Override
  public <U> CompletableFuture<U> handleAsync(
      BiFunction<? super T, Throwable, ? extends U> step, Executor executor) {
    onSeen.run();
    return super.handleAsync(step, executor);
  }

  @Override
  public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> step) {
    reportRecovery();
    return super.exceptionally(step);
  }

  @Override
  public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> step) {
    reportRecovery();
    return super.exceptionallyAsync(step);
  }

  @Override
  public CompletableFuture<T> exceptionallyAsync(
      Function<Throwable, ? extends T> step, Executor executor) {
    reportRecovery();
    return super.exceptionallyAsync(step, executor);
  }

  @Override
  public CompletableFuture<T> exceptionallyCompose(
      Function<Throwable, ? extends CompletionStage<T>> step) {
    reportRecovery();
    return super.exceptionallyCompose(step);
  }

  @Override
  public CompletableFuture<T> exceptionallyComposeAsync(
      Function<Throwable, ? extends CompletionStage<T>> step) {
    reportRecovery();
    return super.exceptionallyComposeAsync(step);
  }

  @Override
  public CompletableFuture<T> exceptionallyComposeAsync(
      Function<Throwable, ? extends CompletionStage<T>> step, Executor executor) {
    reportRecovery();
    return super.exceptionallyComposeAsync(step, executor);
  }
}
