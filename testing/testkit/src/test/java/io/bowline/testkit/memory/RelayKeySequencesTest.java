// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.message.engine.StampCodec;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** An outbox that numbers no keys, with a relay whose producer has a store of key sequences. */
final class RelayKeySequencesTest {
  private static final int KEYS = 200;

  @Test
  void everyMessageGetsItsNumberFromThatStore() {
    InMemoryBroker broker = InMemoryBroker.named("relay-" + UUID.randomUUID());
    InMemoryOutboxStore outbox = new InMemoryOutboxStore("shop");
    // Large bodies take the relay's way for several messages at once.
    Message order = Message.to("orders").body(new byte[40_000]);
    outbox.append(IntStream.range(0, KEYS).mapToObj(i -> order.id("m" + i).key("k" + i)).toList());
    try (Bowline bowline = Bowline.connect(broker.address())) {
      bowline.admin().ensure(TopicSpec.of("orders").lanes(1));
      OutboxRelay.of(outbox, bowline.producer("shop").keySequences(new InMemoryKeySequences()))
          .start();
      Patience.until("none waits", () -> outbox.pending().rows() == outbox.pending().parked());
    }
    List<Outgoing> stored = broker.stored("orders");
    assertEquals(KEYS, stored.size());
    assertEquals(
        List.of(1L), stored.stream().map(RelayKeySequencesTest::number).distinct().toList());
  }

  private static long number(Outgoing message) {
    String stamp = message.headers().getOrDefault(StampCodec.HEADER, "");
    return StampCodec.read(stamp).orElseThrow().keyNumber().orElseThrow().sequence();
  }
}
