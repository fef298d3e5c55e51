// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import io.bowline.transport.Receipt;
import java.util.Optional;

/**
 * How one send ended.
 *
 * @param messageId the id under which the message was, or would have been, sent; empty if none
 *     could be generated
 * @param outcome how the send ended
 * @param receipt where it is stored; present only if it was confirmed
 * @param failure why it was not confirmed; present only then
 */
public record SendResult(
    String messageId, Outcome outcome, Optional<Receipt> receipt, Optional<SendException> failure) {

  /** The result of a message that was confirmed. */
  public static SendResult of(Receipt receipt) {
    return new SendResult(
        receipt.messageId(), Outcome.CONFIRMED, Optional.of(receipt), Optional.empty());
  }

  /** The result of a message that was not confirmed. */
  public static SendResult of(SendException failure) {
    return new SendResult(
        failure.messageId(), failure.outcome(), Optional.empty(), Optional.of(failure));
  }
}
