// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

/**
 * Thrown by a handler for a message that must be processed after another one of its key, which may
 * be behind it. The message is kept: no attempt is used up, it never goes to the dead letters, and
 * it does not open a circuit breaker. Later messages of the key that are in memory are handled
 * first, in order. The message is retried as soon as one of them succeeds; if none does, after the
 * back-off of {@link ConsumerBuilder#retry}. Messages that arrive meanwhile are handled at once. A
 * batch of one key is retried as a whole, and nothing passes it. The handler is responsible for the
 * order within the key: it must reject whatever is too early.
 *
 * <p>If the message waits in a retry store, later ones are handled only after its back-off. The one
 * that it awaits must be among the key's next 32,000 messages, and within a quarter of {@link
 * ConsumerBuilder#maxInMemory(int, long)}.
 */
public final class OutOfTurn extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Creates the exception, without a stack trace. The reason is logged. */
  public OutOfTurn(String reason) {
    super(reason, null, false, false);
  }
}
