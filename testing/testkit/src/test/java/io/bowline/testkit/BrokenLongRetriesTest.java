// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** The kit of long retries is red on each broken transport. */
@Tag("long")
final class BrokenLongRetriesTest {
  @TestFactory
  Stream<DynamicTest> eachBrokenOneIsCaught() {
    return BrokenKitResults.run(LongRetryConformance.class, BrokenLongRetries.class)
        .eachFailsItsNamedTests();
  }
}
