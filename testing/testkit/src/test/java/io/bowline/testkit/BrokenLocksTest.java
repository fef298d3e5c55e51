// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Tests the tests of {@link KeyLockConformance}: they must fail on a lock that has a defect. Each
 * class in {@link BrokenLocks} and {@link BrokenLockStores} has one defect, and names in {@link
 * BrokenKit.CaughtBy} the test that must find it. {@code InMemoryKeyLockTest} shows that a correct
 * lock passes.
 */
@Tag("long")
final class BrokenLocksTest {
  private static BrokenKitResults results;

  @BeforeAll
  static void runTheKitOnEachBrokenLock() {
    results =
        BrokenKitResults.run(KeyLockConformance.class, BrokenLocks.class, BrokenLockStores.class);
  }

  @TestFactory
  Stream<DynamicTest> eachBrokenLockFailsTheTestThatItNames() {
    return results.eachFailsItsNamedTests();
  }

  @Test
  void eachTestOfTheKitFailsOnSomeBrokenLock() {
    results.assertEachTestFailedAtLeastOnce();
  }
}
