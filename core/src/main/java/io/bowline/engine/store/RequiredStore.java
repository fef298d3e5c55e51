// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

import java.util.function.IntPredicate;

/** A store without which a consumer cannot finish its messages. Thread-safe. */
public interface RequiredStore {
  /** The name of the store in messages, as in "cannot use its gap store". */
  String name();

  /**
   * Makes a request that changes nothing. It may wait for as long as the store's other calls do.
   *
   * @throws RuntimeException if the store did not answer
   */
  void probe();

  /**
   * Checks the store's settings before a consumer starts, waiting briefly for an answer.
   *
   * @throws IllegalStateException if they are unsafe; not if the store does not answer
   */
  default void checkAtStart() {}

  /**
   * Whether an outage of this store explains why the consumer finishes nothing. Running handlers
   * speak against that: they may be slow, and hold all connections. For the polling thread.
   */
  boolean couldOutageExplainStall(StalledConsumerState stall);

  /**
   * The state of a consumer that finishes nothing.
   *
   * @param handlerRunning whether a handler is running
   * @param awaitingGapSave whether a lane takes no more messages until the gap store has saved it
   * @param isLaneFull which lanes can take no more messages
   */
  record StalledConsumerState(
      boolean handlerRunning, boolean awaitingGapSave, IntPredicate isLaneFull) {}

  /** Whether a listener's messages could share its transactions. It must not wait. */
  default boolean canShareTransactions() {
    return false;
  }

  /** Whether a transaction manager begins the handlers' transactions, so that others can join. */
  default boolean hasTransactionManager() {
    return false;
  }
}
