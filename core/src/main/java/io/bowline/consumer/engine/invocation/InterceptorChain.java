// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.invocation;

import io.bowline.consumer.AsyncHandler;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.Handler;
import io.bowline.consumer.HandlerInterceptor;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.failure.Deferral;
import io.bowline.message.Received;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a handler of any kind in the user's interceptors. Without any, the handler stays as it is.
 * Thread-safe.
 */
public record InterceptorChain(
    String group, List<HandlerInterceptor> interceptors, HandlerObservations observations) {
  public Handler wrapHandler(Handler handler) {
    return interceptors.isEmpty()
        ? handler
        : message -> runInterceptorsFrom(0, List.of(message), _ -> handler.handle(message));
  }

  public BatchHandler wrapBatchHandler(BatchHandler handler) {
    return interceptors.isEmpty() ? handler : messages -> runInterceptorsFrom(0, messages, handler);
  }

  public AsyncHandler wrapAsyncHandler(AsyncHandler handler) {
    return interceptors.isEmpty() ? handler : message -> interceptAsyncCall(handler, message);
  }

  private CompletionStage<?> interceptAsyncCall(AsyncHandler handler, Received message)
      throws Exception {
    List<CompletionStage<?>> begun = new ArrayList<>(1);
    try {
      runInterceptorsFrom(
          0,
          List.of(message),
          _ -> begun.add(HandlerAdapter.requireStage(handler.handle(message), message)));
      return begun.getFirst();
    } catch (Exception | Error failure) {
      if (begun.isEmpty()) {
        throw failure;
      }
      // The work is running, and a retry must not overlap with it.
      return begun.getFirst().handle((_, _) -> failure).thenCompose(CompletableFuture::failedStage);
    }
  }

  void runInterceptorsFrom(int index, List<Received> messages, BatchHandler handler)
      throws Exception {
    if (index == interceptors.size()) {
      handler.handle(messages);
    } else {
      new InterceptorInvocation(
              group, messages, all -> runInterceptorsFrom(index + 1, all, handler))
          .runInterceptor(interceptors.get(index));
    }
  }

  /** What one interceptor sees of one call. */
  private static final class InterceptorInvocation implements HandlerInterceptor.Invocation {
    private final String group;
    private final List<Received> messages;
    private final BatchHandler restOfChain;
    private final Thread interceptingThread = Thread.currentThread();
    private boolean isProceedForbidden;
    private @Nullable Throwable downstreamFailure;

    InterceptorInvocation(String group, List<Received> messages, BatchHandler restOfChain) {
      this.group = group;
      this.messages = messages;
      this.restOfChain = restOfChain;
    }

    void runInterceptor(HandlerInterceptor interceptor) throws Exception {
      try {
        interceptor.intercept(this);
        if (!isProceedForbidden) {
          throw new IllegalStateException(
              "Interceptor %s returned without calling proceed(), so the message was not handled. To skip a message, return from the handler"
                  .formatted(interceptor.getClass().getName()));
        }
      } catch (Exception thrown) {
        if (!isWrappedDeferral(thrown)) {
          throw thrown;
        }
      } finally {
        isProceedForbidden = true;
      }
      if (downstreamFailure instanceof Error error) {
        throw error;
      }
      if (downstreamFailure != null) {
        throw downstreamFailure instanceof Exception exception
            ? exception
            : new CompletionException(downstreamFailure);
      }
    }

    /**
     * Whether the interceptor has only wrapped the handler's deferral. Many wrap every exception,
     * which must not turn a wait into a dead letter.
     */
    private boolean isWrappedDeferral(Exception thrown) {
      return downstreamFailure != null
          && Deferral.isDeferredByHandler(downstreamFailure)
          && downstreamFailure.equals(thrown.getCause())
          && !Deferral.isDeferredByHandler(thrown)
          && !(thrown instanceof Unprocessable);
    }

    @Override
    public String group() {
      return group;
    }

    @Override
    public List<Received> messages() {
      return messages;
    }

    @Override
    public void proceed() throws Exception {
      if (!Thread.currentThread().equals(interceptingThread) || isProceedForbidden) {
        throw new IllegalStateException(
            "An interceptor may call proceed() only once, on its own thread, before it returns",
            downstreamFailure);
      }
      isProceedForbidden = true;
      try {
        restOfChain.handle(messages);
      } catch (Throwable thrown) {
        downstreamFailure = thrown;
        throw thrown;
      }
    }
  }
}
