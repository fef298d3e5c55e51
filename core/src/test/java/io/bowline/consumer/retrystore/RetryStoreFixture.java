// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.retrystore;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.retrystore.StoredKeys;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Members of one group with a retry store, in which every retry waits an hour of its clock. */
public final class RetryStoreFixture implements AutoCloseable {
  static final Duration HOUR = Duration.ofHours(1);

  public final ScriptedTransport broker =
      new ScriptedTransport().topic("orders", 2).topic("dead", 1);
  public final TroubledRetryStore store = new TroubledRetryStore();
  public final StoredKeys keys = store.intact.keys("orders", "billing");

  /** What the handler throws for these texts, until they are removed. */
  public final Map<String, RuntimeException> failing = new ConcurrentHashMap<>();

  /** The handler of these texts waits for the latch. */
  public final Map<String, CountDownLatch> held = new ConcurrentHashMap<>();

  final Queue<Received> calls = new ConcurrentLinkedQueue<>();
  private final Queue<String> handled = new ConcurrentLinkedQueue<>();
  private final List<ReliableConsumer> started = new CopyOnWriteArrayList<>();

  public record Member(ReliableConsumer consumer, ScriptedSubscription broker) {
    /** Delivers messages of the key that is the first letter of their texts. */
    public void deliver(String... texts) {
      for (String text : texts) {
        broker.deliver(text.substring(0, 1), text);
      }
    }

    public void awaitAccepted(int count) {
      Await.until(count + " are accepted", () -> broker.accepted().size() >= count);
    }

    /** Waits until exactly these messages are acknowledged to the broker, in any order. */
    void awaitAccepted(String... texts) {
      awaitAccepted(texts.length);
      assertEquals(
          Stream.of(texts).sorted().toList(), broker.accepted().stream().sorted().toList());
    }

    public void awaitDegraded(String reason) {
      Await.until(
          "health says " + reason,
          () -> {
            Health health = consumer.health();
            return health.status() == Health.Status.DEGRADED && health.reason().contains(reason);
          });
    }
  }

  public ConsumerBuilder builder() {
    return new ConsumerBuilder(broker.connected(), "orders", "billing")
        .retry(attempts(3))
        .retryStore(store, Duration.ofSeconds(5))
        .leaveWithin(Await.limit());
  }

  public static Retry attempts(int limit) {
    return Retry.attempts(limit).backoff(HOUR, HOUR).jitter(0);
  }

  Member start() {
    return start(builder());
  }

  Member start(ConsumerBuilder builder) {
    return joined(builder.start(this::handle));
  }

  /** Starts a member and has it handle "z1", so that it has claimed lane 0 in the store. */
  Member startAsOwnerOfLane(ConsumerBuilder builder) {
    Member member = start(builder);
    member.deliver("z1");
    member.awaitAccepted(1);
    return member;
  }

  /** Starts a member and has it store these messages of one key, whose first one fails. */
  Member startAndStore(String... texts) {
    fail(texts[0]);
    Member member = start();
    member.deliver(texts);
    member.awaitAccepted(texts.length);
    return member;
  }

  /** The handler of this text will wait until the returned latch is counted down. */
  CountDownLatch holdHandlerOf(String text) {
    CountDownLatch release = new CountDownLatch(1);
    held.put(text, release);
    return release;
  }

  public Member joined(ReliableConsumer consumer) {
    started.add(consumer);
    try {
      return new Member(consumer, broker.nextSubscription());
    } catch (InterruptedException interrupted) {
      throw new AssertionError(interrupted);
    }
  }

  public void handle(Received message) throws InterruptedException {
    calls.add(message);
    CountDownLatch latch = held.get(message.text());
    if (latch != null) {
      latch.await();
    }
    RuntimeException failure = failing.get(message.text());
    if (failure != null) {
      throw failure;
    }
    handled.add(message.text());
  }

  public void fail(String text) {
    failing.put(text, new IllegalStateException("the partner is down"));
  }

  /** Ends all failures, and lets an hour pass in the store. */
  void recover() {
    failing.clear();
    store.advance(HOUR);
  }

  List<String> handled() {
    return new ArrayList<>(handled);
  }

  public List<String> handled(String key) {
    return handled.stream().filter(text -> text.startsWith(key)).toList();
  }

  public long calls(String text) {
    return calls.stream().filter(message -> message.text().equals(text)).count();
  }

  public void awaitHandled(String text) {
    Await.until(text + " is handled", () -> handled.contains(text));
  }

  public void awaitEmpty() {
    Await.until("the store is empty", () -> keys.summary().keys() == 0);
  }

  void awaitParked(String key) {
    Await.until(key + " is parked", () -> keys.find(key).filter(it -> it.isParked()).isPresent());
  }

  /** Waits until the first message of a key has failed so often, and waits again. */
  public void awaitAttempts(String key, int attempts) {
    Await.until(
        key + " has failed " + attempts + " times",
        () -> keys.find(key).filter(it -> it.attempts() == attempts && !it.running()).isPresent());
  }

  public static String[] run(String key, int count) {
    return IntStream.rangeClosed(1, count).mapToObj(number -> key + number).toArray(String[]::new);
  }

  @Override
  public void close() {
    held.values().forEach(CountDownLatch::countDown);
    started.forEach(consumer -> consumer.close(Duration.ofSeconds(5)));
  }
}
