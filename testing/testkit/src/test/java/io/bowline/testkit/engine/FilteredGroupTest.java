// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.memory.InMemoryKeySequences;
import io.bowline.transport.TopicSpec;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A filter of tags together with the other settings of a consumer. */
final class FilteredGroupTest {
  private static final TopicSpec ORDERS =
      TopicSpec.of("orders").lanes(1).groups("billing", "mail").deadLetters("dead");

  private final InMemoryBroker broker = InMemoryBroker.named("filter-" + UUID.randomUUID());
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final Bowline bowline = Bowline.at(broker.address()).metrics(meters).connect();
  private final ReliableProducer producer = bowline.producer("shop").open();
  private final List<String> handled = new CopyOnWriteArrayList<>();

  FilteredGroupTest() {
    bowline.admin().ensure(ORDERS);
  }

  @AfterEach
  void close() {
    bowline.close();
  }

  private ConsumerBuilder billing(String pattern) {
    return bowline.consumer(ORDERS, "billing").tags(pattern);
  }

  private void note(Received message) {
    handled.add(message.tag().orElse(""));
  }

  private static Message tagged(String tag) {
    return Message.to("orders").key("k").tag(tag).text(tag);
  }

  private void send(String... tags) {
    Stream.of(tags).forEach(tag -> producer.send(tagged(tag)).join());
  }

  private void awaitAcknowledged(String group) {
    Patience.until("all is acknowledged", () -> broker.unaccepted("orders", group) == 0);
  }

  private double counted(String name) {
    return meters.get("bowline.consumer." + name).counter().count();
  }

  @Test
  void aRunOfOtherTagsBeyondTheMemoryIsAcknowledgedCountedAndInNoBatch() {
    send("order.new");
    producer.sendAll(Collections.nCopies(2_000, tagged("user.new"))).join();
    send("order.paid", "user.old");
    ReliableConsumer consumer =
        billing("order.*")
            .maxInMemory(50, 1 << 20)
            .startBatches(10, batch -> batch.forEach(this::note));

    awaitAcknowledged("billing");
    assertEquals(Health.Status.UP, consumer.health().status());
    Patience.until(
        "they are counted", () -> counted("filtered") + counted("acknowledged") == 2_003);
    assertEquals(2, counted("acknowledged"));
    assertEquals(List.of("order.new", "order.paid"), handled);
  }

  @Test
  void onlyLostMessagesAreMissedAmongKeyNumbersAndWatermarks() {
    ReliableProducer numbering =
        bowline
            .producer("trade")
            .keySequences(new InMemoryKeySequences())
            .watermarks(Duration.ofMillis(100))
            .open();
    Stream.of("order.new", "user.new", "order.paid", "user.old", "user.lost")
        .forEach(tag -> numbering.send(tagged(tag)).join());
    numbering.close();
    assertEquals(
        1, broker.lose("orders", one -> new String(one.body(), UTF_8).equals("user.lost")));

    ReliableConsumer consumer =
        billing("order.*").gapStore(new InMemoryGapStore()).start(this::note);

    awaitAcknowledged("billing");
    Patience.until("the loss is noticed", () -> !consumer.gaps().isEmpty());
    assertEquals(
        List.of("5-5"), consumer.gaps().stream().map(gap -> gap.from() + "-" + gap.to()).toList());
    assertEquals(List.of("order.new", "order.paid"), handled);
  }

  @Test
  void aTagSurvivesRetryStoreAndReplayWhichPassesOnlyTheFilterOfItsGroup() {
    ReliableConsumer failing =
        billing("order.*")
            .retry(Retry.attempts(2).backoff(Duration.ofMillis(50), Duration.ofMillis(50)))
            .retryStore(new InMemoryRetryStore(), Duration.ZERO)
            .start(message -> {
              note(message);
              throw message.attempt() == 1 ? new IllegalStateException() : new Unprocessable("no");
            });
    send("order.paid");
    Patience.until("it is dead", () -> broker.stored("dead").size() == 1);
    failing.close();
    assertTrue(
        handled.size() > 1 && handled.stream().allMatch("order.paid"::equals), handled::toString);
    handled.clear();

    bowline.replay("dead", "billing").all().run(Patience.limit());
    billing("user.*").start(this::note);
    bowline.consumer(ORDERS, "mail").tags("user.*").start(this::note);

    awaitAcknowledged("billing");
    awaitAcknowledged("mail");
    assertEquals(List.of("order.paid"), handled);
  }
}
