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
  private static BrokenOnes all;

  @BeforeAll
  static void runTheKitOnAll() {
    all = BrokenOnes.of(InboxConformance.class, BrokenInboxes.class);
  }

  @TestFactory
  Stream<DynamicTest> eachBrokenOneIsCaught() {
    return all.eachIsCaught();
  }

  @Test
  void everyBehaviourCatchesSomething() {
    all.assertEveryBehaviourCatchesSomething();
  }
}
