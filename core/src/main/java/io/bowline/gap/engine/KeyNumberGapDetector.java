// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Detects missing numbers of keys, for producers that assign no numbers per lane. Only keys with
 * missing numbers need an object. Pure.
 */
final class KeyNumberGapDetector {
  private final LastKeyNumberTable keys;
  private final Map<KeyId, KeyNumberTracker> keysWithSuspectedGaps = new HashMap<>();
  private final Map<Integer, Long> saltByLane = new HashMap<>();
  private long assignmentCount;

  /** A key of one producer instance in a lane. */
  record KeyId(int lane, String source, long epoch, String key) {}

  KeyNumberGapDetector(LastKeyNumberTable keys) {
    this.keys = keys;
  }

  void onMessageArrived(int lane, Received message, Stamp stamp, long nowMillis) {
    KeyNumber number = stamp.number();
    String key = message.key().orElse(null);
    if (number == null || key == null) {
      return;
    }
    long chain = stamp.source().hashCode() * 31L + stamp.epoch();
    long hash = LastKeyNumberTable.hash(key, chain * 0x9E3779B97F4A7C15L + saltOfLane(lane));
    long sequence = number.sequence();
    long last = 0;
    if (!keys.findAndSelectEntry(hash)) {
      keys.add(hash, sequence, 0);
    } else {
      last = keys.lastKeySequence(sequence);
      keys.updateFoundEntry(Math.max(last, sequence), 0);
    }
    boolean jumps = last > 0 && sequence > last + 1;
    if (jumps || !keysWithSuspectedGaps.isEmpty()) {
      trackMissingNumbers(
          new KeyId(lane, stamp.source(), stamp.epoch(), key), number, jumps ? last : 0, nowMillis);
    }
  }

  /**
   * The salt for the hashes of a lane's keys. It differs for each assignment, so that the state
   * ends with the assignment.
   */
  private long saltOfLane(int lane) {
    return saltByLane.computeIfAbsent(lane, _ -> - ++assignmentCount);
  }

  private void trackMissingNumbers(
      KeyId id, KeyNumber number, long numberBeforeJump, long nowMillis) {
    KeyNumberTracker chain = keysWithSuspectedGaps.get(id);
    if (chain == null && numberBeforeJump > 0) {
      chain = new KeyNumberTracker(new KeyNumber(numberBeforeJump, 0, false));
    }
    if (chain == null) {
      return;
    }
    chain.onNumberArrived(number, nowMillis);
    if (chain.hasSuspectedRanges()) {
      keysWithSuspectedGaps.put(id, chain);
    } else {
      keysWithSuspectedGaps.remove(id);
    }
  }

  boolean isEmpty() {
    return keysWithSuspectedGaps.isEmpty();
  }

  /** Reports numbers missing since before this time, each once. */
  void reportOverdue(long cutoffMillis, BiConsumer<KeyId, MissingRange> report) {
    keysWithSuspectedGaps.forEach((id, chain) ->
        chain.takeDueRanges(cutoffMillis).forEach(range -> report.accept(id, range)));
    keysWithSuspectedGaps.values().removeIf(chain -> !chain.hasSuspectedRanges());
  }

  void forgetLanes(Set<Integer> lanes) {
    saltByLane.keySet().removeAll(lanes);
    keysWithSuspectedGaps.keySet().removeIf(id -> lanes.contains(id.lane));
  }
}
