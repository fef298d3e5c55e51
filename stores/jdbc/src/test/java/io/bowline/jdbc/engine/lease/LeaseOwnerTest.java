// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LeaseOwnerTest {
  @Test
  void aLeaseEndsAtMostItsLengthFromNow() {
    String stored = LeaseOwner.formatWithLeaseDuration("shop/one", Duration.ofMillis(300));
    assertEquals(1_200, LeaseOwner.latestEndMillis(stored, 1_200, 1_000));
    assertEquals(1_300, LeaseOwner.latestEndMillis(stored, 9_000, 1_000));
  }

  @ParameterizedTest
  @ValueSource(strings = {"one", "7", "shop/one"})
  void aLeaseWithoutAStoredLengthIsNotShortened(String owner) {
    assertEquals(9_000, LeaseOwner.latestEndMillis(owner, 9_000, 1_000));
  }
}
