// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * On the brokers that take one message of a key at a time, a relay lets other keys pass a backlog.
 * All share its topic and lane, and some its lane of the outbox.
 */
@Tag("long")
final class BusyOutboxKeyIT {
  private static final int BACKLOG = 20_000;
  private static final int OTHERS = 320;

  @Test
  void aBusyKeyDelaysNoOtherOnRabbitMq() {
    assertOthersPass(Servers.rabbitmq().address());
  }

  @Test
  void aBusyKeyDelaysNoOtherOnRocketMq() {
    assertOthersPass(Servers.rocketmq().address());
  }

  private static void assertOthersPass(String address) {
    String topic = "busy-" + UUID.randomUUID();
    InMemoryOutboxStore outbox = new InMemoryOutboxStore("orders");
    outbox.append(
        IntStream.range(0, BACKLOG + OTHERS)
            .mapToObj(i -> Message.to(topic).id("m" + i).key(i < BACKLOG ? "busy" : "k" + i))
            .map(message -> message.text("order"))
            .toList());
    Set<String> others = ConcurrentHashMap.newKeySet();
    AtomicInteger before = new AtomicInteger();
    try (Bowline bowline = Patience.connect(address)) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(topic));
      try (var consumer =
              bowline
                  .consumer(topic, topic)
                  .start(message -> {
                    String key = message.key().orElseThrow();
                    if (!key.equals("busy")) {
                      others.add(key);
                    } else if (others.size() < OTHERS) {
                      before.incrementAndGet();
                    }
                  });
          OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("shop")).start()) {
        Patience.until(
            "the other keys or a tenth of the backlog arrive",
            () -> others.size() == OTHERS || before.get() >= BACKLOG / 10,
            () -> relay.health() + ", " + consumer.health());
      }
    }
    assertTrue(before.get() < BACKLOG / 10, () -> before + " of the busy key came first");
  }
}
