// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Status;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What one node cannot show. */
final class RabbitQueueChecksTest {
  private static RabbitQueueInfo quorum(int members) {
    List<String> nodes = List.of("a", "b", "c", "d", "e").subList(0, members);
    return new RabbitQueueInfo("q" + members, "QUORUM", true, Map.of(), Map.of(), nodes);
  }

  private static Finding finding(String name, RabbitQueueInfo... queues) {
    return new RabbitQueueChecks("t", queues.length, Fact.of(List.of(queues)))
        .checkAll().stream()
            .filter(one -> one.check().name().equals(name))
            .findFirst()
            .orElseThrow();
  }

  private static Finding members(RabbitQueueInfo... queues) {
    return finding("members", queues);
  }

  @Test
  void delayedRetriesThatBreakTheOrderAreFound() {
    for (String type : List.of("disabled", "returned", "failed", "all")) {
      RabbitQueueInfo queue =
          new RabbitQueueInfo(
              "q", "quorum", true, Map.of(), Map.of("delayed-retry-type", type), List.of());
      boolean keeps = type.equals("disabled") || type.equals("returned");
      assertEquals(
          keeps ? Status.PASS : Status.FAIL, finding("delayed-retry", queue).status(), type);
    }
    assertEquals(Status.PASS, finding("delayed-retry", quorum(3)).status());
  }

  @Test
  void threeMembersAreEnoughAndTheWeakestQueueCounts() {
    assertEquals(Status.PASS, members(quorum(3), quorum(5)).status());
    Finding two = members(quorum(3), quorum(2));
    assertEquals(Status.FAIL, two.status());
    assertEquals("fewer than 3 members: q2", two.read());
  }

  @Test
  void theWeakestQueueDecidesWhatIsSurvived() {
    assertEquals(Durability.REPLICATED_SYNC, RabbitQueueChecks.durability(List.of(quorum(3))));
    assertEquals(
        Durability.LOCAL_SYNC, RabbitQueueChecks.durability(List.of(quorum(3), quorum(1))));
    RabbitQueueInfo classic =
        new RabbitQueueInfo("c", "classic", true, Map.of(), Map.of(), List.of());
    assertEquals(Durability.LOCAL, RabbitQueueChecks.durability(List.of(quorum(3), classic)));
    assertEquals(Durability.UNVERIFIED, RabbitQueueChecks.durability(List.of()));
  }

  @Test
  void theCostOfRejectingIsNamedWhereItIsAdvisedAndWhereItIsSet() {
    for (String overflow : List.of("drop-head", "reject-publish")) {
      Map<String, Object> policy = Map.of("max-length", 5, "overflow", overflow);
      Finding found =
          finding(
              "overflow", new RabbitQueueInfo("q", "quorum", true, Map.of(), policy, List.of()));
      assertTrue(found.toString().contains("reaches the other groups again"), found::toString);
    }
  }

  @Test
  void manyQueuesAreNotAllNamed() {
    assertEquals(
        "fewer than 3 members: q1, q2, q1 and 1 more",
        members(quorum(1), quorum(2), quorum(1), quorum(1)).read());
  }

  @Test
  void ofAnArgumentAndAPolicyTheSmallerHolds() {
    RabbitQueueInfo both =
        new RabbitQueueInfo(
            "q",
            "quorum",
            true,
            Map.of("x-max-length", 10, "x-overflow", "drop-head"),
            Map.of("max-length", 5, "overflow", "reject-publish", "expires", 7),
            List.of());
    assertEquals(Optional.of(5L), both.effectiveSetting("max-length"));
    assertEquals(Optional.of("drop-head"), both.effectiveSetting("overflow"));
    assertEquals(Optional.of(7), both.effectiveSetting("expires"));
    assertEquals(Optional.empty(), both.effectiveSetting("message-ttl"));
  }
}
