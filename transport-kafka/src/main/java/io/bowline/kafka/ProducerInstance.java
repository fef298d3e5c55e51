// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.transport.Outgoing;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.Producer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One producer of the client, from opening to closing, with its lanes. All of its sends get a
 * result before the next instance accepts messages. Thread-safe.
 */
final class ProducerInstance {
  private static final Logger LOG = LoggerFactory.getLogger(ProducerInstance.class);

  /** The most lanes of a topic; a higher number is assumed to be an error. */
  private static final int MOST_LANES = 1 << 17;

  /** How often the closing checks whether other threads still report failures. */
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final Producer<byte[], byte[]> producer;
  private final Listener listener;
  private final ClientMetrics metrics;
  private final Map<String, KafkaLane[]> lanes = new ConcurrentHashMap<>();
  private final ExecutorService later;
  private final AtomicInteger reporting = new AtomicInteger();
  private volatile boolean troubled;
  private volatile boolean useful;

  /** Events for the owner of an instance. */
  interface Listener {
    /**
     * The producer accepts no more messages; returns true for the first call. It is closed after
     * this.
     */
    boolean retire(ProducerInstance instance, Throwable why);

    /** All of its sends have a result, so the next producer may be opened. */
    void disposeLater(ProducerInstance instance, Throwable why);

    void bufferFull();

    void unreachable(String topic);

    /**
     * A message was stored after {@link ProducerInstance#trouble}; returns true if there is no
     * trouble left.
     */
    boolean isOver(ProducerInstance instance);
  }

  ProducerInstance(Producer<byte[], byte[]> producer, Listener listener) {
    this.producer = producer;
    this.listener = listener;
    metrics = new ClientMetrics(producer);
    later = Executors.newSingleThreadExecutor(ProducerInstance::thread);
  }

  private static Thread thread(Runnable task) {
    Thread thread = new Thread(task, "bowline-kafka-lanes");
    thread.setDaemon(true);
    return thread;
  }

  Producer<byte[], byte[]> producer() {
    return producer;
  }

  ClientMetrics metrics() {
    return metrics;
  }

  /**
   * The lane of a message.
   *
   * @throws IllegalArgumentException if no topic has such a lane
   */
  KafkaLane lane(Outgoing message) {
    KafkaLane[] known = lanes.get(message.topic());
    int lane = message.lane();
    return known != null && lane >= 0 && lane < known.length
        ? known[lane]
        : more(message.topic(), lane);
  }

  private KafkaLane more(String topic, int lane) {
    if (lane < 0 || lane >= MOST_LANES) {
      throw new IllegalArgumentException("Invalid partition: " + lane);
    }
    KafkaLane[] grown =
        lanes.compute(
            topic,
            (name, known) -> {
              int from = known == null ? 0 : known.length;
              if (known != null && lane < from) {
                return known;
              }
              int size = Math.max(lane + 1, Math.min(2 * from, MOST_LANES));
              KafkaLane[] all = known == null ? new KafkaLane[size] : Arrays.copyOf(known, size);
              for (int i = from; i < size; i++) {
                all[i] = new KafkaLane(this, name, i);
              }
              return all;
            });
    return grown[lane];
  }

  /** Runs a task on a thread that may wait for room in the client's buffer; one at a time. */
  void later(Runnable task) {
    try {
      later.execute(task);
    } catch (RejectedExecutionException put) {
      LOG.debug("The producer is closed, so nothing more is handed over", put);
    }
  }

  /** Runs what ends a send and reports its failure; {@link #dispose} waits for it. */
  void report(Runnable failure) {
    reporting.incrementAndGet();
    try {
      failure.run();
    } finally {
      reporting.decrementAndGet();
    }
  }

  /** Whether the client may have sent something twice since then. */
  boolean mayHaveTriedAgainSince(long sentAt) {
    return metrics.mayHaveTriedAgainSince(sentAt);
  }

  /** Whether it has stored anything. */
  boolean isUseful() {
    return useful;
  }

  /** A message was stored. */
  void stored() {
    if (!useful) {
      useful = true;
    }
    if (troubled && listener.isOver(this)) {
      troubled = false;
    }
  }

  /** Reports each stored message from now on, until the trouble is over. */
  void trouble() {
    troubled = true;
  }

  boolean retire(Throwable why) {
    return listener.retire(this, why);
  }

  void disposeLater(Throwable why) {
    listener.disposeLater(this, why);
  }

  /** Closes it, from any thread except the client's own. */
  void end(Throwable why) {
    if (retire(why)) {
      disposeLater(why);
    }
  }

  void bufferFull() {
    troubled = true;
    listener.bufferFull();
  }

  void unreachable(String topic) {
    listener.unreachable(topic);
  }

  /** Whether messages wait for the first one of their lane. */
  boolean holdsSomeBack() {
    return lanes().anyMatch(KafkaLane::holdsSomeBack);
  }

  private Stream<KafkaLane> lanes() {
    return lanes.values().stream().flatMap(Arrays::stream);
  }

  /** Accepts no more messages. Those that were not handed over fail as such. */
  void closeLanes() {
    lanes().forEach(KafkaLane::close);
    later.shutdown();
  }

  /** As {@link KafkaLane#failOlder}, in all lanes. */
  long failOlder(long moment, long now, String why) {
    long oldest = -1;
    for (KafkaLane[] ofTopic : lanes.values()) {
      for (KafkaLane lane : ofTopic) {
        oldest = Math.max(oldest, lane.failOlder(moment, now, why));
      }
    }
    return oldest;
  }

  /**
   * Closes the client without waiting for the broker. Waits for the client's thread unless called
   * by it. That thread then still sends the batches that it has taken from its buffer, at most one
   * for each partition, even one that it has just reported as expired. They keep their sequence
   * numbers, so they overtake nothing, and their sends are UNKNOWN.
   */
  void stop() {
    try {
      producer.close(Duration.ZERO);
    } catch (RuntimeException e) {
      LOG.debug("A broken Kafka producer failed to close", e);
    }
  }

  /**
   * Closes the client, ends sends without a result, and waits until all failures are reported, also
   * those that other threads report. Must not be called from a callback.
   */
  void dispose(Throwable why) {
    closeLanes();
    stop();
    String broke = "its Kafka producer broke (" + why + ")";
    abandon(broke);
    while (!lanes().allMatch(KafkaLane::isEmpty) || reporting.get() > 0) {
      LockSupport.parkNanos(CHECK_NANOS);
      abandon(broke);
    }
  }

  /** Ends all sends in flight. */
  void abandon(String why) {
    long now = System.nanoTime();
    failOlder(now, now, why + ". " + KafkaVerdicts.MAY_BE_STORED + ".");
  }
}
