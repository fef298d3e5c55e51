// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import io.bowline.message.Received.Origin;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Finds the lowest of the messages that wait in a consumer. Between two calls for a deferred
 * message, a consumer retries all other deferred messages of the key, unless one of them ends
 * otherwise. So a message is the lowest if no lower one was deferred since its last call. Time
 * cannot show that, since a back-off may be of any length. Forgetting a message only costs it
 * another retry. Thread-safe.
 */
public final class EarlyDeliveryTracker {
  /** The most numbers that are kept, unless all are of one key: 100,000. */
  static final int MAX_TRACKED_NUMBERS = 100_000;

  /** The deliveries after which no lower number was deferred; the least recent key first. */
  private final Map<ByteBuffer, NavigableMap<Long, Set<Origin>>> deferredDeliveriesByKey =
      new LinkedHashMap<>(16, 0.75f, true);

  private int trackedNumberCount;

  /**
   * One delivery of a message; a duplicate has another origin.
   *
   * @param rowKey identifies its key
   */
  record NumberedDelivery(ByteBuffer rowKey, long keyNumber, Origin origin) {}

  /** Whether this delivery was deferred before, and no lower number of its key since. */
  synchronized boolean hasLowestWaitingKeyNumber(NumberedDelivery delivery) {
    NavigableMap<Long, Set<Origin>> key = deferredDeliveriesByKey.get(delivery.rowKey);
    return key != null && key.getOrDefault(delivery.keyNumber, Set.of()).contains(delivery.origin);
  }

  /** Records that a delivery is too early, and will be retried. */
  synchronized void recordDeferred(NumberedDelivery delivery) {
    NavigableMap<Long, Set<Origin>> key =
        deferredDeliveriesByKey.computeIfAbsent(delivery.rowKey, _ -> new TreeMap<>());
    trackedNumberCount -= key.size();
    key.tailMap(delivery.keyNumber, false).clear();
    key.computeIfAbsent(delivery.keyNumber, _ -> new HashSet<>()).add(delivery.origin);
    trackedNumberCount += key.size();
    Iterator<NavigableMap<Long, Set<Origin>>> oldest = deferredDeliveriesByKey.values().iterator();
    while (trackedNumberCount > MAX_TRACKED_NUMBERS && deferredDeliveriesByKey.size() > 1) {
      trackedNumberCount -= oldest.next().size();
      oldest.remove();
    }
  }

  /**
   * Records that a delivery is done: the consumer begins again with the first message of the key.
   */
  synchronized void recordCompleted(NumberedDelivery delivery) {
    NavigableMap<Long, Set<Origin>> key = deferredDeliveriesByKey.remove(delivery.rowKey);
    trackedNumberCount -= key == null ? 0 : key.size();
  }

  /** Records that a delivery failed: it is retried before any other, or ends as a dead letter. */
  synchronized void recordFailed(NumberedDelivery delivery) {
    boolean lowest = hasLowestWaitingKeyNumber(delivery);
    recordCompleted(delivery);
    if (lowest) {
      recordDeferred(delivery);
    }
  }
}
