// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * What a careful team adds to Kafka's producer: a unique id, its source, a number for each key, and
 * a future. Unlike Bowline, it never forgets a key, completes futures on the client's I/O thread,
 * and does not stop a key after a failure. Thread-safe.
 */
final class HandWrittenKafkaProducer implements ProducerUnderTest {
  private static final byte[] SOURCE = "benchmark".getBytes(UTF_8);

  /**
   * A counter after one random prefix is unique too, and much cheaper than a UUID for each message.
   */
  private final String idPrefix = UUID.randomUUID() + "-";

  private final AtomicLong lastId = new AtomicLong();
  private final Map<String, KeyCounter> counters = new ConcurrentHashMap<>();
  private final KafkaProducer<String, byte[]> producer;
  private final InFlightSendLimiter window;
  private final BiConsumer<@Nullable Object, @Nullable Throwable> outcomeRecorder;

  private static final class KeyCounter {
    long lastNumber;
  }

  HandWrittenKafkaProducer(Map<String, Object> settings, int window, SendOutcomeCounter outcomes) {
    this.producer = new KafkaProducer<>(settings);
    this.window = new InFlightSendLimiter(window);
    this.outcomeRecorder = (_, failure) -> outcomes.recordOutcome(failure);
  }

  @Override
  public void send(String topic, String key, byte[] body) throws InterruptedException {
    var _ = sendNumbered(topic, key, body).whenComplete(outcomeRecorder);
  }

  @Override
  public void sendAndWait(String topic, String key, byte[] body) throws InterruptedException {
    sendNumbered(topic, key, body).join();
  }

  private CompletableFuture<RecordMetadata> sendNumbered(String topic, String key, byte[] body)
      throws InterruptedException {
    int size = body.length;
    window.acquire(size);
    ProducerRecord<String, byte[]> record = new ProducerRecord<>(topic, key, body);
    record.headers().add("id", (idPrefix + lastId.incrementAndGet()).getBytes(UTF_8));
    record.headers().add("source", SOURCE);
    CompletableFuture<RecordMetadata> result = new CompletableFuture<>();
    Callback completeResult =
        (metadata, failure) -> {
          window.release(size);
          if (failure == null) {
            result.complete(metadata);
          } else {
            result.completeExceptionally(failure);
          }
        };
    KeyCounter counter = counters.computeIfAbsent(key, _ -> new KeyCounter());
    synchronized (counter) { // so that the numbers of a key reach the client in their order
      record.headers().add("number", Long.toString(++counter.lastNumber).getBytes(UTF_8));
      var _ = producer.send(record, completeResult);
    }
    return result;
  }

  @Override
  public void close() {
    producer.close();
  }
}
