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
final class KeyGaps {
  private final KeyTable keys;
  private final Map<KeyId, KeyChain> waiting = new HashMap<>();
  private final Map<Integer, Long> salts = new HashMap<>();
  private long assignments;

  /** A key of one producer instance in a lane. */
  record KeyId(int lane, String source, long epoch, String key) {}

  KeyGaps(KeyTable keys) {
    this.keys = keys;
  }

  void arrived(int lane, Received message, Stamp stamp, long now) {
    KeyNumber number = stamp.number();
    String key = message.key().orElse(null);
    if (number == null || key == null) {
      return;
    }
    long chain = stamp.source().hashCode() * 31L + stamp.epoch();
    long hash = KeyTable.hash(key, chain * 0x9E3779B97F4A7C15L + salt(lane));
    long sequence = number.sequence();
    long last = 0;
    if (!keys.find(hash)) {
      keys.add(hash, sequence, 0);
    } else {
      last = keys.sequence(sequence);
      keys.update(Math.max(last, sequence), 0);
    }
    boolean jumps = last > 0 && sequence > last + 1;
    if (jumps || !waiting.isEmpty()) {
      track(new KeyId(lane, stamp.source(), stamp.epoch(), key), number, jumps ? last : 0, now);
    }
  }

  /**
   * The salt for the hashes of a lane's keys. It differs for each assignment, so that the state
   * ends with the assignment.
   */
  private long salt(int lane) {
    return salts.computeIfAbsent(lane, fresh -> - ++assignments);
  }

  private void track(KeyId id, KeyNumber number, long jumpedFrom, long now) {
    KeyChain chain = waiting.get(id);
    if (chain == null && jumpedFrom > 0) {
      chain = new KeyChain(new KeyNumber(jumpedFrom, 0, false));
    }
    if (chain == null) {
      return;
    }
    chain.arrived(number, now);
    if (chain.waiting()) {
      waiting.put(id, chain);
    } else {
      waiting.remove(id);
    }
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Reports numbers missing since before this time, each once. */
  void due(long before, BiConsumer<KeyId, Missing> report) {
    waiting.forEach((id, chain) -> chain.due(before).forEach(range -> report.accept(id, range)));
    waiting.values().removeIf(chain -> !chain.waiting());
  }

  void forget(Set<Integer> lanes) {
    salts.keySet().removeAll(lanes);
    waiting.keySet().removeIf(id -> lanes.contains(id.lane));
  }
}
