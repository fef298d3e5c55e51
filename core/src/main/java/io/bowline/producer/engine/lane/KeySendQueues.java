// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.Lanes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The queues of a lane's keys. A limited number of idle ones is kept. A key that was forgotten
 * continues above every number it may have had, or where a store says, and its next message is
 * marked as a first one, so that consumers do not take the jump for a loss. Guarded by the lock of
 * its lane.
 */
final class KeySendQueues {
  private final Map<String, KeySendQueue> queues = new LinkedHashMap<>();
  private int maxIdle;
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

  KeySendQueues(int maxIdle, KeyOptions rules) {
    this.maxIdle = maxIdle;
    this.rules = rules;
  }

  KeySendQueue queue(String key) {
    KeySendQueue queue = queues.get(key);
    if (queue != null) {
      queue.used = true;
      return queue;
    }
    queue = new KeySendQueue(highestForgotten, rules);
    if (queues.size() >= maxIdle) {
      forgetOne();
    }
    queues.put(key, queue);
    return queue;
  }

  /**
   * Forgets the first queue that is idle and was not used since its last check (second chance).
   * Least recently used would reorder the map for every message.
   */
  private void forgetOne() {
    for (int checks = 2 * queues.size(); checks > 0; checks--) {
      Map.Entry<String, KeySendQueue> first = queues.entrySet().iterator().next();
      String key = first.getKey();
      KeySendQueue queue = first.getValue();
      queues.remove(key);
      if (queue.idle() && !queue.used) {
        highestForgotten = Math.max(highestForgotten, queue.last());
        return;
      }
      queue.used &= !queue.idle();
      queues.put(key, queue);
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
        all.remove();
      } else if (to != lane) {
        moving.byLane.get(to).merge(entry.getKey(), queue.copy(), KeySendQueues::further);
        all.remove();
      }
    }
    moving.highestForgotten = Math.max(moving.highestForgotten, highestForgotten);
  }

  /** Takes the keys of this lane, after all lanes have given up theirs. */
  void moveIn(int lane, Moving moving, int newMaxIdle) {
    maxIdle = newMaxIdle;
    highestForgotten = moving.highestForgotten;
    moving
        .byLane
        .get(lane)
        .forEach((key, queue) -> queues.merge(key, queue, KeySendQueues::further));
  }

  /** A key has two queues only if its topic was created again with fewer lanes. */
  private static KeySendQueue further(KeySendQueue one, KeySendQueue other) {
    return one.last() > other.last() ? one : other;
  }

  boolean arePipelined() {
    return rules.maxInFlight() > 1;
  }
}
