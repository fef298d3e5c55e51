// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Moves a running producer and consumer of another library to Bowline, by the steps of {@code
 * docs/migration/overview.md}. A thread sends numbers all the time, also while no consumer runs.
 * Each must be handled once, and those of a key in order.
 */
public final class Migration {
  private static final int KEYS = 7;

  /** The messages between two steps. */
  private static final int PROGRESS = 40;

  /** The most messages that are sent and not handled, beside those that a step asks for. */
  private static final int AHEAD = 3 * PROGRESS;

  /** The old programs, and what their replacements need. */
  public interface Pair {
    /** Sends by the old producer, and waits for the broker's confirm. */
    void send(String key, String text) throws Exception;

    /** Starts the old consumer. */
    AutoCloseable consume(Consumer<String> handler) throws Exception;

    /** Prepares the broker for the new consumer, and configures it. */
    ConsumerBuilder consumer() throws Exception;

    /** The text in a message that the new consumer received. */
    default String read(Received message) {
      return message.text();
    }

    /** A message of the new producer, without a key. */
    Message message(String text);

    /**
     * Runs between the old producer's last message and the new one's first.
     *
     * @param resume lets the consumer work; otherwise it waits until both producers have sent
     */
    default void beforeNewProducer(Runnable resume) throws Exception {}

    /** Whether the new consumer joins the group before the old one stops. */
    default boolean consumersOverlap() {
      return false;
    }

    /** How many handled messages the old consumer left unacknowledged, which may be repeated. */
    default long unacknowledged() {
      return 0;
    }

    /** Whether the old pair kept the order of a key. */
    default boolean keepsOrder() {
      return true;
    }
  }

  private interface Sender {
    void send(String key, String text) throws Exception;
  }

  private final Bowline bowline;
  private final Pair pair;
  private final List<Integer> repeated = new ArrayList<>();
  private final Set<Integer> distinct = new LinkedHashSet<>();
  private final Semaphore room = new Semaphore(AHEAD);
  private final ReentrantLock sending = new ReentrantLock(true);
  private final FutureTask<Boolean> traffic = new FutureTask<>(this::sendAll);
  private final List<AutoCloseable> running = new ArrayList<>();
  private final AtomicInteger byOld = new AtomicInteger();
  private final AtomicInteger byNew = new AtomicInteger();
  private volatile CompletableFuture<Boolean> resumed = CompletableFuture.completedFuture(true);
  private Sender sender;
  private volatile int sent;
  private volatile boolean over;

  public Migration(Bowline bowline, Pair pair) {
    this.bowline = bowline;
    this.pair = pair;
    this.sender = pair::send;
  }

  /** Moves the consumer, then the producer. */
  public void consumerFirst() throws Exception {
    run(true);
  }

  /** Moves the producer, then the consumer. */
  public void producerFirst() throws Exception {
    run(false);
  }

  private void run(boolean consumerFirst) throws Exception {
    try {
      running.add(pair.consume(text -> handle(text, byOld)));
      new Thread(traffic, "migration-traffic").start();
      awaitHandled(PROGRESS);
      if (consumerFirst) {
        moveConsumer();
        moveProducer();
      } else {
        moveProducer();
        moveConsumer();
      }
      stopTraffic();
      traffic.get();
      awaitHandled(sent);
    } finally {
      resume();
      stopTraffic();
      for (AutoCloseable each : running) {
        each.close();
      }
    }
    check();
  }

  private void moveConsumer() throws Exception {
    if (pair.consumersOverlap()) {
      startNewConsumer();
      int before = byOld.get();
      await("the old consumer continues", () -> byOld.get() >= before + PROGRESS);
      running.remove(0).close();
    } else {
      running.remove(0).close();
      awaitMoreSent();
      startNewConsumer();
    }
    awaitHandled(sent + PROGRESS);
  }

  private void startNewConsumer() throws Exception {
    running.add(pair.consumer().start(message -> handle(pair.read(message), byNew)));
    await("the new consumer handles messages", () -> byNew.get() >= PROGRESS);
  }

  /**
   * Replaces the producer while there is a backlog from both producers, since without one any
   * routing keeps the order.
   */
  private void moveProducer() throws Exception {
    resumed = new CompletableFuture<>();
    awaitMoreSent();
    sending.lock();
    try {
      pair.beforeNewProducer(this::resume);
      ReliableProducer producer = bowline.producer("migrated").open();
      running.add(producer);
      sender = (key, text) -> producer.send(pair.message(text).key(key)).get();
    } finally {
      sending.unlock();
    }
    awaitMoreSent();
    resume();
    awaitHandled(sent + PROGRESS);
  }

  private void resume() {
    resumed.complete(true);
  }

  private boolean sendAll() throws Exception {
    for (room.acquire(); !over; room.acquire()) {
      sending.lock();
      try {
        int number = sent;
        sender.send("key-" + number % KEYS, Integer.toString(number));
        sent = number + 1;
      } finally {
        sending.unlock();
      }
    }
    return true;
  }

  private void stopTraffic() {
    over = true;
    room.release();
  }

  private void handle(String text, AtomicInteger calls) {
    resumed.join();
    record(Integer.parseInt(text));
    calls.incrementAndGet();
  }

  private synchronized void record(int number) {
    if (distinct.add(number)) {
      room.release();
    } else {
      repeated.add(number);
    }
  }

  private synchronized int count() {
    return distinct.size();
  }

  private void awaitMoreSent() throws InterruptedException, ExecutionException {
    int messages = sent + PROGRESS;
    room.release(PROGRESS);
    await(messages + " messages are sent", () -> sent >= messages);
  }

  private void awaitHandled(int messages) throws InterruptedException, ExecutionException {
    await(messages + " messages are handled", () -> count() >= messages);
  }

  private void await(String what, BooleanSupplier holds)
      throws InterruptedException, ExecutionException {
    BooleanSupplier failed = () -> !over && traffic.isDone();
    Patience.until(
        what,
        () -> holds.getAsBoolean() || failed.getAsBoolean(),
        () -> count() + " of " + sent + " handled");
    if (failed.getAsBoolean()) {
      traffic.get();
    }
  }

  private synchronized void check() {
    assertEquals(IntStream.range(0, sent).boxed().toList(), distinct.stream().sorted().toList());
    assertTrue(repeated.size() <= pair.unacknowledged(), () -> "Handled again: " + repeated);
    for (int key = 0; key < KEYS && pair.keepsOrder(); key++) {
      int wanted = key;
      List<Integer> ofKey = distinct.stream().filter(number -> number % KEYS == wanted).toList();
      assertEquals(ofKey.stream().sorted().toList(), ofKey, "the order of key " + key);
    }
  }
}
