// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import static io.bowline.producer.SlowLinkFixture.assertWithin;
import static io.bowline.producer.SlowLinkFixture.confirmed;
import static java.time.Duration.ofMillis;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Seed;
import io.bowline.message.Message;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Limits, pauses and deadlines together, under random faults. In virtual time. */
@ExtendWith(Seed.class)
class ProducerFlowPropertiesTest {
  private static final int RUNS = Boolean.getBoolean("bowline.long") ? 200 : 8;

  @Test
  void everySendEndsInOrderAndNoRoomIsLost() {
    Random seeds = new Random(Seed.value());
    for (int run = 0; run < RUNS; run++) {
      run(new Random(seeds.nextLong()));
    }
  }

  private static void run(Random random) {
    SlowLinkFixture fixture = new SlowLinkFixture();
    Duration deadline = Duration.ofSeconds(30 + random.nextInt(60));
    Order order = random.nextBoolean() ? Order.STRICT : Order.PIPELINED;
    fixture.builder.deadline(deadline).order(order);
    List<CompletableFuture<Receipt>> sends = new ArrayList<>();
    for (int phase = 0; phase < 6; phase++) {
      changeFaults(fixture, random);
      int keys = 1 + random.nextInt(100);
      int first = sends.size();
      sends.addAll(fixture.send(random.nextInt(400), i -> message(first + i, keys, random)));
      fixture.machine.pass(ofMillis(random.nextInt(20_000)));
    }
    assertWithin(deadline.plusMillis(100), fixture.finish(sends));
    if (order == Order.STRICT) {
      assertFirstEffectsInOrder(fixture.stored, sends);
    }

    fixture.silent = _ -> false;
    fixture.failure = _ -> null;
    fixture.bytesPerSecond = 1L << 30;
    fixture.machine.pass(Duration.ofMinutes(10));
    assertEquals(0, fixture.gauge("inflight.messages"));
    var after = fixture.send(1_000, i -> Message.to(i % 2 == 0 ? "one" : "orders").key("n" + i));
    assertWithin(ofMillis(100), fixture.finish(after));
    assertEquals(1_000, confirmed(after));
  }

  private static void changeFaults(SlowLinkFixture fixture, Random random) {
    int silentLanes = random.nextInt(3);
    int percent = List.of(0, 5, 50, 100).get(random.nextInt(4));
    fixture.bytesPerSecond = 1L << (13 + random.nextInt(12));
    fixture.silent = message -> message.lane() < silentLanes;
    fixture.failure =
        _ ->
            random.nextInt(100) < percent
                ? new TransportException(
                    List.of(Verdict.values()).get(random.nextInt(3)), "by chance")
                : null;
  }

  private static Message message(int id, int keys, Random random) {
    Message message =
        Message.to(random.nextBoolean() ? "one" : "orders")
            .id("" + id)
            .body(new byte[random.nextInt(2_000)]);
    return random.nextInt(5) == 0 ? message : message.key("k" + random.nextInt(keys));
  }

  private static void assertFirstEffectsInOrder(
      List<Outgoing> stored, List<CompletableFuture<Receipt>> sends) {
    Map<String, Integer> last = new HashMap<>();
    boolean[] seen = new boolean[sends.size()];
    for (Outgoing message : stored) {
      int id = Integer.parseInt(message.messageId());
      if (message.key() != null && !seen[id] && !sends.get(id).isCompletedExceptionally()) {
        Integer before = last.put(message.topic() + " " + message.key(), id);
        assertTrue(before == null || before < id, id + " is stored after " + before);
      }
      seen[id] = true;
    }
  }
}
