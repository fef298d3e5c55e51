// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * The kit of inboxes is itself right: red on each broken one. That it is green on what is healthy,
 * {@code JdbcInboxIT} of store-jdbc shows.
 */
@Tag("long")
final class BrokenInboxesTest {
  private static BrokenKitResults results;

  @BeforeAll
  static void runTheKitOnAll() {
    results = BrokenKitResults.run(InboxConformance.class, BrokenInboxes.class);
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
