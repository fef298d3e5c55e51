// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.jspecify.annotations.Nullable;

/**
 * Reads from the producer's metrics what its callbacks do not report: whether it has retried
 * anything, whether a login failed, and how full its buffer is. Thread-safe.
 */
public final class ClientMetrics {
  private static final String PRODUCER_METRIC_GROUP = "producer-metrics";

  private static final String TOPIC_METRIC_GROUP = "producer-topic-metrics";
  private static final String RETRY_METRIC = "record-retry-total";
  private static final Set<String> FAILED_LOGIN_METRICS =
      Set.of("failed-authentication-total", "failed-reauthentication-total");

  private final Producer<byte[], byte[]> producer;
  private final @Nullable Metric retryTotalMetric;
  private final @Nullable Metric availableBufferBytes;
  private final @Nullable Metric totalBufferBytes;
  private final @Nullable Metric closedConnections;
  private final CounterTracker closedConnectionCount = new CounterTracker();
  private final CounterTracker retryCount = new CounterTracker();
  private final Map<String, CounterTracker> retryCountsByTopic = new HashMap<>();
  private boolean retriesChangedLastUpdate;

  /** The last value read from a counter of the client, and when a change was last noticed. */
  private static final class CounterTracker {
    private double lastValue;
    private long changedAtNanos;

    boolean update(double currentValue, long now) {
      boolean changed = currentValue != lastValue;
      if (changed) {
        lastValue = currentValue;
        changedAtNanos = now;
      }
      return changed;
    }

    boolean hasGrownSince(long sinceNanos) {
      return lastValue > 0 && changedAtNanos - sinceNanos > 0;
    }

    boolean mayHaveGrownSince(double currentValue, long sinceNanos) {
      return currentValue != 0 && (currentValue != lastValue || changedAtNanos - sinceNanos > 0);
    }
  }

  public ClientMetrics(Producer<byte[], byte[]> producer, long now) {
    this.producer = producer;
    Map<MetricName, ? extends Metric> all = producer.metrics();
    retryTotalMetric = findMetric(all, RETRY_METRIC);
    closedConnections = findMetric(all, "connection-close-total");
    availableBufferBytes = findMetric(all, "buffer-available-bytes");
    totalBufferBytes = findMetric(all, "buffer-total-bytes");
    update(now);
  }

  private static @Nullable Metric findMetric(
      Map<MetricName, ? extends Metric> metrics, String name) {
    for (Map.Entry<MetricName, ? extends Metric> metric : metrics.entrySet()) {
      if (metric.getKey().group().equals(PRODUCER_METRIC_GROUP)
          && metric.getKey().name().equals(name)) {
        return metric.getValue();
      }
    }
    return null;
  }

  /**
   * Reads the counters of retries and closed connections. Called at intervals with a time of {@link
   * System#nanoTime}.
   */
  public synchronized void update(long now) {
    // The client updates a topic's retry count just after the total, so the topics are read
    // once more after a change.
    boolean changed = retryCount.update(readValue(retryTotalMetric), now);
    if (changed || retriesChangedLastUpdate) {
      retriesOfTopics().forEach((topic, seen) -> retryCountOf(topic).update(seen, now));
    }
    retriesChangedLastUpdate = changed;
    closedConnectionCount.update(readValue(closedConnections), now);
  }

  /**
   * Whether the client has closed a connection and repeated a batch since that time, as it does
   * when a request times out. It repeats nothing while it reaches no leader.
   */
  public synchronized boolean hasRequestTimedOutSince(long sinceNanos) {
    return retryCount.hasGrownSince(sinceNanos) && closedConnectionCount.hasGrownSince(sinceNanos);
  }

  /**
   * Whether the client might have retried a batch of a topic since that time; true if unknown. The
   * client counts a retry before it sends it.
   */
  public synchronized boolean mayHaveRetriedSince(String topic, long sentAtNanos) {
    if (!retryCount.mayHaveGrownSince(readValue(retryTotalMetric), sentAtNanos)) {
      return false;
    }
    double seen = readValue(retriesOf(topic));
    return retryCountOf(topic).mayHaveGrownSince(seen, sentAtNanos);
  }

  private @Nullable Metric retriesOf(String topic) {
    if (retryTotalMetric == null) {
      return null;
    }
    Map<String, String> tags = new HashMap<>(retryTotalMetric.metricName().tags());
    tags.put("topic", topic);
    return producer.metrics().get(new MetricName(RETRY_METRIC, TOPIC_METRIC_GROUP, "", tags));
  }

  private Map<String, Double> retriesOfTopics() {
    Map<String, Double> counts = new HashMap<>();
    producer
        .metrics()
        .forEach((name, metric) -> {
          if (name.name().equals(RETRY_METRIC) && name.group().equals(TOPIC_METRIC_GROUP)) {
            counts.put(name.tags().getOrDefault("topic", ""), readValue(metric));
          }
        });
    return counts;
  }

  private CounterTracker retryCountOf(String topic) {
    return retryCountsByTopic.computeIfAbsent(topic, _ -> new CounterTracker());
  }

  /** Whether a login or TLS handshake of the client with these metrics has ever failed. */
  public static boolean hasFailedLogin(Map<MetricName, ? extends Metric> metrics) {
    return metrics.entrySet().stream()
        .anyMatch(one ->
            FAILED_LOGIN_METRICS.contains(one.getKey().name()) && readValue(one.getValue()) > 0);
  }

  /** How many responses the client with these metrics has received from all brokers. */
  static double countResponses(Map<MetricName, ? extends Metric> metrics) {
    return metrics.entrySet().stream()
        .filter(one -> one.getKey().name().equals("response-total"))
        .filter(one -> !one.getKey().tags().containsKey("node-id"))
        .mapToDouble(one -> readValue(one.getValue()))
        .sum();
  }

  /**
   * Whether at least the given fraction of the producer's send buffer is free; true if the metrics
   * do not say.
   */
  public boolean hasFreeBuffer(double fraction) {
    double free = readValue(availableBufferBytes);
    double all = readValue(totalBufferBytes);
    return !(free < all * fraction);
  }

  private static double readValue(@Nullable Metric metric) {
    return metric != null && metric.metricValue() instanceof Double value ? value : Double.NaN;
  }
}
