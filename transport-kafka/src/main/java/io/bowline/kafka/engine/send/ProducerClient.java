// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.send;

import io.bowline.engine.Threads;
import io.bowline.kafka.engine.connect.ClientMetrics;
import io.bowline.transport.Outgoing;
import io.bowline.transport.SendCallback;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.Producer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One producer of the client, from opening to closing, with its lanes. All of its sends get a
 * result before the next instance accepts messages. Thread-safe.
 */
final class ProducerClient {
  private static final Logger LOG = LoggerFactory.getLogger(ProducerClient.class);

  /** The most lanes of a topic; a higher number is assumed to be an error. */
  private static final int MOST_LANES = 1 << 17;

  /** How often the closing checks whether other threads still report failures. */
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** How many bytes may wait in all lanes, before those with the most reject further messages. */
  static final long MOST_WAITING_BYTES = 32L << 20;

  private final Producer<byte[], byte[]> producer;

  /** The part of the client's buffer that is left to lanes that have nothing in it. */
  private final double reserve;

  private final Listener listener;
  private final ClientMetrics metrics;
  private final Map<String, KafkaLane[]> lanes = new ConcurrentHashMap<>();
  private final LongSupplier clock;
  private final long openedAt;
  private final ExecutorService later = thread("bowline-kafka-lanes");
  private final ExecutorService lookups = thread("bowline-kafka-lookups");
  private final AtomicLong waitingBytes = new AtomicLong();
  private final AtomicInteger compressing = new AtomicInteger();
  private final AtomicInteger reporting = new AtomicInteger();
  private volatile boolean troubled;
  private volatile boolean useful;

  // The next two fields are written by the periodic check of deadlines.
  private volatile long answeredAt;
  private long unstalledAt;

  /** Whether a query has reached no broker since the last answer. */
  private volatile boolean brokersAway;

  /** The events that a producer client reports to the sender that owns it. */
  interface Listener {
    /**
     * The producer accepts no more messages; returns true for the first call. It is closed after
     * this.
     */
    boolean retire(ProducerClient instance, Throwable why);

    /**
     * Closes a retired producer in the background. Once all its sends have a result, the next
     * producer may be opened.
     */
    void disposeLater(ProducerClient instance, Throwable why);

    void bufferFull();

    void unreachable(String topic);

    /** Where copies go that are too large; null if this producer is the one that compresses. */
    @Nullable CompressedCopies compressedCopies();

    /**
     * A message was stored after {@link ProducerClient#trouble}; returns true if there is no
     * trouble left.
     */
    boolean isOver(ProducerClient instance);
  }

  ProducerClient(
      Producer<byte[], byte[]> producer, double reserve, Listener listener, LongSupplier clock) {
    this.reserve = reserve;
    this.producer = producer;
    this.listener = listener;
    this.clock = clock;
    openedAt = clock.getAsLong();
    answeredAt = openedAt;
    unstalledAt = openedAt;
    metrics = new ClientMetrics(producer, openedAt);
  }

  /** Creates an executor with one thread, which exists only while it is needed. */
  static ExecutorService thread(String name) {
    return Threads.pool(name, 1, Duration.ofMinutes(1));
  }

  long now() {
    return clock.getAsLong();
  }

  long openedAt() {
    return openedAt;
  }

  Producer<byte[], byte[]> producer() {
    return producer;
  }

  ClientMetrics metrics() {
    return metrics;
  }

