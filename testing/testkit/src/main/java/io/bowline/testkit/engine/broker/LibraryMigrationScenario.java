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
public final class LibraryMigrationScenario {
  private static final int KEYS = 7;

  /** How many messages are sent or handled between two steps of the migration. */
  private static final int MESSAGES_PER_STEP = 40;

  /**
   * The limit on messages that are sent but not yet handled. A migration step that needs a backlog
   * raises it.
   */
  private static final int MAX_UNHANDLED = 3 * MESSAGES_PER_STEP;

  /**
   * The producer and consumer of the other library, and what is needed to replace them with
   * Bowline's.
   */
  public interface OldAndNewClients {
    /** Sends by the old producer, and waits for the broker's confirm. */
    void sendByOldProducer(String key, String text) throws Exception;

    /** Starts the old consumer. */
    AutoCloseable startOldConsumer(Consumer<String> handler) throws Exception;

    /** Prepares the broker for the new consumer, and configures it. */
    ConsumerBuilder prepareNewConsumer() throws Exception;

    /** The text in a message that the new consumer received. */
    default String readText(Received message) {
      return message.text();
    }

    /**
     * Builds a message with this text and without a key, for the Bowline producer that replaces the
     * old one.
     */
    Message newMessage(String text);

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
    default long unacknowledgedCount() {
      return 0;
    }

    /** Whether the other library's producer and consumer keep the order of each key. */
    default boolean keepsOrder() {
      return true;
    }
  }

  private interface TextSender {
    void send(String key, String text) throws Exception;
  }

  private final Bowline bowline;
  private final OldAndNewClients clients;
  private final List<Integer> repeatedNumbers = new ArrayList<>();
  private final Set<Integer> handledNumbers = new LinkedHashSet<>();
  private final Semaphore sendPermits = new Semaphore(MAX_UNHANDLED);
  private final ReentrantLock sendLock = new ReentrantLock(true);
  private final FutureTask<Boolean> sendingTask = new FutureTask<>(this::sendUntilStopped);
  private final List<AutoCloseable> runningClients = new ArrayList<>();
  private final AtomicInteger oldConsumerCalls = new AtomicInteger();
  private final AtomicInteger newConsumerCalls = new AtomicInteger();
  private volatile CompletableFuture<Boolean> handlerGate = CompletableFuture.completedFuture(true);
  private TextSender currentSender;
  private volatile int sentCount;
  private volatile boolean trafficStopped;

  public LibraryMigrationScenario(Bowline bowline, OldAndNewClients clients) {
    this.bowline = bowline;
    this.clients = clients;
    this.currentSender = clients::sendByOldProducer;
  }

  /** Migrates first the consumer and then the producer from the other library to Bowline. */
  public void migrateConsumerFirst() throws Exception {
    runMigration(true);
  }

  /** Migrates first the producer and then the consumer from the other library to Bowline. */
  public void migrateProducerFirst() throws Exception {
    runMigration(false);
  }

  private void runMigration(boolean consumerFirst) throws Exception {
    try {
      runningClients.add(clients.startOldConsumer(text -> handleText(text, oldConsumerCalls)));
      new Thread(sendingTask, "migration-traffic").start();
      awaitHandled(MESSAGES_PER_STEP);
      if (consumerFirst) {
        replaceOldConsumer();
        replaceOldProducer();
      } else {
        replaceOldProducer();
        replaceOldConsumer();
      }
      stopTraffic();
      sendingTask.get();
      awaitHandled(sentCount);
    } finally {
      resumeHandling();
      stopTraffic();
      for (AutoCloseable each : runningClients) {
        each.close();
      }
    }
    assertAllHandledInOrder();
  }

