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
 * One instance of Kafka's producer, from opening to closing, with its lanes. All of its sends get a
 * result before the next instance accepts messages. Thread-safe.
 */
final class KafkaProducerSession {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaProducerSession.class);

  /** The most lanes of a topic; a higher number is assumed to be an error. */
  private static final int MAX_LANES_PER_TOPIC = 1 << 17;

  /** How often the closing checks whether other threads still report failures. */
  private static final long DISPOSE_POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** How many bytes may wait in all lanes, before those with the most reject further messages. */
  static final long MAX_WAITING_BYTES = 32L << 20;

  private final Producer<byte[], byte[]> producer;

  /** The part of the client's buffer that is left to lanes that have nothing in it. */
  private final double bufferReserveFraction;

  private final Listener listener;
  private final ClientMetrics metrics;
  private final Map<String, PartitionSender[]> lanesByTopic = new ConcurrentHashMap<>();
  private final LongSupplier nanoClock;
  private final long openedAtNanos;
  private final ExecutorService handOverExecutor = newOnDemandExecutor("bowline-kafka-lanes");
  private final ExecutorService lookupExecutor = newOnDemandExecutor("bowline-kafka-lookups");
  private final AtomicLong bytesQueuedInLanes = new AtomicLong();
  private final AtomicInteger compressionsInFlight = new AtomicInteger();
  private final AtomicInteger failuresBeingReported = new AtomicInteger();
  private volatile boolean awaitingRecovery;
  private volatile boolean hasStoredMessage;

  // The next two fields are written by the periodic check of deadlines.
  private volatile long lastAnswerNanos;
  private long lastWithoutOverdueNanos;

  /** Whether a query has reached no broker since the last answer. */
  private volatile boolean brokersUnreachable;

  /** The events that a producer session reports to the sender that owns it. */
  interface Listener {
    /**
     * Takes a failed producer out of use, so that it gets no more messages. Returns true only for
     * the first call, whose caller then has the producer closed.
     */
    boolean tryRetire(KafkaProducerSession instance, Throwable why);

    /**
     * Closes a retired producer in the background. Once all its sends have a result, the next
     * producer may be opened.
     */
    void disposeLater(KafkaProducerSession instance, Throwable why);

    void onBufferFull();

    void onTopicUnreachable(String topic);

    /**
     * Returns the sender that compresses oversized copies of messages, such as dead letters; null
     * if this producer is itself the compressing one.
     */
    @Nullable CompressingSender compressingSender();

    /**
     * A message was stored after {@link KafkaProducerSession#watchForRecovery}; returns true if
     * there is no trouble left.
     */
    boolean confirmRecovery(KafkaProducerSession instance);
  }

  KafkaProducerSession(
      Producer<byte[], byte[]> producer,
      double bufferReserveFraction,
      Listener listener,
      LongSupplier nanoClock) {
    this.bufferReserveFraction = bufferReserveFraction;
    this.producer = producer;
    this.listener = listener;
    this.nanoClock = nanoClock;
    openedAtNanos = nanoClock.getAsLong();
    lastAnswerNanos = openedAtNanos;
    lastWithoutOverdueNanos = openedAtNanos;
    metrics = new ClientMetrics(producer, openedAtNanos);
  }

  /** Creates an executor with one thread, which exists only while it is needed. */
  static ExecutorService newOnDemandExecutor(String name) {
    return Threads.newPool(name, 1, Duration.ofMinutes(1));
  }

  long nowNanos() {
    return nanoClock.getAsLong();
  }

  long openedAtNanos() {
    return openedAtNanos;
  }

  Producer<byte[], byte[]> producer() {
    return producer;
  }

  ClientMetrics metrics() {
    return metrics;
  }

  /** Whether the client's buffer has room besides its reserve. */
  boolean hasBufferRoom() {
    return metrics.hasFreeBuffer(bufferReserveFraction);
  }

  /**
   * The lane of a message.
   *
   * @throws IllegalArgumentException if no topic has such a lane
   */
  PartitionSender laneOf(Outgoing message) {
    PartitionSender[] known = lanesByTopic.get(message.topic());
    int lane = message.lane();
    return known != null && lane >= 0 && lane < known.length
        ? known[lane]
        : createLanesUpTo(message.topic(), lane);
  }

  private PartitionSender createLanesUpTo(String topic, int lane) {
    if (lane < 0 || lane >= MAX_LANES_PER_TOPIC) {
      throw new IllegalArgumentException("Invalid partition: " + lane);
    }
    PartitionSender[] grown =
        lanesByTopic.compute(
            topic,
            (name, known) -> {
              int from = known == null ? 0 : known.length;
              if (known != null && lane < from) {
                return known;
              }
              int size = Math.max(lane + 1, Math.min(2 * from, MAX_LANES_PER_TOPIC));
              PartitionSender[] all =
                  known == null ? new PartitionSender[size] : Arrays.copyOf(known, size);
              LearnedTopicLimits limits =
                  known == null ? new LearnedTopicLimits() : known[0].limits();
              BackgroundTopicLookup lookup =
                  known == null
                      ? new BackgroundTopicLookup(
                          this, name, task -> executeUnlessClosed(lookupExecutor, task))
                      : known[0].lookup();
              for (int i = from; i < size; i++) {
                all[i] = new PartitionSender(this, name, i, limits, lookup);
              }
              return all;
            });
    return grown[lane];
  }

  /** Runs a task on a thread that may wait for room in the client's buffer; one at a time. */
  void runOnHandOverThread(Runnable task) {
    executeUnlessClosed(handOverExecutor, task);
  }

  private static void executeUnlessClosed(ExecutorService executor, Runnable task) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException closed) {
      LOG.debug("The producer is closed, so nothing more is handed over", closed);
    }
  }

  /**
   * Runs an action that fails a send, and counts it as running so that {@link #dispose} waits for
   * it.
   */
  void runFailureReport(Runnable report) {
    failuresBeingReported.incrementAndGet();
    try {
      report.run();
    } finally {
      failuresBeingReported.decrementAndGet();
    }
  }

  /**
   * Clears a topic's cached look-up failure, once Kafka's client has found the topic's partitions.
   */
  void onTopicFound(String topic) {
    PartitionSender[] known = lanesByTopic.get(topic);
    if (known != null) {
      known[0].lookup().clearFailure();
    }
  }

  void addWaitingBytes(long bytes) {
    bytesQueuedInLanes.addAndGet(bytes);
  }

  boolean exceedsMaxWaitingBytes() {
    return bytesQueuedInLanes.get() > MAX_WAITING_BYTES;
  }

  /**
   * Sends a copy compressed, if that is possible; {@link #onCompressedSendEnded} follows its
   * result.
   */
  boolean trySendCompressed(Outgoing copy, SendCallback result) {
    CompressingSender copies = listener.compressingSender();
    if (copies == null) {
      return false;
    }
    compressionsInFlight.incrementAndGet();
    copies.send(copy, result);
    return true;
  }

  void onCompressedSendEnded() {
    compressionsInFlight.decrementAndGet();
  }

  boolean hasStoredMessage() {
    return hasStoredMessage;
  }

  void onMessageStored() {
    if (!hasStoredMessage) {
      hasStoredMessage = true;
    }
    if (awaitingRecovery && listener.confirmRecovery(this)) {
      awaitingRecovery = false;
    }
  }

  /**
   * Reports each stored message to the listener from now on, until the listener confirms the
   * recovery.
   */
  void watchForRecovery() {
    awaitingRecovery = true;
  }

  boolean tryRetire(Throwable why) {
    return listener.tryRetire(this, why);
  }

  void disposeLater(Throwable why) {
    listener.disposeLater(this, why);
  }

  /**
   * Closes the producer in the background. May be called from any thread except the client's own.
   */
  void retireAndDispose(Throwable why) {
    if (tryRetire(why)) {
      disposeLater(why);
    }
  }

  void onBufferFull() {
    awaitingRecovery = true;
    listener.onBufferFull();
  }

  void onTopicUnreachable(String topic) {
    listener.onTopicUnreachable(topic);
  }

  /**
   * Whether messages are still queued in the lanes or being sent compressed, outside this Kafka
   * producer.
   */
  boolean hasWaitingMessages() {
    return compressionsInFlight.get() > 0
        || allLanes().anyMatch(PartitionSender::hasWaitingMessages);
  }

  /** Whether Kafka's client still holds messages whose sends were already reported as UNKNOWN. */
  boolean hasOverdueSends() {
    return allLanes().anyMatch(PartitionSender::hasOverdueSends);
  }

  /** Whether a lane without overdue messages has sends that wait or are in flight. */
  boolean hasSendsInHealthyLanes() {
    return allLanes().anyMatch(PartitionSender::hasSendsButNoneOverdue);
  }

  /** Whether a send that waits or is in flight meets a condition. */
  boolean hasSendMatching(Predicate<KafkaSend> condition) {
    return allLanes().anyMatch(lane -> lane.hasSendMatching(condition));
  }

  private Stream<PartitionSender> allLanes() {
    return lanesByTopic.values().stream().flatMap(Arrays::stream);
  }

  /**
   * Closes all lanes to new messages. Waiting messages that were not passed to Kafka's client fail
   * as NOT_STORED.
   */
  void closeLanes() {
    allLanes().forEach(PartitionSender::close);
    handOverExecutor.shutdown();
    lookupExecutor.shutdown();
  }

  /** Ends the overdue sends of all lanes; returns the longest wait for progress. */
  long failOverdueSends(long now, long timeoutNanos, String noAnswerReason) {
    Long ahead = null;
    for (PartitionSender[] ofTopic : lanesByTopic.values()) {
      for (PartitionSender lane : ofTopic) {
        Long answered = lane.takeLastAnsweredSendNanos(now);
        if (answered != null && (ahead == null || answered - ahead < 0)) {
          ahead = answered;
        }
      }
    }
    if (ahead != null) {
      lastAnswerNanos = now;
      brokersUnreachable = false;
    }
    if (!hasOverdueSends()) {
      lastWithoutOverdueNanos = now;
    }
    long longest = -1;
    for (PartitionSender[] ofTopic : lanesByTopic.values()) {
      for (PartitionSender lane : ofTopic) {
        longest =
            Math.max(longest, lane.failOverdueSends(now, ahead, timeoutNanos, noAnswerReason));
      }
    }
    return longest;
  }

  /** How long no lane has had an answer, in nanoseconds. */
  long nanosSinceLastAnswer(long now) {
    return now - lastAnswerNanos;
  }

  /** For how many nanoseconds Kafka's client has continuously held overdue messages. */
  long nanosWithOverdueSends(long now) {
    return now - lastWithoutOverdueNanos;
  }

  /** Records whether the last query has reached no broker. */
  void setBrokersUnreachable(boolean unreachable) {
    brokersUnreachable = unreachable;
  }

  boolean areBrokersUnreachable() {
    return brokersUnreachable;
  }

  /**
   * Closes the client without waiting for the broker. Waits for the client's thread unless called
   * by it. That thread then still sends the batches that it has taken from its buffer, at most one
   * for each partition, even one that it has just reported as expired. They keep their sequence
   * numbers, so they overtake nothing, and their sends are UNKNOWN.
   */
  void closeProducerNow() {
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
    closeProducerNow();
    String broke = "its Kafka producer broke (" + why + ")";
    failInFlightAsUnknown(broke);
    while (!allLanes().allMatch(PartitionSender::hasNoSendsInFlight)
        || failuresBeingReported.get() > 0) {
      LockSupport.parkNanos(DISPOSE_POLL_INTERVAL_NANOS);
      failInFlightAsUnknown(broke);
    }
  }

  /** Ends all sends in flight. */
  void failInFlightAsUnknown(String why) {
    allLanes().forEach(lane -> lane.failInFlightAsUnknown(why));
  }
}
