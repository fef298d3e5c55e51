// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A member that starts no more calls leaves its queues to the others. */
final class RocketHandOverIT {
  private static final int KEYS = 24;

  private final String topic = "hand-over-" + UUID.randomUUID().toString().substring(0, 8);

  /** The lease outlasts the test, so a queue moves only if its batch is returned. */
  private final Bowline bowline = connect("invisible=60m");

  private final ReliableProducer producer = bowline.producer("shop").open();
  private final Map<String, Integer> laneByKey = new ConcurrentHashMap<>();
  private final Map<String, List<String>> handledByKey = new ConcurrentHashMap<>();
  private final Set<String> failedOnce = ConcurrentHashMap.newKeySet();
  private final CountDownLatch endOfSlowCall = new CountDownLatch(1);

  private static Bowline connect(String option) {
    return Patience.connect(Servers.rocketmq().address() + "&" + option);
  }

  /** Each of the four lanes has a queue of its own. */
  @BeforeEach
  void createTopics() {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(4).groups(topic).deadLetters(topic + "-dead"));
  }

  @AfterEach
  void close() {
    endOfSlowCall.countDown();
    bowline.close();
  }

  @Test
  void aClosingMemberKeepsOnlyTheQueueOfItsRunningCall() {
    sendToEachKey("first");
    CompletableFuture<Integer> slowLane = new CompletableFuture<>();
    ReliableConsumer closing =
        bowline
            .consumer(topic, topic)
            .concurrency(1)
            .start(message -> {
              slowLane.complete(message.origin().lane());
              endOfSlowCall.await();
              record(message);
            });
    Patience.until("the slow call runs", slowLane::isDone);
    CompletableFuture<?> closed =
        CompletableFuture.runAsync(
            () -> closing.close(Duration.ofHours(1)), task -> new Thread(task).start());
    sendToEachKey("second");
    startMemberThatNeedsAllAttempts();

    List<String> otherKeys =
        laneByKey.keySet().stream()
            .filter(key -> !slowLane.join().equals(laneByKey.get(key)))
            .toList();
    awaitHandledInOrder(otherKeys);
    assertEquals(Set.copyOf(otherKeys), handledByKey.keySet());

    endOfSlowCall.countDown();
    closed.join();
    awaitHandledInOrder(List.copyOf(laneByKey.keySet()));
  }

  @Test
  void aPausedMemberKeepsNoQueueFromTheOthersAndFetchesAgainWhenResumed() {
    ReliableConsumer paused =
        bowline
            .consumer(topic, topic)
            .start(message -> {
              record(message);
              endOfSlowCall.await();
            });
    producer.send(Message.to(topic).key("early").text("before")).join();
    Patience.until("a call runs", () -> handledByKey.containsKey("early"));
    paused.pause();
    endOfSlowCall.countDown();
    // The acknowledgement shows that no poll from before the pause is still waiting.
    Patience.until(
        "it is acknowledged", () -> bowline.admin().backlog(topic, topic).messages() == 0);
    sendToEachKey("first");
    sendToEachKey("second");
    ReliableConsumer other = startMemberThatNeedsAllAttempts();
    awaitHandledInOrder(List.copyOf(laneByKey.keySet()));
    other.close();

    paused.resume();
    producer.send(Message.to(topic).key("late").text("third")).join();
    Patience.until("the resumed member reads", () -> handledByKey.containsKey("late"));
  }

  @Test
  void healthAdvisesStoppingAMemberWhoseOpenCircuitKeepsTheQueues() {
    sendToEachKey("first");
    ReliableConsumer cutOff =
        bowline
            .consumer(topic, topic)
            .retry(Retry.forever())
            .circuitBreaker(CircuitBreaker.after(2).on(IllegalStateException.class))
            .start(_ -> {
              throw new IllegalStateException("The dependency is down");
            });
    Patience.until(
        "health names the cure",
        () -> cutOff.health().toString().contains("If only this instance fails, stop it"),
        cutOff::health);
    sendToEachKey("second");
    startMemberThatNeedsAllAttempts();
    cutOff.close();
    awaitHandledInOrder(List.copyOf(laneByKey.keySet()));
  }

  @Test
  void healthNamesALeaseThatTheProxyDoesNotAllow() {
    try (Bowline hasty = connect("invisible=500ms")) {
      ReliableConsumer consumer = hasty.consumer(topic, topic).start(_ -> {});
      Patience.until(
          "health names the setting",
          () -> consumer.health().toString().contains("does not allow invisible=500ms"),
          consumer::health);
    }
  }

  private void sendToEachKey(String text) {
    for (int i = 0; i < KEYS; i++) {
      String key = "customer-" + i;
      laneByKey.put(key, producer.send(Message.to(topic).key(key).text(text)).join().lane());
    }
  }

  /** If a return used an attempt, this member would make a dead letter of the message. */
  private ReliableConsumer startMemberThatNeedsAllAttempts() {
    return bowline
        .consumer(topic, topic)
        .retry(Retry.attempts(2).backoff(Duration.ofMillis(1), Duration.ofMillis(1)))
        .deadLetters(topic + "-dead")
        .start(message -> {
          if (failedOnce.add(message.id())) {
            throw new IllegalStateException("Each first call fails");
          }
          record(message);
        });
  }

  private void record(Received message) {
    handledByKey
        .computeIfAbsent(message.key().orElseThrow(), _ -> new CopyOnWriteArrayList<>())
        .add(message.text());
  }

  private void awaitHandledInOrder(List<String> keys) {
    Patience.until(
        keys + " are handled",
        () ->
            keys.stream()
                .allMatch(key -> handledByKey.getOrDefault(key, List.of()).contains("second")),
        () -> handledByKey);
    keys.forEach(key -> assertEquals(List.of("first", "second"), handledByKey.get(key), key));
  }
}
