// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * The kit of transaction managers is itself right: red on each broken one. That it is green on what
 * is healthy, {@code JakartaTransactionsIT} of store-jdbc shows.
 */
final class BrokenManagedTransactionsTest {
  private static BrokenKitResults results;

  @BeforeAll
  static void runTheKitOnAll() {
    results =
        BrokenKitResults.run(ManagedTransactionsConformance.class, BrokenManagedTransactions.class);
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
