// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's own producer with the same guarantees as Bowline's: acks=all, idempotence and a limited
 * window. Optionally with what any layer above it needs: a header, and a future that another thread
 * completes.
 */
final class PlainKafkaProducerAdapter implements ProducerUnderTest {
  /** A header as large as Bowline's stamp. */
  private static final int HEADER_BYTES = 110;

  /** The size that the stamp's fields would have in binary form. */
  private static final int SHORT_HEADER_BYTES = 50;

  private final KafkaProducer<String, byte[]> producer;
  private final InFlightSendLimiter window;
  private final SendOutcomeCounter outcomeCounter;
  private final int headerBytes;
  private final @Nullable BackgroundFutureCompleter completions;

  /** What is added to each plain send: a header, a future, both or nothing. */
  enum AddedOverhead {
    NOTHING(0, false),
    HEADER(HEADER_BYTES, false),
    FUTURE(0, true),
    HEADER_AND_FUTURE(HEADER_BYTES, true),
    SHORT_HEADER_AND_FUTURE(SHORT_HEADER_BYTES, true);

    private final int headerBytes;
    private final boolean completesFuture;

    AddedOverhead(int headerBytes, boolean completesFuture) {
      this.headerBytes = headerBytes;
      this.completesFuture = completesFuture;
    }
  }

  private PlainKafkaProducerAdapter(
      Map<String, Object> settings,
      int window,
      AddedOverhead with,
      SendOutcomeCounter outcomeCounter) {
    this.producer = new KafkaProducer<>(settings);
    this.window = new InFlightSendLimiter(window);
    this.outcomeCounter = outcomeCounter;
    this.headerBytes = with.headerBytes;
    this.completions = with.completesFuture ? new BackgroundFutureCompleter() : null;
  }

  static Opener opener(String hosts, Map<String, Object> tuning, int window, AddedOverhead with) {
    return tally -> new PlainKafkaProducerAdapter(settings(hosts, tuning), window, with, tally);
  }

  /** The client's defaults, except for the tuning; the two guarantees are set explicitly. */
  static Map<String, Object> settings(String hosts, Map<String, Object> tuning) {
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", hosts);
    settings.put("acks", "all");
    settings.put("enable.idempotence", true);
    settings.putAll(tuning);
    settings.put("key.serializer", StringSerializer.class);
    settings.put("value.serializer", ByteArraySerializer.class);
    return settings;
  }

  @Override
  public void send(String topic, String key, byte[] body) throws InterruptedException {
    int size = body.length;
    window.acquire(size);
    Callback answered =
        completions == null
            ? (metadata, failure) -> {
              window.release(size);
              outcomeCounter.recordOutcome(failure);
            }
            : futureCompletingCallback(completions, size);
    ProducerRecord<String, byte[]> record = new ProducerRecord<>(topic, key, body);
    if (headerBytes > 0) {
      record.headers().add("bowline-stamp", new byte[headerBytes]);
    }
    var unused = producer.send(record, answered);
  }

  private Callback futureCompletingCallback(BackgroundFutureCompleter completer, int bodyBytes) {
    CompletableFuture<RecordMetadata> future = new CompletableFuture<>();
    var unused = future.whenComplete((metadata, failure) -> outcomeCounter.recordOutcome(failure));
    return (metadata, failure) -> {
      window.release(bodyBytes);
      completer.add(new BackgroundFutureCompleter.PendingCompletion(future, metadata, failure));
    };
  }

  @Override
  public void sendAndWait(String topic, String key, byte[] body) throws Exception {
    producer.send(new ProducerRecord<>(topic, key, body)).get();
  }

  @Override
  public void close() {
    producer.close();
    if (completions != null) {
      completions.close();
    }
  }
}
