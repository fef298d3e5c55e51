// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The queues of a lane's keys. A limited number of idle ones is kept. A key that was forgotten
 * continues above every number it may have had, or where a store says, and its next message is
 * marked as a first one, so that consumers do not take the jump for a loss. Guarded by the lock of
 * its lane.
 */
final class KeyQueues {
  private final Map<String, KeyQueue> queues = new LinkedHashMap<>();
  private final int maxIdle;
  private final KeyOptions rules;
  private long highestForgotten;

  KeyQueues(int maxIdle, KeyOptions rules) {
    this.maxIdle = maxIdle;
    this.rules = rules;
  }

  KeyQueue queue(String key) {
    KeyQueue queue = queues.get(key);
    if (queue != null) {
      queue.used = true;
      return queue;
    }
    queue = new KeyQueue(highestForgotten, rules);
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
      Map.Entry<String, KeyQueue> first = queues.entrySet().iterator().next();
      String key = first.getKey();
      KeyQueue queue = first.getValue();
      queues.remove(key);
      if (queue.idle() && !queue.used) {
        highestForgotten = Math.max(highestForgotten, queue.last());
        return;
      }
      queue.used &= !queue.idle();
      queues.put(key, queue);
    }
  }
}
