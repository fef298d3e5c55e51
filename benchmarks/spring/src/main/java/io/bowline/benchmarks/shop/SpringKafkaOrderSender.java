// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import java.util.concurrent.CompletableFuture;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.kafka.core.KafkaTemplate;
import tools.jackson.databind.json.JsonMapper;

/** Sends orders to the topic with Spring Kafka's template. */
final class SpringKafkaOrderSender implements DirectOrderSender {
  private final KafkaTemplate<String, byte[]> kafka;
  private final JsonMapper json;
  private final String topic;

  SpringKafkaOrderSender(
      KafkaTemplate<String, byte[]> kafka, JsonMapper json, @Value("${shop.topic}") String topic) {
    this.kafka = kafka;
    this.json = json;
    this.topic = topic;
  }

  @Override
  public CompletableFuture<?> send(PlacedOrder order) {
    return send(order.customer(), json.writeValueAsBytes(order));
  }

  CompletableFuture<?> send(String key, byte[] body) {
    return kafka.send(topic, key, body);
  }
}
