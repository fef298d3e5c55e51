// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.StoredKeys;
import io.bowline.transport.Subscription;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.Set;

/**
 * Intercepts the method calls of a transport, a retry store or a data source, and those of the
 * subscriptions, retry store views and connections that it returns.
 */
@FunctionalInterface
public interface CallInterceptor {
  Set<Class<?>> INTERCEPTED_RETURN_TYPES =
      Set.of(Subscription.class, RetryQueues.class, StoredKeys.class, Connection.class);

  /** The intercepted call. */
  interface Invocation {
    Object proceed() throws Throwable;
  }

  /**
   * Runs in place of each method of the wrapped object, and returns the result for the caller.
   * Proceeding with the call runs the real method.
   */
  Object intercept(String method, Invocation call) throws Throwable;

  /** Returns a proxy of the target that passes each method call through this interceptor. */
  default <T> T wrap(Class<T> type, Object target) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          try {
            Object result = intercept(method.getName(), () -> method.invoke(target, arguments));
            Class<?> returned = method.getReturnType();
            return INTERCEPTED_RETURN_TYPES.contains(returned) ? wrap(returned, result) : result;
          } catch (InvocationTargetException failure) {
            throw failure.getCause() == null ? failure : failure.getCause();
          }
        };
    ClassLoader loader = CallInterceptor.class.getClassLoader();
    return type.cast(Proxy.newProxyInstance(loader, new Class<?>[] {type}, handler));
  }
}
