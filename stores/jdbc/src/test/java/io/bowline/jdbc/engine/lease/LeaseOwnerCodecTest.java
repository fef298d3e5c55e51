// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LeaseOwnerCodecTest {
  @Test
  void aLeaseEndsAtMostItsLengthFromNow() {
    String stored = LeaseOwnerCodec.formatWithLeaseDuration("shop/one", Duration.ofMillis(300));
    assertEquals(1_200, LeaseOwnerCodec.latestEndMillis(stored, 1_200, 1_000));
    assertEquals(1_300, LeaseOwnerCodec.latestEndMillis(stored, 9_000, 1_000));
  }

  @ParameterizedTest
  @ValueSource(strings = {"one", "7", "shop/one"})
  void aLeaseWithoutAStoredLengthIsNotShortened(String owner) {
    assertEquals(9_000, LeaseOwnerCodec.latestEndMillis(owner, 9_000, 1_000));
  }
}
