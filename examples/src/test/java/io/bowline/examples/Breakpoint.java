// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import io.bowline.testkit.engine.broker.CallInterceptor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Follows the calls that a member makes to its broker, retry store and database, and stops it once
 * at one step. Thread-safe.
 */
final class Breakpoint implements CallInterceptor {

  /** The steps of a message that waits in the retry store. */
  enum Step {
    /** It is inserted, and its lane is locked in the store. */
    BEFORE_COMMIT,
    AFTER_COMMIT,
    /** Only one message has been acknowledged since. */
    BEFORE_ACKNOWLEDGEMENT,
    /** Its retry has succeeded, and the handler has not returned. */
    AFTER_EFFECT,
    /** It is deleted but for the commit, and its key is locked in the store. */
    DURING_DELETE;

    boolean followsRetry() {
      return compareTo(AFTER_EFFECT) >= 0;
    }
  }

  private final Step step;
  private final Runnable stop;
  private final AtomicBoolean passed = new AtomicBoolean();
  private final AtomicInteger accepted = new AtomicInteger();
  private final ThreadLocal<String> caller = ThreadLocal.withInitial(() -> "");
  private volatile boolean appended;
  private volatile boolean retried;

  Breakpoint(Step step, Runnable stop) {
    this.step = step;
    this.stop = stop;
  }

  @Override
  public Object intercept(String method, Invocation call) throws Throwable {
    if (method.equals("commit") && caller.get().equals("append")) {
      at(Step.BEFORE_COMMIT);
    } else if (method.equals("commit") && caller.get().equals("delete")) {
      at(Step.DURING_DELETE);
    } else if (method.equals("accept") && appended && accepted.incrementAndGet() > 1) {
      at(Step.BEFORE_ACKNOWLEDGEMENT);
    } else if (method.equals("append")) {
      Object result = as("append", call);
      appended = true;
      at(Step.AFTER_COMMIT);
      return result;
    } else if (method.equals("update") && retried) {
      return as("delete", call);
    }
    return call.proceed();
  }

  private Object as(String operation, Invocation call) throws Throwable {
    caller.set(operation);
    try {
      return call.proceed();
    } finally {
      caller.remove();
    }
  }

  /** The retry of the message has taken effect. */
  void retried() {
    at(Step.AFTER_EFFECT);
    retried = true;
  }

  private void at(Step reached) {
    if (reached == step && !passed.getAndSet(true)) {
      stop.run();
    }
  }
}
