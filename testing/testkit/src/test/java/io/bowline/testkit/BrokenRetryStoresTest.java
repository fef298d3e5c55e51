// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * The kit of retry stores fails each broken one. {@code InMemoryRetryStoreTest} shows that it
 * passes a healthy one.
 */
final class BrokenRetryStoresTest {
  private static BrokenKitResults results;

  @BeforeAll
  static void runTheKitOnAll() {
    results = BrokenKitResults.run(RetryStoreConformance.class, BrokenRetryStores.class);
  }

  @TestFactory
  Stream<DynamicTest> eachBrokenOneIsCaught() {
    return results.eachFailsItsNamedTests();
  }

  @Test
  void everyBehaviourCatchesSomething() {
    results.assertEachTestFailedAtLeastOnce();
  }
}
