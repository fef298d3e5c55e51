// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

/**
 * A message was not appended, because too many are waiting: roll the transaction back, and ask the
 * caller to retry later.
 */
public final class OutboxFull extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** A refusal by the outbox of this name, in which at most {@code max} messages may wait. */
  public OutboxFull(String outbox, long max) {
    super(
        "Appending to outbox "
            + outbox
            + " was refused, since "
            + max
            + " messages or more are waiting: check that a relay is running and the broker is"
            + " available, or raise maxPending");
  }
}
