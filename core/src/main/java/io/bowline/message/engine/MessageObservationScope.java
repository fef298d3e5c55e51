// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.Received;
import org.jspecify.annotations.Nullable;

/**
 * Runs the work on one message of a shared transaction with that message's observation and logging
 * context. It is valid on the handler's thread, during the call.
 */
public abstract class MessageObservationScope {
  private static final ThreadLocal<@Nullable MessageObservationScope> CURRENT = new ThreadLocal<>();

  /** Work on one message. */
  public interface Work {
    void run() throws Exception;
  }

  protected MessageObservationScope() {}

  /**
   * Runs work for one message of a shared transaction, which then counts as handled and not as
   * skipped.
   */
  public abstract void run(Received message, Work work) throws Exception;

  /** Marks the start of a handler call on this thread, or its end if the argument is null. */
  public static void set(@Nullable MessageObservationScope scope) {
    CURRENT.set(scope);
  }

  /**
   * The scope of the call that runs on this thread.
   *
   * @throws IllegalStateException unless its messages share a transaction
   */
  public static MessageObservationScope current() {
    MessageObservationScope scope = CURRENT.get();
    if (scope == null) {
      throw new IllegalStateException("No call whose messages share a transaction is running");
    }
    return scope;
  }
}
