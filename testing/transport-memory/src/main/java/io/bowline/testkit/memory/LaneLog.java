// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.transport.Outgoing;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/** The messages of one lane, oldest first, also for groups that are created later. Bounded. */
final class LaneLog {
  private final TreeMap<Long, StoredMessage> messages = new TreeMap<>();
  private long nextOffset;

  StoredMessage append(Outgoing message) {
    StoredMessage stored = StoredMessage.copyOf(nextOffset++, message);
    messages.put(stored.offset(), stored);
    return stored;
  }

  /** Makes room for another message; returns false if a group still needs the oldest. */
  boolean makeRoom(int capacity, LongPredicate isStillNeeded) {
    if (messages.size() < capacity) {
      return true;
    }
    if (isStillNeeded.test(messages.firstKey())) {
      return false;
    }
    messages.pollFirstEntry();
    return true;
  }

  /** Deletes matching messages, and returns their offsets. */
  List<Long> removeMatching(Predicate<Outgoing> filter) {
    List<Long> removed = new ArrayList<>();
    messages
        .values()
        .removeIf(stored -> filter.test(stored.message()) && removed.add(stored.offset()));
    return removed;
  }

  void forEach(Consumer<StoredMessage> action) {
    messages.values().forEach(action);
  }
}
