// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ConsumerBuilder;

/** Gives consumers their gap store and attempt store. */
public interface ListenerStoreProvider {
  /**
   * Fails if it cannot provide the stores of a listener.
   *
   * @param storesDescription names them, as the subject of a sentence
   */
  default void requireAvailable(
      String storesDescription, boolean needsGapStore, boolean needsAttemptStore) {}

  /** Whether the stores are in the service's own database, whose tables a listener waits for. */
  default boolean usesServiceDatabase() {
    return true;
  }

  /**
   * Gives the builder the gap store and the attempt store, as far as the listener has asked for
   * them.
   */
  void applyTo(ConsumerBuilder builder, boolean needsGapStore, boolean needsAttemptStore);
}
