// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.IntPredicate;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;

/**
 * Pauses lanes in the client, which still sends heartbeats and takes part in rebalances while no
 * messages are wanted. Only passes on changes. Confined to the polling thread.
 */
final class PausedLanes {
  private final Consumer<byte[], byte[]> consumer;
  private final HeldLanes lanes;
  private final IntPredicate waits;
  private final Set<Integer> paused = new HashSet<>();
  private boolean all;

  /**
   * Pauses lanes of this consumer.
   *
   * @param waits whether a lane has no position yet
   */
  PausedLanes(Consumer<byte[], byte[]> consumer, HeldLanes lanes, IntPredicate waits) {
    this.waits = waits;
    this.consumer = consumer;
    this.lanes = lanes;
  }

  /** Pauses all lanes, or only those at their span limit or without a position. */
  void update(boolean all) {
    this.all = all;
    Set<Integer> pause = new HashSet<>();
    Set<Integer> resume = new HashSet<>();
    for (int lane : lanes.lanes()) {
      boolean stop = all || waits.test(lane) || lanes.atSpanLimit(lane);
      if (stop != paused.contains(lane)) {
        (stop ? pause : resume).add(lane);
      }
    }
    if (!pause.isEmpty()) {
      consumer.pause(partitions(pause));
      paused.addAll(pause);
    }
    if (!resume.isEmpty()) {
      consumer.resume(partitions(resume));
      paused.removeAll(resume);
    }
  }

  /** These lanes were assigned; the client starts them unpaused. */
  void fresh(Set<Integer> fresh) {
    paused.removeAll(fresh);
    update(all);
  }

  /** These lanes were revoked. */
  void gone(Set<Integer> gone) {
    paused.removeAll(gone);
  }

  private Collection<TopicPartition> partitions(Set<Integer> some) {
    return some.stream().map(lanes::partition).toList();
  }
}
