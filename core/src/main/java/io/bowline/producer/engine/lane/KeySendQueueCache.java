// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.Lanes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The queues of a lane's keys. Idle ones are kept within the {@link KeyStateMemoryLimiter}. A key
 * that was forgotten continues above every number it may have had, or where a store says, and its
 * next message is marked as a first one, so that consumers do not take the jump for a loss. Guarded
 * by the lock of its lane.
 */
final class KeySendQueueCache {
  private Map<String, KeySendQueue> queuesByKey = new LinkedHashMap<>();
  private int peakKeyCount;
  private final KeyStateMemoryLimiter memory;
  private final KeySendSettings options;
  private long highestEvictedKeyNumber;

  /**
   * The queues of a topic's keys while they move to their new lanes, after the number of lanes has
   * changed.
   */
  static final class KeyRedistribution {
    private final List<Map<String, KeySendQueue>> queuesByNewLane;
    private long highestEvictedKeyNumber;

    KeyRedistribution(int lanes) {
      queuesByNewLane =
          Stream.<Map<String, KeySendQueue>>generate(LinkedHashMap::new).limit(lanes).toList();
    }
  }

  KeySendQueueCache(KeyStateMemoryLimiter memory, KeySendSettings options) {
    this.memory = memory;
    this.options = options;
  }

  KeySendQueue getOrCreate(String key) {
    KeySendQueue queue = queuesByKey.get(key);
    if (queue != null) {
      queue.recentlyUsed = true;
      return queue;
    }
    memory.trimIfDue();
    queue = new KeySendQueue(highestEvictedKeyNumber, options);
    queuesByKey.put(key, queue);
    memory.add(key);
    return queue;
  }

  /**
   * Checks the first part of the queues, and forgets those that are idle and were not used since
   * their last check (second chance). Least recently used would reorder the map for every message.
   */
  void evictSomeIdleKeys() {
    peakKeyCount = Math.max(peakKeyCount, queuesByKey.size());
    for (int left = queuesByKey.size(); left > 0; left -= KeyStateMemoryLimiter.TRIM_DIVISOR) {
      Map.Entry<String, KeySendQueue> first = queuesByKey.entrySet().iterator().next();
      String key = first.getKey();
      KeySendQueue queue = first.getValue();
      queuesByKey.remove(key);
      if (queue.isIdle() && !queue.recentlyUsed) {
        highestEvictedKeyNumber =
            Math.max(highestEvictedKeyNumber, queue.lastLocallyAssignedNumber());
        memory.remove(key);
      } else {
        queue.recentlyUsed &= !queue.isIdle();
        queuesByKey.put(key, queue);
      }
    }
    if (queuesByKey.size() < peakKeyCount / 4) { // the table of a map never shrinks
      queuesByKey = new LinkedHashMap<>(queuesByKey);
      peakKeyCount = 0;
    }
  }

  /** Gives up the keys that belong to other lanes than this one; all must be idle. */
  void moveOutKeysOfOtherLanes(int lane, KeyRedistribution moving) {
    for (var all = queuesByKey.entrySet().iterator(); all.hasNext(); ) {
      Map.Entry<String, KeySendQueue> entry = all.next();
      KeySendQueue queue = entry.getValue();
      int to = Lanes.of(entry.getKey(), moving.queuesByNewLane.size());
      if (queue.hasBinaryKey) {
        highestEvictedKeyNumber =
            Math.max(highestEvictedKeyNumber, queue.lastLocallyAssignedNumber());
        memory.remove(entry.getKey());
        all.remove();
      } else if (to != lane) {
        moving
            .queuesByNewLane
            .get(to)
            .merge(entry.getKey(), queue.copy(), KeySendQueueCache::withHigherNumber);
        memory.remove(entry.getKey());
        all.remove();
      }
    }
    moving.highestEvictedKeyNumber =
        Math.max(moving.highestEvictedKeyNumber, highestEvictedKeyNumber);
  }

  /** Takes the keys of this lane, after all lanes have given up theirs. */
  void moveInOwnKeys(int lane, KeyRedistribution moving) {
    // The higher value counts, since this lane may have evicted further keys during the move,
    // to free memory for a send to another topic.
    highestEvictedKeyNumber = Math.max(highestEvictedKeyNumber, moving.highestEvictedKeyNumber);
    for (Map.Entry<String, KeySendQueue> moved : moving.queuesByNewLane.get(lane).entrySet()) {
      if (!queuesByKey.containsKey(moved.getKey())) {
        memory.add(moved.getKey());
      }
      queuesByKey.merge(moved.getKey(), moved.getValue(), KeySendQueueCache::withHigherNumber);
    }
  }

  /**
   * Chooses, of two queues of the same key, the one with the higher key number. A key has two only
   * if its topic was created again with fewer lanes.
   */
  private static KeySendQueue withHigherNumber(KeySendQueue one, KeySendQueue other) {
    return one.lastLocallyAssignedNumber() > other.lastLocallyAssignedNumber() ? one : other;
  }

  boolean arePipelined() {
    return options.maxInFlight() > 1;
  }
}
