// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.kafka.engine.connect.SafeSettings;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.Metric;
import org.jspecify.annotations.Nullable;

/** Opens the producers of the two {@link KafkaSenders}. Thread-safe. */
public final class ProducerOpener {
  private final SafeSettings settings;
  private final Function<Map<String, Object>, Producer<byte[], byte[]>> clients;
  private @Nullable Boolean firstWasLarge;

  /** How many large batches of the last producer that had them were too large for their topic. */
  private @Nullable Metric splits;

  public ProducerOpener(
      SafeSettings settings, Function<Map<String, Object>, Producer<byte[], byte[]>> clients) {
    this.settings = settings;
    this.clients = clients;
  }

  public synchronized Producer<byte[], byte[]> usual() {
    return clients.apply(named(false));
  }

  /** With large batches, unless the limit of a topic was lowered under an earlier producer. */
  public synchronized Producer<byte[], byte[]> large() {
    Map<String, Object> chosen = named(true);
    if (splits != null && splits.metricValue() instanceof Double count && count > 0) {
      return clients.apply(chosen);
    }
    chosen.put("batch.size", SafeSettings.LARGE_BATCH_BYTES);
    Producer<byte[], byte[]> producer = clients.apply(chosen);
    splits =
        producer.metrics().values().stream()
            .filter(metric -> metric.metricName().name().equals("batch-split-total"))
            .findAny()
            .orElse(null);
    return producer;
  }

  /** Two clients with one id would collide in JMX. */
  private Map<String, Object> named(boolean large) {
    Map<String, Object> chosen = settings.producer();
    if (firstWasLarge == null) {
      firstWasLarge = large;
    } else if (firstWasLarge != large) {
      chosen.computeIfPresent("client.id", (name, id) -> id + "-2");
    }
    return chosen;
  }
}
