// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import org.jspecify.annotations.Nullable;

/** A send that was not confirmed: the cause in a send's future. */
public final class SendException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final Outcome outcome;
  private final String messageId;
  private final int attempts;

  /**
   * Made by a producer, and by tests of code that handles it.
   *
   * @param outcome {@link Outcome#REJECTED} or {@link Outcome#UNKNOWN}
   * @param messageId empty if the message has no id
   * @param attempts how often the message was handed to the broker's client
   * @param reason what was tried, what was seen and what to do
   * @param cause what the transport reported; null for none
   */
  public SendException(
      Outcome outcome, String messageId, int attempts, String reason, @Nullable Throwable cause) {
    super(reason, cause);
    this.outcome = outcome;
    this.messageId = messageId;
    this.attempts = attempts;
  }

  /** {@link Outcome#REJECTED} or {@link Outcome#UNKNOWN}, never {@link Outcome#CONFIRMED}. */
  public Outcome outcome() {
    return outcome;
  }

  /** Whether the broker refused the message: it is not stored, and a retry cannot help. */
  public boolean isRefused() {
    return outcome == Outcome.REJECTED
        && getCause() instanceof TransportException broker
        && broker.verdict() == Verdict.REFUSED;
  }

  /**
   * The id under which the message was, or would have been, sent; empty if none could be generated,
   * and then nothing was sent.
   */
  public String messageId() {
    return messageId;
  }

  /** How often the message was handed to the broker's client; 0 if never. */
  public int attempts() {
    return attempts;
  }
}
