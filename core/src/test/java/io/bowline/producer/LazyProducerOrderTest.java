// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.LazyTransport;
import java.time.Duration;
import java.util.Collections;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A producer that is opened before its connection orders a key as any other does. */
final class LazyProducerOrderTest {
  @ParameterizedTest
  @CsvSource({"STRICT, true, 3", "PIPELINED, false, 3", "STRICT, false, 1"})
  void aKeyHasAsManySendsInFlightAsTheBrokerAllows(
      Order order, boolean brokerKeepsStrictOrder, int inFlight) throws InterruptedException {
    ScriptedTransport broker = new ScriptedTransport().topic("orders", 1).pipelines();
    if (brokerKeepsStrictOrder) {
      broker.refusesInOrder();
    }
    TransportConfig config = broker.connected().config();
    Connected lazy =
        new Connected(new LazyTransport(config.address(), () -> broker), config, _ -> {});
    ReliableProducer producer =
        new ProducerBuilder(lazy, "shop").order(order).maxBlock(Duration.ofMinutes(2)).open();
    var _ = producer.sendAll(Collections.nCopies(4, Message.to("orders").key("anna")));
    broker.nextSend().confirm(); // a key's first message is always sent alone
    Await.until("the sends are handed over", () -> broker.sendsWaiting() >= inFlight);
    producer.close(Duration.ZERO);
    assertEquals(inFlight, broker.sendsWaiting());
  }
}
