// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Kafka's own producer with the same guarantees as Bowline's: acks=all, idempotence and a limited
 * window.
 */
final class PlainKafkaProducerAdapter implements ProducerUnderTest {
  private final KafkaProducer<String, byte[]> producer;
  private final InFlightSendLimiter window;
  private final SendOutcomeCounter outcomeCounter;

  private PlainKafkaProducerAdapter(
      Map<String, Object> settings, int window, SendOutcomeCounter outcomeCounter) {
    this.producer = new KafkaProducer<>(settings);
    this.window = new InFlightSendLimiter(window);
    this.outcomeCounter = outcomeCounter;
  }

  static Opener opener(String hosts, Map<String, Object> tuning, int window) {
    return tally -> new PlainKafkaProducerAdapter(settings(hosts, tuning), window, tally);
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
    var _ =
        producer.send(
            new ProducerRecord<>(topic, key, body),
            (_, failure) -> {
              window.release(size);
              outcomeCounter.recordOutcome(failure);
            });
  }

  @Override
  public void sendAndWait(String topic, String key, byte[] body) throws Exception {
    producer.send(new ProducerRecord<>(topic, key, body)).get();
  }

  @Override
  public void close() {
    producer.close();
  }
}
