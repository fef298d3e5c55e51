// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import io.bowline.message.Message;
import java.util.Objects;

/**
 * A message that waits in an outbox.
 *
 * @param id its position: within a lane, rows are sent in this order
 * @param number the number of its key, assigned when it was appended; 0 for none
 * @param message the message, with its id
 * @param again whether it was sent before under that number
 */
public record OutboxRow(long id, long number, Message message, boolean again) {
  /**
   * A row that was not sent before, as far as the store knows.
   *
   * @throws IllegalArgumentException if the message has no id, or the number is negative
   */
  public OutboxRow(long id, long number, Message message) {
    this(id, number, message, false);
  }

  /**
   * Validates the row's message and number.
   *
   * @throws IllegalArgumentException if the message has no id, or the number is negative
   */
  public OutboxRow {
    Objects.requireNonNull(message);
    if (message.id().isEmpty() || number < 0) {
      throw new IllegalArgumentException(
          "Row " + id + " of an outbox has a message id, and no negative number: " + message);
    }
  }
}
