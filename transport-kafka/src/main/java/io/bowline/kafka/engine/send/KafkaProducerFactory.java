// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.kafka.engine.connect.KafkaClientSettings;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.Producer;
import org.jspecify.annotations.Nullable;

/** Opens the producers of the {@link KafkaSenderRouter}. Thread-safe. */
public final class KafkaProducerFactory {
  private final KafkaClientSettings settings;
  private final Function<Map<String, Object>, Producer<byte[], byte[]>> producerFactory;
  private final String clientIdSuffix;
  private @Nullable Boolean firstProducerHasLargeBatches;

  /**
   * @param clientIdSuffix is appended to the client id of the producers of a {@link
   *     SendersByBatchSize}
   */
  public KafkaProducerFactory(
      KafkaClientSettings settings,
      String clientIdSuffix,
      Function<Map<String, Object>, Producer<byte[], byte[]>> producerFactory) {
    this.settings = settings;
    this.clientIdSuffix = clientIdSuffix;
    this.producerFactory = producerFactory;
  }

  public Producer<byte[], byte[]> openWithDefaultBatches() {
    return producerFactory.apply(settingsWithUniqueClientId(false));
  }

  /** Returns a supplier that opens Kafka producers with a large {@code batch.size}. */
  public Supplier<Producer<byte[], byte[]>> largeBatchProducerSupplier() {
    return new LargeBatchProducerFactory(
        KafkaClientSettings.LARGE_BATCH_BYTES,
        () -> settingsWithUniqueClientId(true),
        producerFactory);
  }

  /**
   * Returns a supplier that opens the Kafka producers for one of the {@link PipelinedRelaySenders}.
   */
  public Supplier<Producer<byte[], byte[]>> pipelinedRelayProducerSupplier(
      int producerNumber, boolean largeBatches) {
    return largeBatches
        ? new LargeBatchProducerFactory(
            KafkaClientSettings.PIPELINED_RELAY_BATCH_BYTES,
            () -> settings.forPipelinedRelayProducer(producerNumber),
            producerFactory)
        : () -> producerFactory.apply(settings.forPipelinedRelayProducer(producerNumber));
  }

  /**
   * Gives each producer of a pair its own client id, since two clients with one id would collide in
   * JMX.
   */
  private synchronized Map<String, Object> settingsWithUniqueClientId(boolean largeBatches) {
    Map<String, Object> chosen = settings.forProducer();
    chosen.computeIfPresent("client.id", (_, id) -> id + clientIdSuffix);
    if (firstProducerHasLargeBatches == null) {
      firstProducerHasLargeBatches = largeBatches;
    } else if (firstProducerHasLargeBatches != largeBatches) {
      chosen.computeIfPresent("client.id", (_, id) -> id + "-2");
    }
    return chosen;
  }
}
