// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

/**
 * A producer that a benchmark measures. Used by one thread at a time; reports every outcome to its
 * outcome counter.
 */
interface ProducerUnderTest extends AutoCloseable {

  /** Sends a message without waiting for its confirm; waits while the window is full. */
  void send(String topic, String key, byte[] body) throws Exception;

  /** Sends the messages that {@link #send} has only collected. */
  default void sendCollected() {}

  /** Sends a message and waits for its confirm, without counting the outcome. */
  void sendAndWait(String topic, String key, byte[] body) throws Exception;

  @Override
  void close();

  /** Opens a producer for one measurement. */
  @FunctionalInterface
  interface Opener {
    ProducerUnderTest open(SendOutcomeCounter tally) throws Exception;
  }
}
