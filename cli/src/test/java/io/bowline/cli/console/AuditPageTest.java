// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.audit.AuditReport;
import io.bowline.audit.Durability;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AuditPageTest {
  @ParameterizedTest
  @CsvSource({"true, Passed, good", "false, Unverified, warn"})
  void anAuditPassesOnlyIfItCoversAllTopics(boolean allTopics, String verdict, String level) {
    Finding passed = Finding.Check.critical("replicas", "topic beans").pass("3", "It is safe.");
    TopicAudit beans = new TopicAudit("beans", Durability.LOCAL, List.of(passed));
    Map<String, Object> tile =
        AuditPage.verdictTile(new AuditReport("broker", List.of(beans)), allTopics);
    assertEquals(verdict, tile.get("value"));
    assertEquals(level, tile.get("level"));
  }
}
