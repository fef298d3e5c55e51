// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A consumer of topic orders over a scripted broker, and a handler that the test controls. */
public final class ConsumerFixture implements AutoCloseable {
  public final ScriptedTransport broker =
      new ScriptedTransport().topic("orders", 2).topic("dead", 1);
  public final ConsumerBuilder builder =
      new ConsumerBuilder(broker.connected(), "orders", "billing")
          .retry(Retry.attempts(3).backoff(Duration.ofMillis(1), Duration.ofMillis(2)))
          .leaveWithin(Await.limit());

  /** The texts of the messages that handlers began with, in that order; a retry begins again. */
  public final List<String> begun = new CopyOnWriteArrayList<>();

  public final List<Received> seen = new CopyOnWriteArrayList<>();
  public final AtomicInteger running = new AtomicInteger();
  public final AtomicInteger mostRunning = new AtomicInteger();
  public final CountDownLatch interrupted = new CountDownLatch(1);
  private final Map<String, Semaphore> held = new ConcurrentHashMap<>();
  private final Map<String, List<Throwable>> failures = new ConcurrentHashMap<>();
  private @Nullable ReliableConsumer consumer;

  public ScriptedSubscription start() throws InterruptedException {
    consumer = builder.start(this::handle);
    return broker.nextSubscription();
  }

  /** Starts with a bulkhead for each first letter of the texts. */
  public ScriptedSubscription startWithBulkheads(int count) throws InterruptedException {
    consumer =
        builder.start(
            FakeDatabase.routed(this::handle, message -> message.text().substring(0, 1), count));
    return broker.nextSubscription();
  }

  /** Starts it; the handler of a1 is held at work, and a2 of the same key waits behind. */
  public ScriptedSubscription startWithOneBehind() throws InterruptedException {
    hold("a1");
    ScriptedSubscription member = start();
    member.deliver("a", "a1");
    member.deliver("a", "a2");
    Await.until("both arrived", () -> member.handedOut() == 2);
    awaitBegun("a1");
    return member;
  }

  public ReliableConsumer consumer() {
    return Objects.requireNonNull(consumer);
  }

  /** The handler of this message will stay at work until {@link #release}. */
  public void hold(String text) {
    held.put(text, new Semaphore(0));
  }

  public void release(String text) {
    Objects.requireNonNull(held.get(text)).release(1_000);
  }

  /** The handler of this message will throw these, one at each call, before it returns. */
  public void fail(String text, Throwable... thrown) {
    failures.put(text, new CopyOnWriteArrayList<>(thrown));
  }

  private void handle(Received message) throws Exception {
    String text = message.text();
    int now = running.incrementAndGet();
    mostRunning.accumulateAndGet(now, Math::max);
    begun.add(text);
    seen.add(message);
    try {
      Semaphore gate = held.get(text);
      if (gate != null && !gate.tryAcquire(Await.PATIENCE_SECONDS, TimeUnit.SECONDS)) {
        throw new AssertionError("held for ever: " + text);
      }
      throwNext(failures.get(text));
    } catch (InterruptedException stop) {
      interrupted.countDown();
      throw stop;
    } finally {
      running.decrementAndGet();
    }
  }

  private static void throwNext(@Nullable List<Throwable> failures) throws Exception {
    if (failures == null || failures.isEmpty()) {
      return;
    }
    Throwable next = failures.removeFirst();
    raise(next);
  }

  /** Throws it, whatever it is. */
  public static void raise(Throwable any) {
    ConsumerFixture.<RuntimeException>undeclared(any);
  }

  @SuppressWarnings("unchecked")
  private static <T extends Throwable> void undeclared(Throwable any) throws T {
    throw (T) any;
  }

  public void awaitBegun(String text) {
    Await.until("the handler began " + text, () -> begun.contains(text));
  }

  public static void awaitAccepted(ScriptedSubscription member, String... texts) {
    Await.until(List.of(texts) + " are accepted", () -> member.accepted().size() >= texts.length);
    if (!List.copyOf(member.accepted()).equals(List.of(texts))) {
      throw new AssertionError("accepted " + member.accepted() + ", not " + List.of(texts));
    }
  }

  /** What a report says in numbers. */
  public static void assertLeft(long settled, int returned, int stillRunning, DrainReport report) {
    boolean same =
        report.settled() == settled
            && report.returned() == returned
            && report.stillRunning() == stillRunning;
    if (!same) {
      throw new AssertionError(
          "settled "
              + settled
              + ", returned "
              + returned
              + ", running "
              + stillRunning
              + ": "
              + report);
    }
  }

  /** Returns after so many whole turns of the polling loop. */
  public static void turns(ScriptedSubscription member, int turns) {
    int until = member.polls() + turns + 1;
    Await.until("the loop turned", () -> member.polls() >= until);
  }

  @Override
  public void close() {
    held.values().forEach(gate -> gate.release(1_000));
    if (consumer != null) {
      consumer.close(Duration.ofSeconds(5));
    }
  }
}
