// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.audit.Durability;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import java.util.List;
import org.junit.jupiter.api.Test;

final class UnknownValuesTest {
  @Test
  void onlyACriticalCheckThatBecameAWarningCountsAsUndecided() {
    List<Finding> findings =
        List.of(
            UnknownValues.unverifiable(Finding.Check.critical("overflow", "topic t"), "x"),
            UnknownValues.unverifiable(Finding.Check.warning("expires", "topic t"), "x"),
            Finding.Check.critical("replication", "topic t").unverifiable("no right", "grant it"));
    assertEquals(
        List.of("overflow"),
        UnknownValues.undecidedCriticalChecks(
            new TopicAudit("t", Durability.UNVERIFIED, findings)));
  }
}
