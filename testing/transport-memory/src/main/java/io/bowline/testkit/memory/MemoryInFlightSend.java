// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.concurrent.CompletableFuture;

/** A send in flight. Only its first result counts. */
record MemoryInFlightSend(
    Outgoing message,
    MemoryTransport sender,
    long connectionGeneration,
    CompletableFuture<Receipt> result) {

  void fail(Verdict verdict, String reason) {
    result.completeExceptionally(new TransportException(verdict, describeFailure(reason)));
  }

  /** Refuses the send for a fault of the message itself. */
  void refuseMessage(String reason) {
    result.completeExceptionally(TransportException.ofMessage(describeFailure(reason), null));
  }

  private String describeFailure(String reason) {
    return "Sending " + message + " to " + sender + ": " + reason;
  }

  void confirm(long offset) {
    result.complete(
        new Receipt(message.messageId(), message.topic(), message.lane(), Long.toString(offset)));
  }

  /** The size that is compared with the broker's limit. */
  int sizeBytes() {
    int headers =
        message.headers().entrySet().stream()
            .mapToInt(header -> header.getKey().length() + header.getValue().length())
            .sum();
    return message.body().length + headers;
  }
}
