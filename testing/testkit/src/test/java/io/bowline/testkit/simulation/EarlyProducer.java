// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.ForwardingProducer;
import io.bowline.transport.Receipt;
import java.util.concurrent.CompletableFuture;

/** Says that a message is confirmed as soon as it is sent. */
final class EarlyProducer extends ForwardingProducer {
  EarlyProducer(ReliableProducer real) {
    super(real);
  }

  @Override
  public CompletableFuture<Receipt> send(Message message) {
    var _ = super.send(message);
    String id = message.id().orElseThrow();
    return CompletableFuture.completedFuture(new Receipt(id, message.topic(), 0, "?"));
  }
}
