// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

/**
 * A handler that skips what one group has processed. If it served two groups of a topic, each would
 * skip the messages of the other, so consumers announce themselves. Thread-safe.
 */
public interface DeduplicatingHandler {

  /**
   * Registers a consumer that is about to start with this handler.
   *
   * @return what is called when that consumer has ended, or has failed to start; possibly twice
   * @throws IllegalStateException if it must not start
   */
  Runnable registerConsumer(String topic, String group);

  /** Whether the handler defers messages until later ones of their key have been handled. */
  default boolean canReorder() {
    return false;
  }

  /** Whether its consumer can have a retry store, in the handler's own database. */
  default boolean allowsRetryStore() {
    return !canReorder();
  }

  /** The database in which the handler records processed messages. */
  RequiredStore database();
}
