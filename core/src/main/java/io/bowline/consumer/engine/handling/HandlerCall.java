// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.handling;

import io.bowline.consumer.AsyncHandler;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.Handler;
import io.bowline.consumer.engine.held.Call;
import io.bowline.engine.CurrentCall;
import io.bowline.message.Received;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A user's handler of any kind, as the engine calls it. Thread-safe. */
public final class HandlerCall {
  private final Way invoker;
  private final Kind kind;
  private final int maxBatchSize;
  private final Grouping grouping;

  /** Whether a call ends when the handler returns, or later. */
  public enum Kind {
    /** The call ends when the handler returns, and occupies its thread until then. */
    BLOCKING,
    /** The call ends when the handler's {@code CompletionStage} completes. */
    ASYNC
  }

  /** Which messages may be in one call. */
  private enum Grouping {
    ONE_KEY,
    ACROSS_KEYS,
    /** A call has messages of several keys, and the user's code gets one message at a time. */
    SHARED_TRANSACTION
  }

  @FunctionalInterface
  interface Way {
    @Nullable CompletionStage<?> invokeHandler(Call call) throws Exception;
  }

  private HandlerCall(Way invoker, Kind kind, int maxBatchSize) {
    this(invoker, kind, maxBatchSize, Grouping.ONE_KEY);
  }

  private HandlerCall(Way invoker, Kind kind, int maxBatchSize, Grouping grouping) {
    this.grouping = grouping;
    this.invoker = invoker;
    this.kind = kind;
    this.maxBatchSize = maxBatchSize;
  }

  public static HandlerCall ofBlockingHandler(Handler handler) {
    return new HandlerCall(
        call -> {
          handler.handle(call.firstMessage.messageForNextAttempt());
          return null;
        },
        Kind.BLOCKING,
        1);
  }

  public static HandlerCall ofAsyncHandler(AsyncHandler handler) {
    return new HandlerCall(
        call -> {
          Received message = call.firstMessage.messageForNextAttempt();
          return requireStage(handler.handle(message), message);
        },
        Kind.ASYNC,
        1);
  }

  public static HandlerCall ofBatchHandler(int maxBatchSize, BatchHandler handler) {
    return new HandlerCall(
        call -> {
          handler.handle(call.messagesForHandler());
          return null;
        },
        Kind.BLOCKING,
        maxBatchSize);
  }

  /** Returns a copy whose batches may have messages of several keys. */
  public HandlerCall acrossKeys() {
    return new HandlerCall(invoker, kind, maxBatchSize, Grouping.ACROSS_KEYS);
  }

  /** A blocking call of batches across keys, whose messages share a transaction. */
  static HandlerCall sharingTransactions(int maxBatchSize, Way invoker) {
    return new HandlerCall(invoker, Kind.BLOCKING, maxBatchSize, Grouping.SHARED_TRANSACTION);
  }

  /**
   * Returns a copy during whose calls the user's code can reach these checks as the {@link
   * CurrentCall}.
   */
  public HandlerCall withChecks(Function<Call, CurrentCall.Checks> checks) {
    Way checked =
        call -> {
          CurrentCall.set(checks.apply(call));
          try {
            return invoker.invokeHandler(call);
          } finally {
            CurrentCall.set(null);
          }
        };
    return new HandlerCall(checked, kind, maxBatchSize, grouping);
  }

  public boolean isAcrossKeys() {
    return grouping != Grouping.ONE_KEY;
  }

  public boolean isSharingTransactions() {
    return grouping == Grouping.SHARED_TRANSACTION;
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

  public Kind kind() {
    return kind;
  }

  /** The most messages of one call. */
  public int maxBatchSize() {
    return maxBatchSize;
  }

  /** Calls the handler; returns the stage that ends the call, or null if it has ended. */
  public @Nullable CompletionStage<?> invokeHandler(Call call) throws Exception {
    return invoker.invokeHandler(call);
  }
}
