// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import java.util.Map;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.jspecify.annotations.Nullable;

/**
 * Reads from the producer's metrics what its callbacks do not report: whether it has retried
 * anything, and how full its buffer is. Thread-safe.
 */
final class ClientMetrics {
  private static final String GROUP = "producer-metrics";

  private final @Nullable Metric retries;
  private final @Nullable Metric available;
  private final @Nullable Metric total;

  /** A count of retries, and since when it may be outdated. */
  private double steady;

  private long steadySince;

  ClientMetrics(Producer<byte[], byte[]> producer) {
    Map<MetricName, ? extends Metric> all = producer.metrics();
    retries = find(all, "record-retry-total");
    available = find(all, "buffer-available-bytes");
    total = find(all, "buffer-total-bytes");
    update(System.nanoTime());
  }

  private static @Nullable Metric find(Map<MetricName, ? extends Metric> all, String name) {
    for (Map.Entry<MetricName, ? extends Metric> metric : all.entrySet()) {
      if (metric.getKey().group().equals(GROUP) && metric.getKey().name().equals(name)) {
        return metric.getValue();
      }
    }
    return null;
  }

  /** Updates the count; called at intervals with a time of {@link System#nanoTime}. */
  synchronized void update(long now) {
    double seen = read(retries);
    if (seen != steady) {
      steady = seen;
      steadySince = now;
    }
  }

  /**
   * Whether the client may have retried a batch since that time; true if unknown. The client counts
   * a retry before it sends it.
   */
  synchronized boolean mayHaveTriedAgainSince(long sentAt) {
    double seen = read(retries);
    return seen != 0 && (seen != steady || steadySince - sentAt > 0);
  }

  /** Whether a quarter of the buffer is free; true if unknown. */
  boolean hasRoom() {
    double free = read(available);
    double all = read(total);
    return !(free < all / 4);
  }

  private static double read(@Nullable Metric metric) {
    return metric != null && metric.metricValue() instanceof Double value ? value : Double.NaN;
  }
}
