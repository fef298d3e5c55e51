// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import java.time.Duration;

/** The probabilities of faults in a simulation, until they end. */
final class FaultRates {
  private static final int SLOWDOWN = 30;

  private final VirtualTime time;
  private final boolean onlyCuts;
  private final double badness;
  private final int latencyMillis;
  private long slowUntil;
  private boolean calm;

  /** The result of one send. */
  enum Fate {
    STORED,
    LOST,
    CONFIRM_LOST,
    BUSY,
    STORED_TWICE,
    STORED_LATE
  }

  FaultRates(VirtualTime time) {
    this.time = time;
    onlyCuts = time.chance(0.3);
    badness = time.random().nextDouble() * 0.5;
    latencyMillis = 1 + time.random().nextInt(20);
  }

  /** Whether sends never fail individually, but only with their connection. */
  boolean onlyCuts() {
    return onlyCuts;
  }

  int latencyMillis() {
    return time.nanos() < slowUntil ? SLOWDOWN * latencyMillis : latencyMillis;
  }

  /** Makes sends and their answers slow for this time. */
  void slowDown(Duration span) {
    slowUntil = time.nanos() + span.toNanos();
  }

  void calmDown() {
    calm = true;
  }

  boolean isCalm() {
    return calm;
  }

  Fate fate() {
    if (calm || onlyCuts || !time.chance(badness)) {
      return Fate.STORED;
    }
    Fate[] fates = Fate.values();
    return fates[1 + time.random().nextInt(fates.length - 1)];
  }
}
