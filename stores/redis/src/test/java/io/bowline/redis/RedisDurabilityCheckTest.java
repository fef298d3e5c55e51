// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

final class RedisDurabilityCheckTest {

  @Test
  void aDurableRedisCausesNoWarning() {
    String info = "# Memory\r\nmaxmemory_policy:noeviction\r\n# Persistence\r\naof_enabled:1\r\n";
    assertEquals(List.of(), RedisDurabilityCheck.findDataLossRisks(info));
  }

  @Test
  void evictionIsReported() {
    List<String> findings =
        RedisDurabilityCheck.findDataLossRisks("maxmemory_policy:allkeys-lru\r\naof_enabled:1\r\n");
    assertEquals(1, findings.size());
    assertTrue(findings.getFirst().contains("allkeys-lru"), findings::toString);
  }

  @Test
  void snapshotsAloneAreReported() {
    List<String> findings =
        RedisDurabilityCheck.findDataLossRisks("maxmemory_policy:noeviction\naof_enabled:0\n");
    assertEquals(1, findings.size());
    assertTrue(findings.getFirst().contains("appendonly yes"), findings::toString);
  }

  @Test
  void missingInfoIsNotTakenForDurability() {
    List<String> findings = RedisDurabilityCheck.findDataLossRisks("");
    assertEquals(2, findings.size());
    assertTrue(findings.stream().allMatch(one -> one.contains("UNVERIFIABLE")));
  }
}
