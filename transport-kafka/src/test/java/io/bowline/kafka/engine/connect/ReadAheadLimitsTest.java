// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** What a subscription reads ahead when other members have taken the memory. */
final class ReadAheadLimitsTest {
  private static final long MIB = 1 << 20;

  @Test
  void aSlowSubscriptionStaysWithinItsLimitAndKeepsNoResponse() {
    ReadAheadLimits bounds = ReadAheadLimits.forGuaranteedBytes(MIB, 12);
    bounds.resize(MIB, true);
    assertTrue(bounds.maxFetchedBytes() < MIB);
    assertTrue(bounds.maxClientBufferBytes() < 0);
  }

  @Test
  void aQuickSubscriptionKeepsRoomForWholeResponses() {
    ReadAheadLimits bounds = ReadAheadLimits.forGuaranteedBytes(MIB, 12);
    bounds.resize(MIB, false);
    assertEquals(3 * MIB, bounds.maxFetchedBytes());
    assertEquals(3 * MIB, bounds.maxClientBufferBytes());
  }

  @Test
  void responsesThatTheUserHasAskedForAlwaysFit() {
    ReadAheadLimits bounds = new ReadAheadLimits(12, 50 * MIB, false, true);
    bounds.resize(MIB, true);
    assertEquals(150 * MIB, bounds.maxFetchedBytes());
  }
}
