// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.machine.LastingWork;
import io.bowline.producer.ProducerBuilder;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RelayStartTest {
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
