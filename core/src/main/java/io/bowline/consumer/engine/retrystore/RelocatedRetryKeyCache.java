// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.message.Lanes;
import io.bowline.message.engine.BinaryKeyCodec;
import io.bowline.retrystore.RetryQueues;
import io.bowline.transport.TopicSpec;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The keys that are stored under another lane than the one that their hash gives now, because the
 * topic had another number of lanes then. All lanes of a member share it, so that the store's keys
 * are read once. It may have too many. Confined to the store's thread.
 */
final class RelocatedRetryKeyCache {
  private final RetryQueues store;
  private final Map<Integer, Long> versionsByLane = new HashMap<>();
  private final Map<Integer, Set<String>> keysByStoredLane = new HashMap<>();
  private int topicLaneCount;

  RelocatedRetryKeyCache(RetryQueues store) {
    this.store = store;
  }

  /**
   * Loads the keys that the retry store has under another lane than their hash gives now.
   *
   * @param laneCount the lanes of the topic; 0 if unknown, so that any key may be astray
   * @return by the lanes that have their queues
   */
  Map<Integer, Set<String>> load(int laneCount) {
    if (laneCount != topicLaneCount) {
      clearCache();
      topicLaneCount = laneCount;
    }
    for (int lane = versionsByLane.size();
        lane < Math.max(laneCount, TopicSpec.MAX_LANES);
        lane++) {
      versionsByLane.put(lane, RetryQueues.NO_VERSION);
    }
    store.entered(Map.copyOf(versionsByLane)).forEach(this::addRelocatedKeys);
    return keysByStoredLane;
  }

  private void addRelocatedKeys(int lane, RetryQueues.LaneKeys newKeys) {
    versionsByLane.put(lane, newKeys.version());
    for (String key : newKeys.keys()) {
      if (topicLaneCount == 0
          || BinaryKeyCodec.mayBeBinary(key)
          || Lanes.of(key, topicLaneCount) != lane) {
        keysByStoredLane.computeIfAbsent(lane, _ -> new HashSet<>()).add(key);
      }
    }
  }

  void clearCache() {
    versionsByLane.clear();
    keysByStoredLane.clear();
  }
}