  /** Whether the client's buffer has room besides its reserve. */
  boolean hasRoom() {
    return metrics.hasRoom(reserve);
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
              TopicLimits limits = known == null ? new TopicLimits() : known[0].limits();
              TopicLookup lookup =
                  known == null
                      ? new TopicLookup(this, name, task -> run(lookups, task))
                      : known[0].lookup();
              for (int i = from; i < size; i++) {
                all[i] = new KafkaLane(this, name, i, limits, lookup);
              }
              return all;
            });
    return grown[lane];
  }

  /** Runs a task on a thread that may wait for room in the client's buffer; one at a time. */
  void later(Runnable task) {
    run(later, task);
  }

  private static void run(ExecutorService thread, Runnable task) {
    try {
      thread.execute(task);
    } catch (RejectedExecutionException closed) {
      LOG.debug("The producer is closed, so nothing more is handed over", closed);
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

  /** The client knows the partitions of a topic. */
  void found(String topic) {
    KafkaLane[] known = lanes.get(topic);
    if (known != null) {
      known[0].lookup().found();
    }
  }

  void countWaiting(long bytes) {
    waitingBytes.addAndGet(bytes);
  }

  boolean hasTooManyWaiting() {
    return waitingBytes.get() > MOST_WAITING_BYTES;
  }

  /** Sends a copy compressed, if that is possible; {@link #compressed} follows its result. */
  boolean compress(Outgoing copy, SendCallback result) {
    CompressedCopies copies = listener.compressedCopies();
    if (copies == null) {
      return false;
    }
    compressing.incrementAndGet();
    copies.send(copy, result);
    return true;
  }

  void compressed() {
    compressing.decrementAndGet();
  }

  boolean isUseful() {
    return useful;
  }

  void stored() {
    if (!useful) {
      useful = true;
    }
    if (troubled && listener.isOver(this)) {
      troubled = false;
    }
  }

  /**
   * Reports each stored message to the listener from now on, until the listener confirms the
   * recovery.
   */
  void trouble() {
    troubled = true;
  }

  boolean retire(Throwable why) {
    return listener.retire(this, why);
  }

  void disposeLater(Throwable why) {
    listener.disposeLater(this, why);
  }

  /**
   * Closes the producer in the background. May be called from any thread except the client's own.
   */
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

  /** Whether there are messages that the client does not have yet. */
  boolean holdsSomeBack() {
    return compressing.get() > 0 || lanes().anyMatch(KafkaLane::holdsSomeBack);
  }

  /** Whether the client has messages whose sends have ended. */
  boolean isStalled() {
    return lanes().anyMatch(KafkaLane::isStalled);
  }

  /** Whether a lane that is not stalled has sends in flight. */
  boolean isBusy() {
    return lanes().anyMatch(KafkaLane::isBusy);
  }

  /** Whether a send that waits or is in flight meets a condition. */
  boolean holds(Predicate<KafkaSend> condition) {
    return lanes().anyMatch(lane -> lane.holds(condition));
  }

  private Stream<KafkaLane> lanes() {
    return lanes.values().stream().flatMap(Arrays::stream);
  }

  /** Accepts no more messages. Those that were not handed over fail as such. */
  void closeLanes() {
    lanes().forEach(KafkaLane::close);
    later.shutdown();
    lookups.shutdown();
  }

  /** Ends the overdue sends of all lanes; returns the longest wait for progress. */
  long checkDeadlines(long now, long timeout, String noAnswer) {
    Long ahead = null;
    for (KafkaLane[] ofTopic : lanes.values()) {
      for (KafkaLane lane : ofTopic) {
        Long answered = lane.noteAnswers(now);
        if (answered != null && (ahead == null || answered - ahead < 0)) {
          ahead = answered;
        }
      }
    }
    if (ahead != null) {
      answeredAt = now;
      brokersAway = false;
    }
    if (!isStalled()) {
      unstalledAt = now;
    }
    long longest = -1;
    for (KafkaLane[] ofTopic : lanes.values()) {
      for (KafkaLane lane : ofTopic) {
        longest = Math.max(longest, lane.checkDeadlines(now, ahead, timeout, noAnswer));
      }
    }
    return longest;
  }

  /** How long no lane has had an answer, in nanoseconds. */
  long unansweredFor(long now) {
    return now - answeredAt;
  }

  /** How long some lane has been stalled, in nanoseconds. */
  long stalledFor(long now) {
    return now - unstalledAt;
  }

  /** Records that a query has reached no broker. */
  void brokersAway() {
    brokersAway = true;
  }

  boolean areBrokersAway() {
    return brokersAway;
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
    while (!lanes().allMatch(KafkaLane::isDrained) || reporting.get() > 0) {
      LockSupport.parkNanos(CHECK_NANOS);
      abandon(broke);
    }
  }

  /** Ends all sends in flight. */
  void abandon(String why) {
    lanes().forEach(lane -> lane.abandon(why));
  }
}
