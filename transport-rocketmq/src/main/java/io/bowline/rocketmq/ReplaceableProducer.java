// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.transport.TransportException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.SendReceipt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client's producer, which is replaced when it gets no more answers. On a dead connection every
 * send times out, and the client (5.2.0) checks connections only every 5 min. So a producer that
 * got no answer at all for the length of a request is replaced. Thread-safe.
 */
final class ReplaceableProducer {
  private static final Logger log = LoggerFactory.getLogger(ReplaceableProducer.class);

  private final RocketSettings settings;
  private final RocketClient client;
  private final ConnectionState connection;
  private final AtomicBoolean renewing = new AtomicBoolean();
  private volatile Producer producer;
  private volatile long answeredAt = System.nanoTime();
  private volatile boolean closed;

  ReplaceableProducer(RocketSettings settings, RocketClient client) {
    this.settings = settings;
    this.client = client;
    connection = new ConnectionState(settings.events());
    producer = client.producer();
  }

  /**
   * Sends one request, or none if the client refuses the message; never retries.
   *
   * @param confirmed receives the receipt, on any thread
   * @param failed receives the failure instead
   */
  void send(Message message, Consumer<SendReceipt> confirmed, Consumer<Throwable> failed) {
    Producer by = producer;
    long sentAt = System.nanoTime();
    var unused =
        sentBy(by, message)
            .whenComplete(
                (receipt, failure) -> {
                  if (failure == null || RocketVerdicts.isAnswer(failure)) {
                    answeredAt = System.nanoTime();
                  } else if (RocketVerdicts.isDeadline(failure) && answeredAt - sentAt < 0) {
                    renew(by);
                  }
                  connection.ended(failure);
                  if (failure == null) {
                    confirmed.accept(receipt);
                  } else {
                    failed.accept(failure);
                  }
                });
  }

  private static CompletableFuture<SendReceipt> sentBy(Producer producer, Message message) {
    try {
      return producer.sendAsync(message);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private void renew(Producer silent) {
    if (closed || silent != producer || !renewing.compareAndSet(false, true)) {
      return;
    }
    Executor thread = task -> RocketClient.daemon("bowline-rocketmq-renewing", task);
    thread.execute(
        () -> {
          try {
            replace(silent);
          } finally {
            renewing.set(false);
          }
        });
  }

  private void replace(Producer silent) {
    try {
      Producer next = client.producer();
      producer = next;
      log.info(
          "No answer from {} for {}: continuing with new connections",
          settings.address(),
          settings.sendRequestTimeout());
      later(silent);
      if (closed) {
        RocketClient.closed("producer", next, settings.connectTimeout());
      }
    } catch (TransportException e) {
      log.warn("A new producer for {} could not be opened: {}", settings.address(), e.toString());
    }
  }

  /** Waits until the last request on it has ended, at its deadline. */
  private void later(Producer silent) {
    long millis = settings.sendRequestTimeout().toMillis() + 1_000;
    CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS)
        .execute(() -> RocketClient.later("silent producer", silent));
  }

  void close() {
    closed = true;
    RocketClient.closed("producer", producer, settings.connectTimeout());
    connection.close();
  }
}
