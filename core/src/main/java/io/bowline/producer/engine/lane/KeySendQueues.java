// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.Lanes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The queues of a lane's keys. Idle ones are kept within the {@link KeyMemory}. A key that was
 * forgotten continues above every number it may have had, or where a store says, and its next
 * message is marked as a first one, so that consumers do not take the jump for a loss. Guarded by
 * the lock of its lane.
 */
final class KeySendQueues {
  private Map<String, KeySendQueue> queuesByKey = new LinkedHashMap<>();
  private int peakKeyCount;
  private final KeyMemory memory;
  private final KeyOptions options;
  private long highestForgottenNumber;

  /** The keys of a topic on their way to their lanes among a new number. */
  static final class Moving {
    private final List<Map<String, KeySendQueue>> queuesByNewLane;
    private long highestForgottenNumber;

    Moving(int lanes) {
      queuesByNewLane =
          Stream.<Map<String, KeySendQueue>>generate(LinkedHashMap::new).limit(lanes).toList();
    }
  }

  KeySendQueues(KeyMemory memory, KeyOptions options) {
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
    queue = new KeySendQueue(highestForgottenNumber, options);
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
    for (int left = queuesByKey.size(); left > 0; left -= KeyMemory.TRIM_DIVISOR) {
      Map.Entry<String, KeySendQueue> first = queuesByKey.entrySet().iterator().next();
      String key = first.getKey();
      KeySendQueue queue = first.getValue();
      queuesByKey.remove(key);
      if (queue.isIdle() && !queue.recentlyUsed) {
        highestForgottenNumber = Math.max(highestForgottenNumber, queue.lastCountedNumber());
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
  void moveOutKeysOfOtherLanes(int lane, Moving moving) {
    for (var all = queuesByKey.entrySet().iterator(); all.hasNext(); ) {
      Map.Entry<String, KeySendQueue> entry = all.next();
      KeySendQueue queue = entry.getValue();
      int to = Lanes.of(entry.getKey(), moving.queuesByNewLane.size());
      if (queue.binaryKey) {
        highestForgottenNumber = Math.max(highestForgottenNumber, queue.lastCountedNumber());
        memory.remove(entry.getKey());
        all.remove();
      } else if (to != lane) {
        moving
            .queuesByNewLane
            .get(to)
            .merge(entry.getKey(), queue.copy(), KeySendQueues::withHigherNumber);
        memory.remove(entry.getKey());
        all.remove();
      }
    }
    moving.highestForgottenNumber = Math.max(moving.highestForgottenNumber, highestForgottenNumber);
  }

  /** Takes the keys of this lane, after all lanes have given up theirs. */
  void moveInOwnKeys(int lane, Moving moving) {
    // A send to another topic may have made this lane forget keys since it gave up the others.
    highestForgottenNumber = Math.max(highestForgottenNumber, moving.highestForgottenNumber);
    for (Map.Entry<String, KeySendQueue> moved : moving.queuesByNewLane.get(lane).entrySet()) {
      if (!queuesByKey.containsKey(moved.getKey())) {
        memory.add(moved.getKey());
      }
      queuesByKey.merge(moved.getKey(), moved.getValue(), KeySendQueues::withHigherNumber);
    }
  }

  /** A key has two queues only if its topic was created again with fewer lanes. */
  private static KeySendQueue withHigherNumber(KeySendQueue one, KeySendQueue other) {
    return one.lastCountedNumber() > other.lastCountedNumber() ? one : other;
  }

  boolean arePipelined() {
    return options.maxInFlight() > 1;
  }
}
