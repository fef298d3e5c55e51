// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.invocation;

import io.bowline.consumer.engine.failure.HandlerFailureUnwrapper;
import io.bowline.consumer.engine.framework.FailedInBatch;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.producer.engine.caller.HandlerSends;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Ends a call only when the direct sends of its handler have ended, and fails it with a failure
 * that the handler has not seen. Thread-safe.
 */
public final class SendAwaitingInvoker implements HandlerAdapter.Invoker {
  private final HandlerAdapter.Invoker handler;
  private final boolean isAsync;

  private SendAwaitingInvoker(HandlerAdapter.Invoker handler, boolean isAsync) {
    this.handler = handler;
    this.isAsync = isAsync;
  }

  public static HandlerAdapter wrap(HandlerAdapter adapter) {
    boolean isAsync = adapter.completionMode() == HandlerAdapter.CompletionMode.ASYNC;
    return adapter.wrappedBy(handler -> new SendAwaitingInvoker(handler, isAsync));
  }

  @Override
  public @Nullable CompletionStage<?> invokeHandler(HandlerInvocation call) throws Exception {
    HandlerSends sends = new HandlerSends();
    CompletionStage<?> stage;
    HandlerSends.set(sends);
    try {
      stage = handler.invokeHandler(call);
      if (stage == null) {
        sends.await();
      }
    } catch (InterruptedException closing) {
      throw closing;
    } catch (Exception failure) {
      if (!isAsync) {
        throw awaitAfterFailure(sends, failure);
      }
      stage = CompletableFuture.failedFuture(failure);
    } finally {
      HandlerSends.set(null);
    }
    return stage != null && sends.hasSent() ? followedBySends(stage, sends) : stage;
  }

  private static Exception awaitAfterFailure(HandlerSends sends, Exception failure) {
    try {
      sends.await();
    } catch (Exception unconfirmed) {
      // The earlier messages of that batch would count as handled.
      if (HandlerFailureUnwrapper.unwrap(failure) instanceof FailedInBatch) {
        return unconfirmed;
      }
    }
    return failure;
  }

  private static CompletionStage<?> followedBySends(CompletionStage<?> stage, HandlerSends sends) {
    CompletableFuture<Void> call = new CompletableFuture<>();
    // Unlike handle, whenComplete does not count as seeing the failure of a send.
    stage.whenComplete((_, failure) -> {
      var _ =
          sends
              .outcome()
              .whenComplete(
                  (_, unconfirmed) -> complete(call, failure == null ? unconfirmed : failure));
    });
    return call;
  }

  private static void complete(CompletableFuture<Void> call, @Nullable Throwable failure) {
    if (failure == null) {
      call.complete(null);
    } else {
      call.completeExceptionally(failure);
    }
  }
}
