// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ClosingTogetherTest {

  @Test
  void allConsumersOfAConnectionDrainAtTheSameTime() {
    List<String> groups = IntStream.range(0, 3).mapToObj(i -> "group-" + i).toList();
    CountDownLatch running = new CountDownLatch(groups.size());
    CountDownLatch finish = new CountDownLatch(1);
    Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID());
    bowline.admin().ensure(new TopicSpec("orders", 1, groups));
    List<ReliableConsumer> consumers =
        groups.stream()
            .map(group ->
                bowline
                    .consumer("orders", group)
                    .start(_ -> {
                      running.countDown();
                      finish.await();
                    }))
            .toList();
    bowline.producer("shop").open().send(Message.to("orders").text("1")).join();
    Patience.until("all handlers run", () -> running.getCount() == 0);

    bowline.admin().ensure(TopicSpec.of("quiet"));
    List<ReliableConsumer> idle =
        IntStream.range(0, 47)
            .mapToObj(i -> bowline.consumer("quiet", "idle-" + i).start(_ -> {}))
            .toList();

    CompletableFuture<Void> closed = CompletableFuture.runAsync(bowline::close);
    Patience.until(
        "the idle ones are closed",
        () -> idle.stream().allMatch(one -> one.health().status() == Health.Status.CLOSED));
    finish.countDown();
    closed.join();

    // Closed one after another, a busy one would have given up on its handler by now.
    assertEquals(
        List.of(1L, 1L, 1L),
        consumers.stream().map(one -> one.close(Duration.ZERO).settled()).toList());
  }

  @Test
  void allProducersOfAConnectionWaitForTheirConfirmsAtTheSameTime() {
    InMemoryBroker broker = InMemoryBroker.named(UUID.randomUUID().toString());
    Bowline bowline = Bowline.connect(broker.address());
    bowline.admin().ensure(TopicSpec.of("orders"));
    Message message = Message.to("orders");
    List<ReliableProducer> producers =
        List.of(bowline.producer("shop").open(), bowline.producer("mail").open());
    producers.forEach(one -> one.send(message).join());
    broker.pause();
    var sends = producers.stream().map(one -> one.send(message)).toList();

    CompletableFuture<Void> closed = CompletableFuture.runAsync(bowline::close);
    Patience.until("all are closing", () -> producers.stream().allMatch(one -> isClosing(one)));
    broker.resume();
    closed.join();

    // Closed one after another, the first would have given up on its message.
    assertEquals(0, sends.stream().filter(CompletableFuture::isCompletedExceptionally).count());
  }

  /** Sends to a missing topic, which takes no room in the window. */
  private static boolean isClosing(ReliableProducer producer) {
    return producer
        .send(Message.to("missing"))
        .handle((_, failure) -> String.valueOf(failure))
        .getNow("")
        .contains("the producer is closed");
  }
}
