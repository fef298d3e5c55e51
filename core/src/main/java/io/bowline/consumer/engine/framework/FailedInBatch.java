// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.framework;

import io.bowline.engine.LogSafeText;
import java.util.Objects;

/**
 * Thrown by a batch handler that has processed all messages before a certain one, and failed at
 * that one. The earlier messages are acknowledged, and the cause counts as a failure of that one
 * alone.
 */
public final class FailedInBatch extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String failedMessageId;
  private final String failedMessagePosition;

  /** Reports that the batch failed at the message with this id and position in its lane. */
  public FailedInBatch(String failedMessageId, String failedMessagePosition, Throwable cause) {
    super(
        "The batch failed at message " + LogSafeText.formatName(failedMessageId) + ": " + cause,
        cause,
        true,
        false);
    this.failedMessageId = failedMessageId;
    this.failedMessagePosition = failedMessagePosition;
  }

  /** Whether this is the message that failed. */
  public boolean isFailedMessage(String id, String position) {
    return this.failedMessageId.equals(id) && this.failedMessagePosition.equals(position);
  }

  /** The exception of the message at which the batch failed. */
  public Throwable failure() {
    return Objects.requireNonNull(getCause());
  }
}
