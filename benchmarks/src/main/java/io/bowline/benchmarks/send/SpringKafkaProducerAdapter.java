// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import java.util.Map;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;

/**
 * Spring's template over Kafka's producer, with the settings of {@link PlainKafkaProducerAdapter}.
 */
final class SpringKafkaProducerAdapter implements ProducerUnderTest {
  private final DefaultKafkaProducerFactory<String, byte[]> producers;
  private final KafkaTemplate<String, byte[]> template;
  private final InFlightSendLimiter window;
  private final SendOutcomeCounter outcomeCounter;

  private SpringKafkaProducerAdapter(
      DefaultKafkaProducerFactory<String, byte[]> producers,
      InFlightSendLimiter window,
      SendOutcomeCounter outcomeCounter) {
    this.producers = producers;
    this.template = new KafkaTemplate<>(producers);
    this.window = window;
    this.outcomeCounter = outcomeCounter;
  }

  static Opener opener(String hosts, Map<String, Object> tuning, int window) {
    return tally ->
        new SpringKafkaProducerAdapter(
            new DefaultKafkaProducerFactory<>(PlainKafkaProducerAdapter.settings(hosts, tuning)),
            new InFlightSendLimiter(window),
            tally);
  }

  @Override
  public void send(String topic, String key, byte[] body) throws InterruptedException {
    int size = body.length;
    window.acquire(size);
    var _ =
        template
            .send(topic, key, body)
            .whenComplete((_, failure) -> {
              window.release(size);
              outcomeCounter.recordOutcome(failure);
            });
  }

  @Override
  public void sendAndWait(String topic, String key, byte[] body) throws Exception {
    template.send(topic, key, body).get();
  }

  @Override
  public void close() {
    producers.destroy();
  }
}