  private void replaceOldConsumer() throws Exception {
    if (clients.consumersOverlap()) {
      startNewConsumer();
      int before = oldConsumerCalls.get();
      awaitUnlessTrafficFails(
          "the old consumer continues", () -> oldConsumerCalls.get() >= before + MESSAGES_PER_STEP);
      runningClients.removeFirst().close();
    } else {
      runningClients.removeFirst().close();
      awaitMoreSent();
      startNewConsumer();
    }
    awaitHandled(sentCount + MESSAGES_PER_STEP);
  }

  private void startNewConsumer() throws Exception {
    runningClients.add(
        clients
            .prepareNewConsumer()
            .start(message -> handleText(clients.readText(message), newConsumerCalls)));
    awaitUnlessTrafficFails(
        "the new consumer handles messages", () -> newConsumerCalls.get() >= MESSAGES_PER_STEP);
  }

  /**
   * Replaces the producer while there is a backlog from both producers, since without one any
   * routing keeps the order.
   */
  private void replaceOldProducer() throws Exception {
    handlerGate = new CompletableFuture<>();
    awaitMoreSent();
    sendLock.lock();
    try {
      clients.beforeNewProducer(this::resumeHandling);
      ReliableProducer producer = bowline.producer("migrated").open();
      runningClients.add(producer);
      currentSender = (key, text) -> producer.send(clients.newMessage(text).key(key)).get();
    } finally {
      sendLock.unlock();
    }
    awaitMoreSent();
    resumeHandling();
    awaitHandled(sentCount + MESSAGES_PER_STEP);
  }

  private void resumeHandling() {
    handlerGate.complete(true);
  }

  private boolean sendUntilStopped() throws Exception {
    for (sendPermits.acquire(); !trafficStopped; sendPermits.acquire()) {
      sendLock.lock();
      try {
        int number = sentCount;
        currentSender.send("key-" + number % KEYS, Integer.toString(number));
        sentCount = number + 1;
      } finally {
        sendLock.unlock();
      }
    }
    return true;
  }

  private void stopTraffic() {
    trafficStopped = true;
    sendPermits.release();
  }

  private void handleText(String text, AtomicInteger callCounter) {
    handlerGate.join();
    recordHandled(Integer.parseInt(text));
    callCounter.incrementAndGet();
  }

  private synchronized void recordHandled(int number) {
    if (handledNumbers.add(number)) {
      sendPermits.release();
    } else {
      repeatedNumbers.add(number);
    }
  }

  private synchronized int handledCount() {
    return handledNumbers.size();
  }

  private void awaitMoreSent() throws InterruptedException, ExecutionException {
    int messages = sentCount + MESSAGES_PER_STEP;
    sendPermits.release(MESSAGES_PER_STEP);
    awaitUnlessTrafficFails(messages + " messages are sent", () -> sentCount >= messages);
  }

  private void awaitHandled(int messages) throws InterruptedException, ExecutionException {
    awaitUnlessTrafficFails(messages + " messages are handled", () -> handledCount() >= messages);
  }

  private void awaitUnlessTrafficFails(String description, BooleanSupplier condition)
      throws InterruptedException, ExecutionException {
    BooleanSupplier failed = () -> !trafficStopped && sendingTask.isDone();
    Patience.until(
        description,
        () -> condition.getAsBoolean() || failed.getAsBoolean(),
        () -> handledCount() + " of " + sentCount + " handled");
    if (failed.getAsBoolean()) {
      sendingTask.get();
    }
  }

  private synchronized void assertAllHandledInOrder() {
    assertEquals(
        IntStream.range(0, sentCount).boxed().toList(), handledNumbers.stream().sorted().toList());
    assertTrue(
        repeatedNumbers.size() <= clients.unacknowledgedCount(),
        () -> "Handled again: " + repeatedNumbers);
    for (int key = 0; key < KEYS && clients.keepsOrder(); key++) {
      int wanted = key;
      List<Integer> ofKey =
          handledNumbers.stream().filter(number -> number % KEYS == wanted).toList();
      assertEquals(ofKey.stream().sorted().toList(), ofKey, "the order of key " + key);
    }
  }
}
