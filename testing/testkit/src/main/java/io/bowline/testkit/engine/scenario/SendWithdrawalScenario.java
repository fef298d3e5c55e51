// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.ReceiptFuture;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * A test scenario in which an outbox relay withdraws (cancels) a pending send while the connection
 * that it shares with a producer is down.
 */
public final class SendWithdrawalScenario {
  private SendWithdrawalScenario() {}

  /**
   * Checks that the withdrawn message is not stored, and that all others are stored once.
   *
   * @param failsWhileDisconnected whether the send fails without a connection, and not only when it
   *     would be written
   */
  public static void assertWithdrawnIsNotStored(
      BrokerFixture fixture, boolean failsWhileDisconnected) {
    var way = fixture.proxied().orElseThrow();
    try (BrokerTestEnvironment env = new BrokerTestEnvironment(fixture)) {
      TopicAndGroups place = env.createTopic(1);
      TransportConfig config =
          Patience.config(way.address())
              .properties(fixture.config().properties())
              .confirmTimeout(env.awaitTimeout().multipliedBy(2));
      Connected broker = new Connected(env.connect(config), config, _ -> {});
      ReliableProducer own = new ProducerBuilder(broker, "shop").open();
      env.addCleanup(() -> own.close(Duration.ZERO));
      env.awaitReceipt(own.send(textMessage(place, "own 1")));
      sendThroughOutbox(env, broker, textMessage(place, "relayed 1"));

      // New connections hang in their handshake, so no message is on the wire.
      way.proxy().freeze();
      long connections = way.proxy().connections();
      way.proxy().cutAll();
      CompletableFuture<Receipt> kept = own.send(textMessage(place, "own 2"));
      way.proxy().awaitConnections(connections + 1, env.awaitTimeout());
      WithdrawableSendCallback send = new WithdrawableSendCallback();
      broker
          .transport()
          .handOver(
              new Outgoing("old", place.topic(), 0, "k", Map.of(), "withdrawn".getBytes(UTF_8)),
              send);
      send.withdrawn = true;
      broker.transport().dropWithdrawnSends();
      if (failsWhileDisconnected) {
        env.awaitFailure(send.result);
      }
      way.proxy().forward();

      env.awaitReceipt(kept);
      env.awaitFailure(send.result);
      sendThroughOutbox(env, broker, textMessage(place, "relayed 2"));
      RecordingGroupMember reader = env.startAcceptingMember(place);
      env.awaitTexts(reader, "own 1", "own 2", "relayed 1", "relayed 2");
      assertEquals(
          List.of("own 1", "own 2", "relayed 1", "relayed 2"),
          reader.receivedTexts().stream().filter(text -> !text.isEmpty()).sorted().toList());
    } finally {
      way.proxy().forward();
    }
  }

  /** Simulates one send attempt of an outbox relay, which the test can withdraw. */
  private static final class WithdrawableSendCallback implements SendCallback {
    final ReceiptFuture result = new ReceiptFuture();
    volatile boolean withdrawn;

    @Override
    public void confirmed(Receipt receipt) {
      result.confirmed(receipt);
    }

    @Override
    public void failed(TransportException failure) {
      result.failed(failure);
    }

    @Override
    public boolean isWithdrawable() {
      return true;
    }

    @Override
    public boolean isWithdrawn() {
      return withdrawn;
    }
  }

  private static void sendThroughOutbox(
      BrokerTestEnvironment env, Connected broker, Message message) {
    InMemoryOutboxStore outbox = new InMemoryOutboxStore("orders");
    outbox.append(List.of(message));
    try (OutboxRelay relay = OutboxRelay.of(outbox, new ProducerBuilder(broker, "relay")).start()) {
      env.await("an empty outbox", () -> outbox.pending().rows() == 0, relay::health);
    }
  }

  private static Message textMessage(TopicAndGroups place, String text) {
    return Message.to(place.topic()).id(text.replace(' ', '-')).key(text).text(text);
  }
}
