// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.invocation;

import io.bowline.consumer.AsyncHandler;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.Handler;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.message.Received;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A user's handler of any kind, as the engine calls it. Thread-safe. */
public final class HandlerAdapter {
  /** The most threads that call asynchronous handlers. */
  public static final int MAX_CALLING_THREADS = 16;

  private final Invoker invoker;
  private final CompletionMode completionMode;
  private final int maxBatchSize;
  private final BatchGrouping grouping;

  /** Whether a call ends when the handler returns, or later. */
  public enum CompletionMode {
    /** The call ends when the handler returns, and occupies its thread until then. */
    BLOCKING,
    /** The call ends when the handler's {@code CompletionStage} completes. */
    ASYNC
  }

  /** Which messages may be in one call. */
  private enum BatchGrouping {
    ONE_KEY,
    ACROSS_KEYS,
    /** A call has messages of several keys, and the user's code gets one message at a time. */
    SHARED_TRANSACTION
  }

  @FunctionalInterface
  interface Invoker {
    @Nullable CompletionStage<?> invokeHandler(HandlerInvocation call) throws Exception;
  }

  private HandlerAdapter(Invoker invoker, CompletionMode completionMode, int maxBatchSize) {
    this(invoker, completionMode, maxBatchSize, BatchGrouping.ONE_KEY);
  }

  private HandlerAdapter(
      Invoker invoker, CompletionMode completionMode, int maxBatchSize, BatchGrouping grouping) {
    this.grouping = grouping;
    this.invoker = invoker;
    this.completionMode = completionMode;
    this.maxBatchSize = maxBatchSize;
  }

  public static HandlerAdapter ofBlockingHandler(Handler handler) {
    return new HandlerAdapter(
        call -> {
          handler.handle(call.firstMessage.messageForNextAttempt());
          return null;
        },
        CompletionMode.BLOCKING,
        1);
  }

  public static HandlerAdapter ofAsyncHandler(AsyncHandler handler) {
    return new HandlerAdapter(
        call -> {
          Received message = call.firstMessage.messageForNextAttempt();
          return requireStage(handler.handle(message), message);
        },
        CompletionMode.ASYNC,
        1);
  }

  public static HandlerAdapter ofBatchHandler(int maxBatchSize, BatchHandler handler) {
    return new HandlerAdapter(
        call -> {
          handler.handle(call.messagesForHandler());
          return null;
        },
        CompletionMode.BLOCKING,
        maxBatchSize);
  }

  /** Returns a copy whose batches may have messages of several keys. */
  public HandlerAdapter acrossKeys() {
    return new HandlerAdapter(invoker, completionMode, maxBatchSize, BatchGrouping.ACROSS_KEYS);
  }

  /** A blocking call of batches across keys, whose messages share a transaction. */
  static HandlerAdapter sharingTransactions(int maxBatchSize, Invoker invoker) {
    return new HandlerAdapter(
        invoker, CompletionMode.BLOCKING, maxBatchSize, BatchGrouping.SHARED_TRANSACTION);
  }

  /**
   * Returns a copy during whose calls the user's code can reach these checks as the {@link
   * HandlerCallContext}.
   */
  public HandlerAdapter withChecks(
      Function<HandlerInvocation, HandlerCallContext.CallingConsumer> checks) {
    Invoker checked =
        call -> {
          HandlerCallContext.CallingConsumer consumer = checks.apply(call);
          HandlerCallContext.set(consumer);
          try {
            CompletionStage<?> completion = invoker.invokeHandler(call);
            consumer.recordHandlerReturned();
            return completion;
          } finally {
            HandlerCallContext.set(null);
          }
        };
    return new HandlerAdapter(checked, completionMode, maxBatchSize, grouping);
  }

  /** Returns a copy whose calls go through a wrapper. */
  HandlerAdapter wrappedBy(UnaryOperator<Invoker> wrapper) {
    return new HandlerAdapter(wrapper.apply(invoker), completionMode, maxBatchSize, grouping);
  }

  public boolean isAcrossKeys() {
    return grouping != BatchGrouping.ONE_KEY;
  }

  public boolean isSharingTransactions() {
    return grouping == BatchGrouping.SHARED_TRANSACTION;
  }

  /** Checks that the handler returned a stage. */
  static CompletionStage<?> requireStage(@Nullable CompletionStage<?> stage, Received message) {
    if (stage == null) {
      throw new IllegalStateException(
          "The handler returned null instead of a stage, so that nothing says when it is done: "
              + message);
    }
    return stage;
  }

  public CompletionMode completionMode() {
    return completionMode;
  }

  /** How many threads this handler needs. */
  public int threadCount(int maxRunningCalls) {
    return completionMode == CompletionMode.BLOCKING
        ? maxRunningCalls
        : Math.min(maxRunningCalls, MAX_CALLING_THREADS);
  }

  /** The most messages of one call. */
  public int maxBatchSize() {
    return maxBatchSize;
  }

  /** Calls the handler; returns the stage that ends the call, or null if it has ended. */
  public @Nullable CompletionStage<?> invokeHandler(HandlerInvocation call) throws Exception {
    return invoker.invokeHandler(call);
  }
}
