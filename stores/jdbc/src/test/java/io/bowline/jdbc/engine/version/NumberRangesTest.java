// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.engine.Seed;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(Seed.class)
final class NumberRangesTest {
  private static final long SEED = Seed.value();

  @Test
  void rangesThatTouchAreOne() {
    NumberRanges ranges =
        NumberRanges.NONE.withRange(5, 6).withRange(1, 2).withRange(9, 9).withRange(3, 4);
    assertEquals("1-6,9-9", ranges.format());
    assertEquals("1-9", ranges.withRange(7, 8).format());
    assertEquals("1-6,9-9", ranges.withRange(8, 7).format(), "nothing");
  }

  @Test
  void theTextIsReadAsItWasWritten() {
    for (String text : new String[] {"", "1-1", "1-4,7-7,9-9223372036854775807"}) {
      assertEquals(text, NumberRanges.parse(text).format());
      assertEquals(NumberRanges.parse(text), NumberRanges.parse(text));
    }
  }

  /** As a set of numbers would have it. */
  @Test
  void theyHaveTheNumbersOfASet() {
    SplittableRandom random = new SplittableRandom(SEED);
    for (int round = 0; round < 300; round++) {
      NumberRanges ranges = NumberRanges.NONE;
      TreeSet<Long> numbers = new TreeSet<>();
      for (int step = 0; step < 20; step++) {
        long from = random.nextLong(1, 40);
        if (random.nextInt(3) == 0) {
          ranges = ranges.without(from);
          numbers.remove(from);
        } else {
          long to = from + random.nextLong(4) - 1;
          ranges = ranges.withRange(from, to);
          LongStream.rangeClosed(from, to).forEach(numbers::add);
        }
        assertSame(numbers, NumberRanges.parse(ranges.format()));
      }
    }
  }

  private static void assertSame(NavigableSet<Long> numbers, NumberRanges ranges) {
    for (long n = 1; n < 45; n++) {
      assertEquals(numbers.contains(n), ranges.contains(n), n + " of " + ranges + ", seed " + SEED);
      assertTrue(ranges.containsAll(n, n - 1));
      assertEquals(
          numbers.contains(n) && numbers.contains(n + 1) && numbers.contains(n + 2),
          ranges.containsAll(n, n + 2),
          () -> "seed " + SEED);
    }
  }

  @Test
  void theLowestRangesAreJoinedOnlyUpToTheLastNumber() {
    NumberRanges many = NumberRanges.NONE;
    for (long n = 1; n <= 2 * NumberRanges.MAX_RANGES + 4; n += 2) {
      many = many.withRange(n, n);
    }
    NumberRanges behind = many.limitRangeCount(1_000);
    assertTrue(behind.format().startsWith("1-5,7-7,"), behind.format());
    assertTrue(behind.contains(2L * NumberRanges.MAX_RANGES + 3));
    NumberRanges ahead = many.limitRangeCount(2);
    assertTrue(ahead.format().startsWith("1-1,3-3,"), ahead.format());
    assertEquals(
        2L * NumberRanges.MAX_RANGES - 1, ahead.ranges().get(NumberRanges.MAX_RANGES - 1).to());
    assertEquals(NumberRanges.MAX_RANGES, ahead.ranges().size());
  }

  @Test
  void theLongestTextFitsItsColumn() {
    NumberRanges many = NumberRanges.NONE;
    for (int i = 0; i <= NumberRanges.MAX_RANGES; i++) {
      long from = Long.MAX_VALUE - 10L * i - 5;
      many = many.withRange(from, from + 1);
    }
    String text = many.limitRangeCount(Long.MAX_VALUE).format();
    assertTrue(text.length() <= 1_300, () -> text.length() + " characters");
  }
}
