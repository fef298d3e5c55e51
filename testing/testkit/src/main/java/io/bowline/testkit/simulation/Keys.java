// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

/** The keys of a producer's messages: evenly spread, skewed or in runs, as the seed decides. */
final class Keys {
  private static final int FEW_KEYS = 4;
  private static final int MANY_KEYS = 16;
  private static final int MAX_RUN_LENGTH = 40;

  private final VirtualTime time;
  private final Shape shape;
  private int currentRunKey;
  private int remainingInRun;

  private enum Shape {
    EVEN,
    SKEWED,
    RUNS
  }

  Keys(VirtualTime time) {
    this.time = time;
    this.shape = Shape.values()[time.random().nextInt(Shape.values().length)];
  }

  String next() {
    int number =
        switch (shape) {
          case EVEN -> time.random().nextInt(FEW_KEYS);
          // About Zipf's law: key n has a share proportional to 1 / n.
          case SKEWED -> (int) Math.pow(MANY_KEYS, time.random().nextDouble());
          case RUNS -> nextKeyInRun();
        };
    return "k" + number;
  }

  private int nextKeyInRun() {
    if (remainingInRun == 0) {
      currentRunKey = time.random().nextInt(MANY_KEYS);
      remainingInRun = 1 + time.random().nextInt(MAX_RUN_LENGTH);
    }
    remainingInRun--;
    return currentRunKey;
  }
}
