// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.spring;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** The turns of a service since its start, and the rule that ends its warm-up. */
final class ShopWarmUp {
  private static final Duration FIRST_MINUTE = Duration.ofMinutes(1);

  /** The compilers work in bursts, so one quiet turn proves nothing. */
  private static final Duration QUIET_TIME = Duration.ofSeconds(20);

  /** The part of the time in which compilers that count as idle are at work. */
  private static final double IDLE_COMPILER_SHARE = 0.05;

  private final List<ShopTurn> turns = new ArrayList<>();

  void add(ShopTurn turn) {
    turns.add(turn);
  }

  /** Returns a copy that also has these later turns. */
  ShopWarmUp followedBy(List<ShopTurn> later) {
    ShopWarmUp copy = new ShopWarmUp();
    copy.turns.addAll(turns);
    copy.turns.addAll(later);
    return copy;
  }

  /** Whether the first minute is over, and the compilers have lately been nearly idle. */
  boolean isWarm() {
    List<ShopTurn> newestFirst = new ArrayList<>(turns);
    Collections.reverse(newestFirst);
    ShopTurn lately = ShopTurn.sumOf(turnsWithin(QUIET_TIME, newestFirst));
    return elapsed().compareTo(FIRST_MINUTE) >= 0
        && lately.compilerNanos() < IDLE_COMPILER_SHARE * lately.elapsedNanos();
  }

  Duration elapsed() {
    return Duration.ofNanos(ShopTurn.sumOf(turns).elapsedNanos());
  }

  /** The turns that began in the first minute. */
  List<ShopTurn> firstMinute() {
    return turnsWithin(FIRST_MINUTE, turns);
  }

  private static List<ShopTurn> turnsWithin(Duration time, List<ShopTurn> turns) {
    int count = 0;
    for (long nanos = 0; count < turns.size() && nanos < time.toNanos(); count++) {
      nanos += turns.get(count).elapsedNanos();
    }
    return List.copyOf(turns.subList(0, count));
  }
}
