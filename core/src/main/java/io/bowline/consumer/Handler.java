// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.message.Codec;
import io.bowline.message.Received;
import io.bowline.message.Undecodable;
import java.util.Objects;

/**
 * Processes one message. Called by several threads, but messages of one key are processed one at a
 * time and in order. A message may be delivered more than once: after a crash, or when a lane
 * moves.
 */
@FunctionalInterface
public interface Handler {

  /**
   * Processes a message. If it returns, the message is acknowledged. If it throws anything,
   * including an {@link Error} or {@link InterruptedException}, the message is retried, unless
   * {@link ConsumerBuilder#fatal} names the class. A handler is interrupted only when its consumer
   * closes; then its result is ignored, and the message is delivered again.
   *
   * @throws Unprocessable if a retry cannot help: the message is dead-lettered at once
   * @throws Undecodable if a {@link Codec} cannot read the body: it is dead-lettered at once
   * @throws Exception if processing failed
   */
  void handle(Received message) throws Exception;

  /**
   * A handler of decoded values. If the codec cannot read the body, the message is dead-lettered at
   * once.
   */
  static <T> Handler typed(Codec<T> codec, Typed<T> work) {
    Objects.requireNonNull(codec);
    Objects.requireNonNull(work);
    return message -> work.handle(message.body(codec), message);
  }

  /** Processes the value of one message, as {@link Handler} does. */
  @FunctionalInterface
  interface Typed<T> {

    /**
     * Processes a value.
     *
     * @param message has the key, the origin and the number of this attempt
     * @throws Unprocessable if a retry cannot help
     * @throws Exception if processing failed
     */
    void handle(T value, Received message) throws Exception;
  }
}
