// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.UndeclaredThrowableException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Finds the failure inside the wrappers of futures, reflection and proxies. */
public final class HandlerFailureUnwrapper {
  /** How deep the causes of a failure are followed, since they may form a cycle. */
  private static final int MAX_CAUSE_DEPTH = 16;

  private HandlerFailureUnwrapper() {}

  public static Throwable unwrap(Throwable thrown) {
    Throwable failure = thrown;
    for (int depth = 0; depth < MAX_CAUSE_DEPTH && isWrapper(failure); depth++) {
      Throwable cause = failure.getCause();
      if (cause == null) {
        break;
      }
      failure = cause;
    }
    return failure;
  }

  private static boolean isWrapper(Throwable failure) {
    return failure instanceof CompletionException
        || failure instanceof ExecutionException
        || failure instanceof InvocationTargetException
        || failure instanceof UndeclaredThrowableException;
  }
}
