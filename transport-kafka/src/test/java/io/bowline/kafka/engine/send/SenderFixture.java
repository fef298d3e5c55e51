// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.kafka.ScriptedProducer;
import io.bowline.kafka.engine.connect.LoginRefusalDetector;
import io.bowline.testkit.Patience;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.producer.Producer;

/** A sender on scripted producers, and what it reported. */
public final class SenderFixture implements BrokerEvents, AutoCloseable {
  public final List<ScriptedProducer> opened = new CopyOnWriteArrayList<>();
  public final List<String> unreachable = new CopyOnWriteArrayList<>();
  final List<String> reported = new CopyOnWriteArrayList<>();
  final KafkaSender sender;
  private final Duration confirmTimeout;
  private final AtomicLong skipped = new AtomicLong();

  public SenderFixture(Duration confirmTimeout, LoginRefusalDetector watch) {
    this.confirmTimeout = confirmTimeout;
    TransportConfig config =
        TransportConfig.of(BrokerAddress.parse("kafka://localhost"))
            .confirmTimeout(confirmTimeout)
            .events(this);
    sender =
        new KafkaSender(
            this::open,
            config,
            watch,
            unreachable::add,
            null,
            () -> System.nanoTime() + skipped.get());
    sender.preloadPartitions("orders"); // opens the first producer
  }

  public SenderFixture() {
    this(Patience.limit(), LoginRefusalDetector.NONE);
  }

  private Producer<byte[], byte[]> open() {
    ScriptedProducer producer = new ScriptedProducer();
    opened.add(producer);
    return producer;
  }

  public ScriptedProducer producer() {
    return opened.getLast();
  }

  /** Sends a message whose id and body are this letter, to lane 2. */
  public CompletableFuture<Receipt> send(String letter) {
    return send(letter, 2);
  }

  public CompletableFuture<Receipt> send(String letter, int lane) {
    return send(letter, lane, 1);
  }

  /** Sends a message whose id is this letter, and whose body of this size begins with it. */
  CompletableFuture<Receipt> send(String letter, int lane, int bytes) {
    byte[] body = new byte[bytes];
    body[0] = (byte) letter.charAt(0);
    return sender.send(new Outgoing(letter, "orders", lane, "key", Map.of(), body));
  }

  /** Lets messages of lane 2 follow each other: its first is stored. */
  void openLane() {
    CompletableFuture<Receipt> first = send("0");
    assertTrue(producer().completeNext());
    assertTrue(first.isDone());
  }

  /** Ends all sends as if their confirm timeout were over. */
  void passDeadlines() {
    pass(confirmTimeout);
  }

  /** Lets time pass without an answer. */
  void pass(Duration time) {
    sender.checkDeadlines();
    skipped.addAndGet(time.toNanos());
    sender.checkDeadlines();
  }

  public static TransportException failure(CompletableFuture<Receipt> send) {
    assertTrue(send.isDone(), "still in flight");
    CompletionException thrown = assertThrows(CompletionException.class, send::join);
    return assertInstanceOf(TransportException.class, thrown.getCause());
  }

  /** Sends until a message is in flight; what was turned away before that. */
  List<CompletableFuture<Receipt>> sendUntilTaken(String letter) {
    List<CompletableFuture<Receipt>> sends = new ArrayList<>();
    await(() -> {
      CompletableFuture<Receipt> send = send(letter);
      sends.add(send);
      return !send.isDone();
    });
    return sends;
  }

  public static void await(BooleanSupplier holds) {
    Patience.until("the condition in the stack trace holds", holds);
  }

  @Override
  public void lost(String connection, String why) {
    reported.add("lost " + connection + ": " + why);
  }

  @Override
  public void restored(String connection) {
    reported.add("restored " + connection);
  }

  @Override
  public void blocked(String cause, String why) {
    reported.add("blocked " + cause);
  }

  @Override
  public void unblocked(String cause) {
    reported.add("unblocked " + cause);
  }

  @Override
  public void close() {
    sender.close();
  }
}
