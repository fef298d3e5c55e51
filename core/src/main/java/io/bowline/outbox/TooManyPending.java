// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

/**
 * A message was not appended to an outbox, because too many are waiting: roll the transaction back,
 * and ask the caller to retry later. The JDBC outbox throws the subclass {@code OutboxFull}.
 */
public class TooManyPending extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** A refusal by the outbox of this name, in which at most {@code max} messages may wait. */
  public TooManyPending(String outbox, long max) {
    super(
        "Appending to outbox "
            + outbox
            + " was refused, since "
            + max
            + " messages or more are waiting: check that a relay is running and the broker is"
            + " available, or raise maxPending");
  }
}
