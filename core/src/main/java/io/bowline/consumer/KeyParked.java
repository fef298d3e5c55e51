// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.engine.LogSafeText;

/**
 * The reason of a dead letter that no handler has processed: an earlier message of its key was
 * dead-lettered, and {@link ConsumerBuilder#parkKey} keeps the order. The dead letter has the name
 * of this class.
 */
public final class KeyParked extends RuntimeException {
  private static final long serialVersionUID = 1;

  /**
   * Creates the reason for a message that follows an earlier one of its key to the dead letters.
   *
   * @param deadLetteredMessageId the id of the message that the key was parked for
   */
  public KeyParked(String deadLetteredMessageId) {
    super(
        "It follows message "
            + LogSafeText.formatName(deadLetteredMessageId)
            + " of its key, which was dead-lettered",
        null,
        false,
        false);
  }
}
