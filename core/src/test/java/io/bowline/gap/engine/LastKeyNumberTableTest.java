// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LastKeyNumberTableTest {
  private final LastKeyNumberTable table = new LastKeyNumberTable();

  @Test
  void largeNumbersAreKeptByTheirNearness() {
    long hash = LastKeyNumberTable.hash("a", 1);
    long sequence = (7L << 32) - 3;
    table.add(hash, sequence, 1);
    assertTrue(table.findAndSelectEntry(hash));
    assertEquals(sequence, table.lastKeySequence(sequence + 9));
    assertEquals(sequence, table.lastKeySequence(sequence - 9));
    assertEquals(1, table.lastLaneSequence(50));
  }

  @Test
  void keysOfOtherChainsAreOthers() {
    table.add(LastKeyNumberTable.hash("a", 1), 5, 5);
    assertFalse(table.findAndSelectEntry(LastKeyNumberTable.hash("a", 2)));
    assertFalse(table.findAndSelectEntry(LastKeyNumberTable.hash("b", 1)));
  }

  @Test
  void itIsAMapUntilItIsFull() {
    Random random = new Random(1);
    Map<String, Long> model = new HashMap<>();
    for (int i = 0; i < 60_000; i++) {
      String key = "key-" + random.nextInt(20_000);
      long hash = LastKeyNumberTable.hash(key, 3);
      Long known = model.get(key);
      if (table.findAndSelectEntry(hash)) {
        assertEquals(known, Long.valueOf(table.lastKeySequence(i)), key);
        table.updateFoundEntry(i, i);
      } else {
        assertEquals(null, known, key);
        table.add(hash, i, i);
      }
      model.put(key, (long) i);
    }
  }

  @Test
  void keysAreBoundedAndLongIdleOnesAreEvicted() {
    long silent = LastKeyNumberTable.hash("silent", 1);
    table.add(silent, 1, 1);
    long busy = LastKeyNumberTable.hash("busy", 1);
    table.add(busy, 1, 1);
    for (int i = 0; i < 8 * LastKeyNumberTable.MAX_KEYS; i++) {
      table.add(LastKeyNumberTable.hash("other-" + i, 1), 1, 1);
      if (!table.findAndSelectEntry(busy)) {
        table.add(busy, 1, 1);
      }
    }
    assertFalse(table.findAndSelectEntry(silent));
    assertTrue(table.findAndSelectEntry(busy));
    assertTrue(
        table.findAndSelectEntry(
            LastKeyNumberTable.hash("other-" + (8 * LastKeyNumberTable.MAX_KEYS - 1), 1)));
  }
}
