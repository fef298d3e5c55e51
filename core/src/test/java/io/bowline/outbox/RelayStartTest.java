// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.engine.machine.LastingWork;
import io.bowline.message.Message;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.Receipt;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class RelayStartTest {
  @Test
  void aProducerFromTheBuilderOfARelayKeepsItsOwnSettings() throws InterruptedException {
    ScriptedTransport broker = new ScriptedTransport().topic("orders", 1);
    ProducerBuilder builder =
        new ProducerBuilder(broker.connected(), "trades").retry(Retry.attempts(1));
    OutboxStore numbered =
        new EmptyOutbox() {
          @Override
          public boolean numbered() {
            return true;
          }
        };
    OutboxRelay.of(numbered, builder).start().close();

    try (ReliableProducer producer = builder.open()) {
      CompletableFuture<Receipt> send = producer.send(Message.to("orders").key("k").text("a"));
      assertFalse(send.isDone(), send::toString);
      broker.nextSend().fail(Verdict.NOT_STORED);
      Await.until("it is not retried", send::isCompletedExceptionally);
    }
  }

  @Test
  void healthSaysThatARelayIsStartingUntilTheStoreHasAnswered() {
    LastingWork renewal = new LastingWork();
    OutboxStore slow =
        new EmptyOutbox() {
          @Override
          public Standing beat(String relay, Duration lease) {
            renewal.run();
            return super.beat(relay, lease);
          }
        };
    ProducerBuilder producer = new ProducerBuilder(new ScriptedTransport().connected(), "trades");
    try (OutboxRelay relay = OutboxRelay.of(slow, producer).start()) {
      List<String> first = relay.health().reasons();
      renewal.endUninterrupted();
      assertEquals(
          List.of("The relay is starting, and waits for the first answer of the store"), first);
      Await.until("it is up", () -> relay.health().status() == OutboxHealth.Status.UP);
    }
  }
}
