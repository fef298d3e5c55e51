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
  private static final String GROUP = "producer-metrics";

  private static final String TOPIC_GROUP = "producer-topic-metrics";
  private static final String RETRIES = "record-retry-total";
  private static final Set<String> FAILED_LOGINS =
      Set.of("failed-authentication-total", "failed-reauthentication-total");

  private final Producer<byte[], byte[]> producer;
  private final @Nullable Metric retries;
  private final @Nullable Metric available;
  private final @Nullable Metric total;
  private final @Nullable Metric closes;
  private final Count ofCloses = new Count();
  private final Count ofAll = new Count();
  private final Map<String, Count> ofTopics = new HashMap<>();
  private boolean changedBefore;

  /** The last value read from a counter of the client, and when a change was last noticed. */
  private static final class Count {
    private double steady;
    private long steadySince;

    boolean update(double seen, long now) {
      boolean changed = seen != steady;
      if (changed) {
        steady = seen;
        steadySince = now;
      }
      return changed;
    }

    boolean hasGrownSince(long time) {
      return steady > 0 && steadySince - time > 0;
    }

    boolean mayHaveGrownSince(double seen, long time) {
      return seen != 0 && (seen != steady || steadySince - time > 0);
    }
  }

  public ClientMetrics(Producer<byte[], byte[]> producer, long now) {
    this.producer = producer;
    Map<MetricName, ? extends Metric> all = producer.metrics();
    retries = find(all, RETRIES);
    closes = find(all, "connection-close-total");
    available = find(all, "buffer-available-bytes");
    total = find(all, "buffer-total-bytes");
    update(now);
  }

  private static @Nullable Metric find(Map<MetricName, ? extends Metric> all, String name) {
    for (Map.Entry<MetricName, ? extends Metric> metric : all.entrySet()) {
      if (metric.getKey().group().equals(GROUP) && metric.getKey().name().equals(name)) {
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
    boolean changed = ofAll.update(read(retries), now);
    if (changed || changedBefore) {
      retriesOfTopics().forEach((topic, seen) -> count(topic).update(seen, now));
    }
    changedBefore = changed;
    ofCloses.update(read(closes), now);
  }

  /**
   * Whether the client has closed a connection and repeated a batch since that time, as it does
   * when a request times out. It repeats nothing while it reaches no leader.
   */
  public synchronized boolean showTimeoutSince(long time) {
    return ofAll.hasGrownSince(time) && ofCloses.hasGrownSince(time);
  }

  /**
   * Whether the client may have retried a batch of a topic since that time; true if unknown. The
   * client counts a retry before it sends it.
   */
  public synchronized boolean mayHaveTriedAgainSince(String topic, long sentAt) {
    if (!ofAll.mayHaveGrownSince(read(retries), sentAt)) {
      return false;
    }
    double seen = read(retriesOf(topic));
    return count(topic).mayHaveGrownSince(seen, sentAt);
  }

  private @Nullable Metric retriesOf(String topic) {
    if (retries == null) {
      return null;
    }
    Map<String, String> tags = new HashMap<>(retries.metricName().tags());
    tags.put("topic", topic);
    return producer.metrics().get(new MetricName(RETRIES, TOPIC_GROUP, "", tags));
  }

  private Map<String, Double> retriesOfTopics() {
    Map<String, Double> counts = new HashMap<>();
    producer
        .metrics()
        .forEach(
            (name, metric) -> {
              if (name.name().equals(RETRIES) && name.group().equals(TOPIC_GROUP)) {
                counts.put(name.tags().getOrDefault("topic", ""), read(metric));
              }
            });
    return counts;
  }

  private Count count(String topic) {
    return ofTopics.computeIfAbsent(topic, first -> new Count());
  }

  /** Whether a login or TLS handshake of the client with these metrics has ever failed. */
  public static boolean showFailedLogin(Map<MetricName, ? extends Metric> all) {
    return all.entrySet().stream()
        .anyMatch(one -> FAILED_LOGINS.contains(one.getKey().name()) && read(one.getValue()) > 0);
  }

  /** How many responses the client with these metrics has received from all brokers. */
  static double responses(Map<MetricName, ? extends Metric> all) {
    return all.entrySet().stream()
        .filter(one -> one.getKey().name().equals("response-total"))
        .filter(one -> !one.getKey().tags().containsKey("node-id"))
        .mapToDouble(one -> read(one.getValue()))
        .sum();
  }

  /** Whether this part of the buffer is free; true if unknown. */
  public boolean hasRoom(double part) {
    double free = read(available);
    double all = read(total);
    return !(free < all * part);
  }

  private static double read(@Nullable Metric metric) {
    return metric != null && metric.metricValue() instanceof Double value ? value : Double.NaN;
  }
}
