// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.stored;

import io.bowline.message.Lanes;
import io.bowline.retrystore.RetryQueues;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a lane that were stored under lower lanes, before their topic grew. Their later
 * messages follow them into those queues. They are loaded when the lane is claimed, and after each
 * fence: its parent had stored them before the fence opened. Changed by the store's thread, except
 * where noted; any thread may read it.
 */
final class InheritedKeys {
  private final int lane;

  /** The lanes of the topic; 0 if it cannot grow. Written by the polling thread. */
  private volatile int lanes;

  private final AtomicInteger fences = new AtomicInteger();

  /** The value of {@link #fences} before the last load. */
  private volatile int loadedAfter;

  /** By the lanes that have their queues, the highest first. */
  private volatile Map<Integer, Set<String>> keys = Map.of();

  InheritedKeys(int lane, int lanes) {
    this.lane = lane;
    this.lanes = lanes;
    this.loadedAfter = lane == 0 || lanes == 0 ? 0 : -1;
  }

  /** For the polling thread. */
  void passedFence(int lanesNow) {
    lanes = lanesNow;
    fences.incrementAndGet();
  }

  boolean isOutdated() {
    return loadedAfter != fences.get();
  }

  void load(RetryQueues store) {
    int asked = fences.get();
    int count = lanes;
    Map<Integer, Long> parents = new HashMap<>();
    for (int earlier = 1; earlier <= lane; earlier++) {
      if (count <= lane || count % earlier == 0) {
        parents.put(lane % earlier, RetryQueues.NO_VERSION);
      }
    }
    Map<Integer, Set<String>> loaded = new TreeMap<>(Comparator.reverseOrder());
    store
        .entered(parents)
        .forEach(
            (parent, stored) -> {
              Set<String> moved = ConcurrentHashMap.newKeySet();
              stored.keys().stream()
                  .filter(key -> mayHaveLeft(key, parent, count))
                  .forEach(moved::add);
              if (!moved.isEmpty()) {
                loaded.put(parent, moved);
              }
            });
    keys = loaded.isEmpty() ? Map.of() : loaded;
    loadedAfter = asked;
  }

  /** A text that begins with 0x may stand for a binary key, whose bytes choose its lane. */
  private boolean mayHaveLeft(String key, int parent, int count) {
    return count <= lane || key.startsWith("0x") || Lanes.of(key, count) != parent;
  }

  /** The lane that may have a queue of this key; negative if there is none. */
  int laneOf(@Nullable String key) {
    Map<Integer, Set<String>> now = keys;
    if (key != null && !now.isEmpty()) {
      for (Map.Entry<Integer, Set<String>> parent : now.entrySet()) {
        if (parent.getValue().contains(key)) {
          return parent.getKey();
        }
      }
    }
    return -1;
  }

  /** That lane has no queue of this key any more. */
  void remove(int parent, String key) {
    Set<String> ofParent = keys.get(parent);
    if (ofParent != null) {
      ofParent.remove(key);
    }
  }
}
