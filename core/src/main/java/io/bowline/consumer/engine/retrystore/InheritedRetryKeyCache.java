// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.message.Lanes;
import io.bowline.message.engine.BinaryKeyCodec;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a lane that were stored under other lanes, when their topic had more or fewer. Their
 * later messages follow them into those queues. They are loaded when the lane is claimed, and
 * whenever it has finished waiting for the old lane of its keys, which has stored them by then.
 * Changed by the store's thread, except where noted; any thread may read it.
 */
final class InheritedRetryKeyCache {
  private final int lane;

  /** The lanes of the topic; 0 if unknown. Written by the polling thread. */
  private volatile int topicLaneCount;

  private final AtomicInteger parentLaneFinishedCount = new AtomicInteger();

  /** The value of {@link #parentLaneFinishedCount} before the last load. */
  private volatile int parentLaneFinishedCountAtLoad = -1;

  /** The inherited keys, by the lane under which they are stored; the highest lane first. */
  private volatile Map<Integer, Set<String>> keysByStoredLane = Map.of();

  InheritedRetryKeyCache(int lane, int topicLaneCount) {
    this.lane = lane;
    this.topicLaneCount = topicLaneCount;
  }

  /**
   * Records that this newly added lane has finished waiting for the old lane of its keys, so their
   * entries in the retry store must be loaded again. For the polling thread.
   */
  void onParentLaneFinished(int newLaneCount) {
    topicLaneCount = newLaneCount;
    parentLaneFinishedCount.incrementAndGet();
  }

  boolean isOutdated() {
    return parentLaneFinishedCountAtLoad != parentLaneFinishedCount.get();
  }

  /** Loads the keys of several lanes with one request. */
  static void load(List<InheritedRetryKeyCache> keysOfLanes, RelocatedRetryKeyCache strays) {
    // A lane may finish waiting for an old lane during the request, and then needs another
    // request. So the counts of those events are read first.
    int[] asked = keysOfLanes.stream().mapToInt(one -> one.parentLaneFinishedCount.get()).toArray();
    Map<Integer, Set<String>> stored = Map.of();
    int loadedFor = -1;
    for (int i = 0; i < asked.length; i++) {
      InheritedRetryKeyCache one = keysOfLanes.get(i);
      int count = one.topicLaneCount > one.lane ? one.topicLaneCount : 0;
      if (count != loadedFor) {
        stored = strays.load(count);
        loadedFor = count;
      }
      one.selectKeysOfThisLane(stored, count, asked[i]);
    }
  }

  private void selectKeysOfThisLane(
      Map<Integer, Set<String>> strayKeysByLane, int laneCount, int fenceCountAtRequest) {
    Map<Integer, Set<String>> loaded = new TreeMap<>(Comparator.reverseOrder());
    strayKeysByLane.forEach((other, stored) -> {
      // Another client's partitioner may have moved any key here from an old lane that this
      // lane was split from.
      boolean any = laneCount == 0 || descendsFrom(other, laneCount);
      Set<String> moved = ConcurrentHashMap.newKeySet();
      stored.stream()
          .filter(key -> any || BinaryKeyCodec.mayBeBinary(key) || Lanes.of(key, laneCount) == lane)
          .forEach(moved::add);
      if (other != lane && !moved.isEmpty()) {
        loaded.put(other, moved);
      }
    });
    keysByStoredLane = loaded.isEmpty() ? Map.of() : loaded;
    parentLaneFinishedCountAtLoad = fenceCountAtRequest;
  }

  private boolean descendsFrom(int parentLane, int laneCount) {
    return IntStream.rangeClosed(1, lane)
        .anyMatch(earlier -> laneCount % earlier == 0 && lane % earlier == parentLane);
  }

  /** The lane that may have a queue of this key; negative if there is none. */
  int storedLaneOf(@Nullable String key) {
    Map<Integer, Set<String>> now = keysByStoredLane;
    if (key != null && !now.isEmpty()) {
      for (Map.Entry<Integer, Set<String>> parent : now.entrySet()) {
        if (parent.getValue().contains(key)) {
          return parent.getKey();
        }
      }
    }
    return -1;
  }

  /** Forgets a key whose queue in that parent lane no longer exists. */
  void remove(int parentLane, String key) {
    Set<String> ofParent = keysByStoredLane.get(parentLane);
    if (ofParent != null) {
      ofParent.remove(key);
    }
  }
}
