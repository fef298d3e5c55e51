// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.ReadAhead;
import io.bowline.kafka.engine.connect.Uninterrupted;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Pauses lanes in the client, which still sends heartbeats and takes part in rebalances while no
 * messages are wanted. Only passes on changes.
 *
 * <p>The client keeps what it has fetched for a paused lane, and with it the whole response, also
 * the part of other lanes. It has no call that drops this, but does so if the lane is not paused
 * and has another position. So a lane is <em>evicted</em>: it is resumed at an offset that no log
 * has, until the broker rejects that. This happens when the client has received {@link
 * ReadAhead#clientBytes} since the lane was paused, which bounds all that it keeps.
 *
 * <p>Confined to the polling thread.
 */
final class PausedLanes {
  /** The position of a lane that is being evicted. */
  static final long NOWHERE = Long.MAX_VALUE;

  private final Consumer<byte[], byte[]> consumer;
  private final HeldLanes lanes;
  private final FetchedRecords fetched;
  private final ReadAhead bounds;
  private final @Nullable Metric received;
  private final Set<Integer> paused = new HashSet<>();
  private final Set<Integer> evicting = new HashSet<>();

  /** Lanes for which the client may keep a response, with the bytes received at their pause. */
  private final Map<Integer, Long> kept = new HashMap<>();

  private Set<TopicPartition> lastReturned = Set.of();

  PausedLanes(
      Consumer<byte[], byte[]> consumer,
      HeldLanes lanes,
      FetchedRecords fetched,
      ReadAhead bounds) {
    this.consumer = consumer;
    this.lanes = lanes;
    this.fetched = fetched;
    this.bounds = bounds;
    this.received =
        consumer.metrics().values().stream()
            .filter(metric -> metric.metricName().group().equals("consumer-metrics"))
            .filter(metric -> metric.metricName().name().equals("incoming-byte-total"))
            .findAny()
            .orElse(null);
  }

  /**
   * Pauses and resumes lanes, and evicts those that are due.
   *
   * @param waits whether a lane has no position, and must be paused
   * @param rests whether nothing should be fetched for a lane that has one
   */
  void update(IntPredicate waits, IntPredicate rests) {
    Set<Integer> pause = new HashSet<>();
    Set<Integer> resume = new HashSet<>();
    long now = kept.isEmpty() ? 0 : received();
    for (int lane : lanes.lanes()) {
      boolean stop = waits.test(lane);
      if (!stop && rests.test(lane)) {
        Long pausedAt = kept.get(lane);
        if (pausedAt != null && now - pausedAt > bounds.clientBytes()) {
          evict(lane);
        }
        stop = !evicting.contains(lane);
      } else if (!stop && evicting.contains(lane)) {
        endEviction(lane);
      }
      if (stop != paused.contains(lane)) {
        (stop ? pause : resume).add(lane);
      }
    }
    if (!pause.isEmpty()) {
      pause(pause);
      Long since = received();
      pause.forEach(lane -> kept.putIfAbsent(lane, since));
    }
    if (!resume.isEmpty()) {
      Uninterrupted.run(() -> consumer.resume(partitions(resume)));
      paused.removeAll(resume);
    }
  }

  /** Forgets the pauses of lanes for which this poll shows that the client has nothing left. */
  void polled(ConsumerRecords<byte[], byte[]> records) {
    Set<TopicPartition> returned = records.partitions();
    kept.keySet().removeIf(lane -> isRead(lane) && isExhausted(lanes.partition(lane), returned));
    lastReturned = Set.copyOf(returned); // the view would keep the records
  }

  /** The client returns all that it has of one partition before it continues with another. */
  private boolean isExhausted(TopicPartition partition, Set<TopicPartition> returned) {
    return returned.isEmpty()
        || (lastReturned.contains(partition) && !returned.equals(Set.of(partition)));
  }

  /** At most how much the client keeps for paused lanes, besides its latest response. */
  long keptBytes() {
    return kept.isEmpty()
        ? 0
        : Math.min(Math.max(0, bounds.clientBytes()), received() - Collections.min(kept.values()));
  }

  /** Whether the client fetches records of an assigned lane. */
  boolean isRead(int lane) {
    return !paused.contains(lane) && !evicting.contains(lane);
  }

  /**
   * Makes the client drop what it has fetched for a lane that has a position, for as long as the
   * lane should not be fetched.
   */
  void evict(int lane) {
    if (evicting.add(lane)) {
      Uninterrupted.run(() -> consumer.seek(lanes.partition(lane), NOWHERE));
    }
  }

  /**
   * The broker has rejected {@link #NOWHERE}, so the client has nothing of this lane.
   *
   * @return false if it was not being evicted: that offset was committed
   */
  boolean evicted(int lane) {
    if (!evicting.contains(lane)) {
      return false;
    }
    pause(Set.of(lane));
    kept.remove(lane);
    endEviction(lane);
    return true;
  }

  private void endEviction(int lane) {
    evicting.remove(lane);
    rewind(lane);
  }

  /** Moves the client back to the first offset of a lane that is not among the fetched records. */
  void rewind(int lane) {
    if (!evicting.contains(lane)) {
      Uninterrupted.run(() -> consumer.seek(lanes.partition(lane), fetched.position(lane)));
    }
  }

  /**
   * Pauses lanes that wait for a position, and gives them one that is never read. Without one, the
   * client would fetch the commit itself.
   */
  void park(Set<Integer> waiting) {
    gone(waiting);
    pause(waiting);
    waiting.forEach(lane -> Uninterrupted.run(() -> consumer.seek(lanes.partition(lane), 0)));
  }

  /** Forgets the pauses and evictions of these lanes, for example after they were revoked. */
  void gone(Set<Integer> gone) {
    paused.removeAll(gone);
    evicting.removeAll(gone);
    kept.keySet().removeAll(gone);
  }

  private void pause(Set<Integer> some) {
    Uninterrupted.run(() -> consumer.pause(partitions(some)));
    paused.addAll(some);
  }

  private long received() {
    return received != null && received.metricValue() instanceof Double bytes
        ? bytes.longValue()
        : 0;
  }

  private Collection<TopicPartition> partitions(Set<Integer> some) {
    return some.stream().map(lanes::partition).toList();
  }
}
