// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.Gap;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.transport.Growth;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A topic that grows to 500 partitions, with a backlog beyond what a consumer reads ahead. */
@Tag("long")
final class KafkaManyPartitionsIT {
  private static final int LANES = 500;
  private static final int KEYS = 5_000;
  private static final int ROUNDS = 4;
  private static final String GROUP = "billing";
  private static final String PADDING = " ".repeat(1_000);

  /** Longer than two checks of a silent lane. */
  private static final Duration IDLE = Duration.ofSeconds(20);

  private final TopicSpec topic = TopicSpec.of("orders").lanes(LANES).groups(GROUP);
  private final Map<String, List<Integer>> handled = new ConcurrentHashMap<>();
  private final List<Gap> gaps = new CopyOnWriteArrayList<>();
  private int rounds;

  @Test
  void fiveHundredPartitionsAreReadInOrderThroughRebalancesAndAGrowth() {
    try (LocalKafka server = LocalKafka.startNew();
        Bowline bowline =
            Bowline.at(server.address())
                .connectTimeout(Patience.limit())
                .property("metadata.max.age.ms", "5000")
                .connect()) {
      bowline.admin().ensure(topic.lanes(LANES / 2));
      ReliableProducer producer = bowline.producer("shop").open();
      send(producer);
      bowline
          .admin()
          .grow(
              topic.topic(),
              LANES,
              Duration.ZERO,
              (growth, _) -> {
                if (growth.state() == Growth.State.MOVING) {
                  awaitMove(producer);
                }
              });
      assertEquals(LANES, send(producer), "the lanes in use");

      ReliableConsumer first = start(bowline);
      assertAllHandledInOrder(bowline, first);
      ReliableConsumer second = start(bowline);
      send(producer);
      assertAllHandledInOrder(bowline, second);
      assertStayUp(List.of(first, second));
      first.close();
      send(producer);
      assertAllHandledInOrder(bowline, second);
      assertEquals(List.of(), gaps);
    }
  }

  private ReliableConsumer start(Bowline bowline) {
    return bowline
        .consumer(topic, GROUP)
        .onGap(gaps::add)
        .start(message ->
            numbers(message.key().orElseThrow()).add(Integer.valueOf(message.text().strip())));
  }

  private List<Integer> numbers(String key) {
    return handled.computeIfAbsent(key, _ -> new CopyOnWriteArrayList<>());
  }

  /** Returns the number of lanes that received a message. */
  private long send(ReliableProducer producer) {
    List<CompletableFuture<Receipt>> sends = new ArrayList<>();
    for (int end = rounds + ROUNDS; rounds < end; rounds++) {
      for (int key = 0; key < KEYS; key++) {
        sends.add(
            producer.send(Message.to(topic.topic()).key("key-" + key).text(rounds + PADDING)));
      }
    }
    return sends.stream().map(send -> send.join().lane()).distinct().count();
  }

  private void awaitMove(ReliableProducer producer) {
    Patience.until(
        "the producer uses the new lanes",
        () ->
            producer.send(Message.to(topic.topic()).key(PlainKafka.name()).text("0")).join().lane()
                >= LANES / 2);
  }

  private void assertAllHandledInOrder(Bowline bowline, ReliableConsumer consumer) {
    Patience.until(
        "the backlog is empty",
        () -> bowline.admin().backlog(topic.topic(), GROUP).messages() == 0,
        consumer::health);
    List<Integer> all = IntStream.range(0, rounds).boxed().toList();
    for (int key = 0; key < KEYS; key++) {
      assertEquals(all, numbers("key-" + key).stream().distinct().toList(), "key " + key);
    }
  }

  private static void assertStayUp(List<ReliableConsumer> consumers) {
    Supplier<List<String>> reasons =
        () -> consumers.stream().flatMap(one -> one.health().reasons().stream()).toList();
    Patience.until("all are UP", () -> reasons.get().isEmpty(), reasons);
    List<String> seen = new ArrayList<>();
    Patience.holdsWithin(IDLE, () -> seen.addAll(reasons.get()));
    assertEquals(List.of(), seen);
  }
}
