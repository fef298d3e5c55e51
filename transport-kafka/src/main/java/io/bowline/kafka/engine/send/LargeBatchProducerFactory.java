// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.Metric;
import org.jspecify.annotations.Nullable;

/**
 * Opens the producers of one sender with large batches, until those have proved too large for a
 * topic or for the link.
 *
 * <p>A batch takes its full size of the client's buffer, however little it holds. So a sender has
 * at most {@link #MAX_LANES_PER_SENDER} lanes, of all topics together, and its buffer has a reserve
 * for what these can take while they get no answers: six batches of 128 KiB each, or two of 384 KiB
 * with one request in flight. Thread-safe.
 */
final class LargeBatchProducerFactory implements Supplier<Producer<byte[], byte[]>> {
  static final int MAX_LANES_PER_SENDER = 32;

  /**
   * The fraction of the producer's buffer that is reserved for lanes that have no batch in it yet.
   */
  static final double BUFFER_RESERVE_FRACTION = 0.5;

  private static final long PRODUCER_BUFFER_BYTES = 48L << 20;

  private final int batchBytes;
  private final Supplier<Map<String, Object>> settings;
  private final Function<Map<String, Object>, Producer<byte[], byte[]>> producerFactory;

  /**
   * Counts the batches that were too large for their topic, in the last producer that used large
   * batches.
   */
  private @Nullable Metric splitCountMetric;

  private boolean largeBatchesDisabled;

  LargeBatchProducerFactory(
      int batchBytes,
      Supplier<Map<String, Object>> settings,
      Function<Map<String, Object>, Producer<byte[], byte[]>> producerFactory) {
    this.batchBytes = batchBytes;
    this.settings = settings;
    this.producerFactory = producerFactory;
  }

  @Override
  public synchronized Producer<byte[], byte[]> get() {
    Map<String, Object> chosen = settings.get();
    chosen.put("buffer.memory", PRODUCER_BUFFER_BYTES);
    largeBatchesDisabled |= hasSplitBatches();
    if (largeBatchesDisabled) {
      return producerFactory.apply(chosen);
    }
    chosen.put("batch.size", batchBytes);
    Producer<byte[], byte[]> producer = producerFactory.apply(chosen);
    splitCountMetric =
        producer.metrics().values().stream()
            .filter(metric -> metric.metricName().name().equals("batch-split-total"))
            .findAny()
            .orElse(null);
    return producer;
  }

  synchronized boolean hasSplitBatches() {
    return splitCountMetric != null
        && splitCountMetric.metricValue() instanceof Double count
        && count > 0;
  }

  /**
   * Makes later producers use the client's default batch size. Returns false if large batches were
   * already disabled.
   */
  synchronized boolean tryDisableLargeBatches() {
    boolean first = !largeBatchesDisabled;
    largeBatchesDisabled = true;
    return first;
  }
}
