// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

/**
 * Thrown by a handler that cannot process any message now, for a reason outside the message: its
 * database is down, full or read-only, or another process is handling the same message. The message
 * is kept and retried after the back-off of {@link ConsumerBuilder#retry}, without limit and
 * without using up an attempt; later messages of its key wait. {@link ReliableConsumer#health} is
 * DEGRADED until a call succeeds. The message never goes to the dead letters, so throw this only if
 * no other message would succeed either, or if this one will succeed later. A message that waits
 * for another one of its key throws {@link OutOfTurn} instead.
 */
public final class Postponed extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Creates the exception with a reason, which is logged. */
  public Postponed(String reason) {
    super(reason);
  }

  /** Creates the exception with a reason and the failure that caused it. */
  public Postponed(String reason, Throwable cause) {
    super(reason, cause);
  }
}
