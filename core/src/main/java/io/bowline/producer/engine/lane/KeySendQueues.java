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
  private Map<String, KeySendQueue> queues = new LinkedHashMap<>();
  private int mostKeys;
  private final KeyMemory memory;
  private final KeyOptions rules;
  private long highestForgotten;

  /** The keys of a topic on their way to their lanes among a new number. */
  static final class Moving {
    private final List<Map<String, KeySendQueue>> byLane;
    private long highestForgotten;

    Moving(int lanes) {
      byLane = Stream.<Map<String, KeySendQueue>>generate(LinkedHashMap::new).limit(lanes).toList();
    }
  }

  KeySendQueues(KeyMemory memory, KeyOptions rules) {
    this.memory = memory;
    this.rules = rules;
  }

  KeySendQueue getOrCreate(String key) {
    KeySendQueue queue = queues.get(key);
    if (queue != null) {
      queue.used = true;
      return queue;
    }
    memory.trim();
    queue = new KeySendQueue(highestForgotten, rules);
    queues.put(key, queue);
    memory.add(key);
    return queue;
  }

  /**
   * Checks the first part of the queues, and forgets those that are idle and were not used since
   * their last check (second chance). Least recently used would reorder the map for every message.
   */
  void forgetSome() {
    mostKeys = Math.max(mostKeys, queues.size());
    for (int left = queues.size(); left > 0; left -= KeyMemory.PARTS) {
      Map.Entry<String, KeySendQueue> first = queues.entrySet().iterator().next();
      String key = first.getKey();
      KeySendQueue queue = first.getValue();
      queues.remove(key);
      if (queue.isIdle() && !queue.used) {
        highestForgotten = Math.max(highestForgotten, queue.last());
        memory.remove(key);
      } else {
        queue.used &= !queue.isIdle();
        queues.put(key, queue);
      }
    }
    if (queues.size() < mostKeys / 4) { // the table of a map never shrinks
      queues = new LinkedHashMap<>(queues);
      mostKeys = 0;
    }
  }

  /** Gives up the keys that belong to other lanes than this one; all must be idle. */
  void moveOut(int lane, Moving moving) {
    for (var all = queues.entrySet().iterator(); all.hasNext(); ) {
      Map.Entry<String, KeySendQueue> entry = all.next();
      KeySendQueue queue = entry.getValue();
      int to = Lanes.of(entry.getKey(), moving.byLane.size());
      if (queue.binaryKey) {
        highestForgotten = Math.max(highestForgotten, queue.last());
        memory.remove(entry.getKey());
        all.remove();
      } else if (to != lane) {
        moving.byLane.get(to).merge(entry.getKey(), queue.copy(), KeySendQueues::withHigherNumber);
        memory.remove(entry.getKey());
        all.remove();
      }
    }
    moving.highestForgotten = Math.max(moving.highestForgotten, highestForgotten);
  }

  /** Takes the keys of this lane, after all lanes have given up theirs. */
  void moveIn(int lane, Moving moving) {
    // A send to another topic may have made this lane forget keys since it gave up the others.
    highestForgotten = Math.max(highestForgotten, moving.highestForgotten);
    for (Map.Entry<String, KeySendQueue> moved : moving.byLane.get(lane).entrySet()) {
      if (!queues.containsKey(moved.getKey())) {
        memory.add(moved.getKey());
      }
      queues.merge(moved.getKey(), moved.getValue(), KeySendQueues::withHigherNumber);
    }
  }

  /** A key has two queues only if its topic was created again with fewer lanes. */
  private static KeySendQueue withHigherNumber(KeySendQueue one, KeySendQueue other) {
    return one.last() > other.last() ? one : other;
  }

  boolean arePipelined() {
    return rules.maxInFlight() > 1;
  }
}
