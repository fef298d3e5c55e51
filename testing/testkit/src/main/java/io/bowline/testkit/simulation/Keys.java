// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

/** The keys of a producer's messages: evenly spread, skewed or in runs, as the seed decides. */
final class Keys {
  private static final int FEW = 4;
  private static final int MANY = 16;
  private static final int LONGEST_RUN = 40;

  private final VirtualTime time;
  private final Shape shape;
  private int ofRun;
  private int leftOfRun;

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
          case EVEN -> time.random().nextInt(FEW);
          // About Zipf's law: key n has a share proportional to 1 / n.
          case SKEWED -> (int) Math.pow(MANY, time.random().nextDouble());
          case RUNS -> nextOfRun();
        };
    return "k" + number;
  }

  private int nextOfRun() {
    if (leftOfRun == 0) {
      ofRun = time.random().nextInt(MANY);
      leftOfRun = 1 + time.random().nextInt(LONGEST_RUN);
    }
    leftOfRun--;
    return ofRun;
  }
}
