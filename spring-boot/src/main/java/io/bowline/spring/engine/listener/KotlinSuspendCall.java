// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import kotlin.ResultKt;
import kotlin.Unit;
import kotlin.coroutines.Continuation;
import kotlin.coroutines.CoroutineContext;
import kotlin.coroutines.EmptyCoroutineContext;
import kotlin.coroutines.intrinsics.IntrinsicsKt;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;

/** One call of a {@code suspend fun}. Needs only Kotlin's standard library. */
final class KotlinSuspendCall implements Continuation<Object> {
  private final CompletableFuture<Object> completion = new CompletableFuture<>();

  private KotlinSuspendCall() {}

  static boolean returnsUnit(Method method) {
    return ResolvableType.forMethodParameter(method, method.getParameterCount() - 1)
            .getGeneric()
            .toClass()
        == Unit.class;
  }

  /**
   * Runs the function until it first suspends, and returns a future that completes when its work is
   * done.
   */
  static CompletionStage<?> start(ListenerMethod method, @Nullable Object[] arguments)
      throws Exception {
    KotlinSuspendCall call = new KotlinSuspendCall();
    @Nullable Object[] all = Arrays.copyOf(arguments, arguments.length + 1);
    all[arguments.length] = call;
    return IntrinsicsKt.getCOROUTINE_SUSPENDED().equals(method.invokeDirectly(all))
        ? call.completion
        : Listener.COMPLETED_STAGE;
  }

  @Override
  public CoroutineContext getContext() {
    return EmptyCoroutineContext.INSTANCE;
  }

  @Override
  public void resumeWith(Object result) {
    try {
      if (result != null) { // Spring's proxies resume with null instead of Unit
        ResultKt.throwOnFailure(result);
      }
      completion.complete(Unit.INSTANCE);
    } catch (Throwable failure) { // Kotlin throws checked exceptions too
      completion.completeExceptionally(failure);
    }
  }
}
