// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import java.time.Duration;

/** The probabilities of faults in a simulation, until they end. */
final class FaultRates {
  private static final int SLOWDOWN_FACTOR = 30;

  private final VirtualTime time;
  private final boolean failsOnlyByCuts;
  private final double sendFaultProbability;
  private final int latencyMillis;
  private long slowUntilNanos;
  private boolean faultsEnded;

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
    failsOnlyByCuts = time.chance(0.3);
    sendFaultProbability = time.random().nextDouble() * 0.5;
    latencyMillis = 1 + time.random().nextInt(20);
  }

  /** Whether sends never fail individually, but only with their connection. */
  boolean failsOnlyByCuts() {
    return failsOnlyByCuts;
  }

  int latencyMillis() {
    return time.nowNanos() < slowUntilNanos ? SLOWDOWN_FACTOR * latencyMillis : latencyMillis;
  }

  /** Makes sends and their answers slow for this time. */
  void slowDown(Duration span) {
    slowUntilNanos = time.nowNanos() + span.toNanos();
  }

  void endFaults() {
    faultsEnded = true;
  }

  boolean haveFaultsEnded() {
    return faultsEnded;
  }

  Fate drawSendFate() {
    if (faultsEnded || failsOnlyByCuts || !time.chance(sendFaultProbability)) {
      return Fate.STORED;
    }
    Fate[] fates = Fate.values();
    return fates[1 + time.random().nextInt(fates.length - 1)];
  }
}
