// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.audit.AuditReport;
import io.bowline.audit.Durability;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.audit.TopicAudit;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AuditWarningFormatterTest {
  private static List<String> warnings(Finding... findings) {
    TopicAudit topic = new TopicAudit("orders", Durability.UNVERIFIED, List.of(findings));
    return AuditWarningFormatter.of(new AuditReport("broker", List.of(topic)));
  }

  @Test
  void allChecksThatCouldNotBeMadeShareAWarningThatNamesEachCauseOnce() {
    List<String> warnings =
        warnings(
            Check.critical("type", "queue a").unverifiable("no library", "add it"),
            Check.critical("ttl", "queue a").unverifiable("no library", "add it"),
            Check.critical("ttl", "queue b").unverifiable("no library", "add it"),
            Check.warning("age", "queue b").unverifiable("no right", "grant it"));

    assertEquals(
        List.of(
            """
            4 checks could not be made.
              UNVERIFIABLE CRITICAL type of queue a: no library. It may be correct or not.
                Remedy: add it
                Likewise: ttl of queue a; ttl of queue b
              UNVERIFIABLE WARNING  age of queue b: no right. It may be correct or not.
                Remedy: grant it\
            """),
        warnings);
  }

  @Test
  void eachCauseOfFailedChecksHasAWarningAndFineChecksHaveNone() {
    List<String> warnings =
        warnings(
            Check.critical("copies", "queue a").fail("1 copy", "Bad.", "add two"),
            Check.critical("copies", "queue b").fail("1 copy", "Bad.", "add two"),
            Check.critical("ttl", "queue a").fail("1 s", "Bad.", "remove it"),
            Check.critical("type", "queue a").pass("quorum", "Good."),
            Check.notice("timeout", "queue a").unverifiable("not set", "set it"));

    assertEquals(2, warnings.size(), warnings::toString);
    assertTrue(warnings.getFirst().endsWith("Likewise: copies of queue b"), warnings::toString);
  }
}
