// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.outbox.TooManyPending;

/**
 * A message was not appended, because too many are waiting: roll the transaction back, and ask the
 * caller to retry later.
 */
public final class OutboxFull extends TooManyPending {
  private static final long serialVersionUID = 1;

  /**
   * A refusal by the outbox of this name, in which at most {@code maxPending} messages may wait.
   */
  public OutboxFull(String outbox, long maxPending) {
    super(outbox, maxPending);
  }
}
