// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The most recent places, each with a value; the oldest one is dropped. For one thread. */
final class RecentPositions<V> {
  private final Map<MessagePosition, V> entries;

  RecentPositions(int most) {
    entries =
        new LinkedHashMap<>() {
          private static final long serialVersionUID = 1;

          @Override
          protected boolean removeEldestEntry(Map.Entry<MessagePosition, V> eldest) {
            return size() > most;
          }
        };
  }

  @Nullable V get(MessagePosition place) {
    return entries.get(place);
  }

  void put(MessagePosition place, V value) {
    entries.put(place, value);
  }

  void forget(MessagePosition place) {
    entries.remove(place);
  }
}
