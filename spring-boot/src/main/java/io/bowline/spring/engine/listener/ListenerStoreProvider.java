// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.ConsumerBuilder;

/** Gives consumers their gap store and attempt store, in the service's database. */
public interface ListenerStoreProvider {
  /**
   * Fails if it cannot provide the stores of a listener.
   *
   * @param storesDescription names them, as the subject of a sentence
   * @param needsAttemptStore whether the listener has an attempt store
   */
  void requireAvailable(String storesDescription, boolean needsAttemptStore);

  /**
   * Gives the builder the gap store and the attempt store, as far as the listener has asked for
   * them.
   */
  void applyTo(ConsumerBuilder builder, boolean needsGapStore, boolean needsAttemptStore);
}
