// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import java.time.Duration;

/**
 * Decides how often the sends of a simulation fail and how slow they are, until the simulation ends
 * its faults.
 */
final class SimulatedFaultRates {
  private static final int SLOWDOWN_FACTOR = 30;

  private final VirtualTimeScheduler time;
  private final boolean sendsFailOnlyByDisconnect;
  private final double sendFaultProbability;
  private final int normalMaxLatencyMillis;
  private long slowUntilNanos;
  private boolean faultsEnded;

  /** What the simulated network and broker do with one send. */
  enum SimulatedSendResult {
    STORED,
    LOST,
    CONFIRM_LOST,
    BUSY,
    STORED_TWICE,
    STORED_LATE
  }

  SimulatedFaultRates(VirtualTimeScheduler time) {
    this.time = time;
    sendsFailOnlyByDisconnect = time.chance(0.3);
    sendFaultProbability = time.random().nextDouble() * 0.5;
    normalMaxLatencyMillis = 1 + time.random().nextInt(20);
  }

  /** Whether sends never fail individually, but only with their connection. */
  boolean sendsFailOnlyByDisconnect() {
    return sendsFailOnlyByDisconnect;
  }

  int currentMaxLatencyMillis() {
    return time.nowNanos() < slowUntilNanos
        ? SLOWDOWN_FACTOR * normalMaxLatencyMillis
        : normalMaxLatencyMillis;
  }

  /** Makes sends and their answers slow for this time. */
  void slowDown(Duration duration) {
    slowUntilNanos = time.nowNanos() + duration.toNanos();
  }

  void endFaults() {
    faultsEnded = true;
  }

  boolean haveFaultsEnded() {
    return faultsEnded;
  }

  SimulatedSendResult randomSendResult() {
    if (faultsEnded || sendsFailOnlyByDisconnect || !time.chance(sendFaultProbability)) {
      return SimulatedSendResult.STORED;
    }
    SimulatedSendResult[] fates = SimulatedSendResult.values();
    return fates[1 + time.random().nextInt(fates.length - 1)];
  }
}
