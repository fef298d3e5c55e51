// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Status;
import io.bowline.rabbitmq.engine.audit.ExchangeRouter.Reach;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import io.bowline.transport.engine.SideQueueFindings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What one node cannot show. */
final class RabbitQueueChecksTest {
  private static RabbitQueueInfo quorum(int members) {
    List<String> nodes = List.of("a", "b", "c", "d", "e").subList(0, members);
    return new RabbitQueueInfo("q" + members, "QUORUM", true, Map.of(), Map.of(), nodes);
  }

  private static Finding finding(String name, RabbitQueueInfo... queues) {
    return finding(name, "4.3.6", Reach.NONE, queues);
  }

  private static Finding finding(
      String name, String version, Reach deadLetters, RabbitQueueInfo... queues) {
    return new RabbitQueueChecks("t", Fact.of(List.of(queues)), Fact.of(version), _ -> deadLetters)
        .checkAll().stream()
            .filter(one -> one.check().name().equals(name))
            .findFirst()
            .orElseThrow();
  }

  private static Finding members(RabbitQueueInfo... queues) {
    return finding("members", queues);
  }

  /** A quorum queue with settings such as {@code a=1 x-b=c}, of which the second is an argument. */
  private static RabbitQueueInfo queueWith(String settings) {
    Map<String, Object> arguments = new HashMap<>();
    Map<String, Object> policy = new HashMap<>();
    for (String setting : settings.split(" ", -1)) {
      String[] parts = setting.split("=", -1);
      Object value = parts[1].matches("-?\\d+") ? (Object) Long.valueOf(parts[1]) : parts[1];
      (parts[0].startsWith("x-") ? arguments : policy).put(parts[0], value);
    }
    return new RabbitQueueInfo("q", "quorum", true, arguments, policy, List.of());
  }

  private static String verdict(Finding finding) {
    return finding.status() == Status.PASS
        ? "PASS"
        : finding.status() + " " + finding.check().severity();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          overflow, max-length=9 overflow=reject-publish-dlx, FAIL CRITICAL
          overflow, overflow=reject-publish-dlx, PASS
          overflow, max-length=9 overflow=drop-head x-overflow=reject-publish, FAIL CRITICAL
          overflow, max-length=9 overflow=reject-publish x-overflow=drop-head, PASS
          overflow, max-length=9 overflow=reject-publish-later, UNVERIFIABLE WARNING
          overflow, max-length=9 overflow=drop-tail, UNVERIFIABLE WARNING
          members, max-length=9, UNVERIFIABLE WARNING
          delivery-limit, x-delivery-limit=many, UNVERIFIABLE WARNING
          delivery-limit, x-delivery-limit=many delivery-limit=2, FAIL CRITICAL
          delayed-retry, x-delayed-retry-type=all delayed-retry-type=disabled, PASS
          delayed-retry, x-delayed-retry-type=disabled delayed-retry-type=all, FAIL WARNING
          delayed-retry, x-delayed-retry-type=sometimes, UNVERIFIABLE WARNING
          """)
  void aSettingIsJudgedAsTheBrokerAppliesIt(String check, String settings, String expected) {
    assertEquals(expected, verdict(finding(check, queueWith(settings))));
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          at-least-once, reject-publish, NONE, PASS, PASS
          at-least-once, drop-head, NONE, FAIL CRITICAL, FAIL WARNING
          at-least-once, reject-publish-dlx, NONE, FAIL CRITICAL, FAIL WARNING
          at-least-once, drop-head, ALL, PASS, FAIL WARNING
          at-most-once, reject-publish, NONE, FAIL CRITICAL, FAIL WARNING
          at-most-once, drop-head, ALL, PASS, FAIL WARNING
          at-most-once, drop-head, SOME, UNVERIFIABLE WARNING, FAIL WARNING
          at-most-once, drop-head, UNREAD, UNVERIFIABLE WARNING, FAIL WARNING
          at-most-once, drop-tail, NONE, FAIL WARNING, FAIL WARNING
          exactly-once, drop-head, NONE, FAIL WARNING, FAIL WARNING
          exactly-once, reject-publish, NONE, UNVERIFIABLE WARNING, UNVERIFIABLE WARNING
          """)
  void aDeliveryLimitNeedsDeadLettersThatArriveOrAreKept(
      String strategy, String overflow, Reach reach, String limitVerdict, String strategyVerdict) {
    RabbitQueueInfo queue =
        queueWith(
            "delivery-limit=2 dead-letter-exchange=x dead-letter-strategy=%s overflow=%s"
                .formatted(strategy, overflow));
    assertEquals(limitVerdict, verdict(finding("delivery-limit", "4.3.6", reach, queue)));
    assertEquals(strategyVerdict, verdict(finding("dead-letter-strategy", "4.3.6", reach, queue)));
  }

  @ParameterizedTest
  @CsvSource({"3.13.7, FAIL CRITICAL", "4.0.0, PASS", "of tomorrow, UNVERIFIABLE WARNING"})
  void aNegativeDeliveryLimitMeansNoneOnlyFromVersion4On(String version, String expected) {
    RabbitQueueInfo queue = queueWith("x-delivery-limit=-1");
    assertEquals(expected, verdict(finding("delivery-limit", version, Reach.NONE, queue)));
  }

  @ParameterizedTest
  @CsvSource({"3.13.7, UNVERIFIABLE WARNING", "4.0.0, FAIL CRITICAL"})
  void deadLettersWithoutARouteStopNoServiceWhileThereIsNoLimit(String version, String expected) {
    RabbitQueueInfo queue = queueWith("x-dead-letter-exchange=nowhere");
    assertEquals(expected, verdict(finding("delivery-limit", version, Reach.NONE, queue)));
  }

  @Test
  void aClassicQueueKeepsItsArgumentAndSupportsRejectPublishDlx() {
    RabbitQueueInfo classic =
        new RabbitQueueInfo(
            "c",
            "classic",
            true,
            Map.of("x-overflow", "reject-publish-dlx"),
            Map.of("max-length", 9, "overflow", "drop-head"),
            List.of());
    assertEquals(Status.PASS, finding("overflow", classic).status());
  }

  @Test
  void aQueueOfAnUnknownTypeIsNotVerified() {
    RabbitQueueInfo other = new RabbitQueueInfo("o", "other", true, Map.of(), Map.of(), List.of());
    assertEquals("UNVERIFIABLE WARNING", verdict(finding("queue-type", other)));
    assertEquals("UNVERIFIABLE WARNING", verdict(members(other)));
    assertEquals("FAIL CRITICAL", verdict(members(other, quorum(1))));
    assertEquals(Durability.UNVERIFIED, RabbitQueueChecks.durability(List.of(other)));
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
    assertEquals(Optional.of("reject-publish"), both.effectiveSetting("overflow"));
    assertEquals(Optional.of(7), both.effectiveSetting("expires"));
    assertEquals(Optional.empty(), both.effectiveSetting("message-ttl"));
  }

  @ParameterizedTest
  @CsvSource({"6, 1", "7, 0", "30, 0"})
  void aDeadLetterQueueMayExpireMessagesAfterAWeek(int days, int warnings) {
    RabbitQueueInfo letters = queueWith("message-ttl=" + Duration.ofDays(days).toMillis());
    RabbitQueueChecks checks =
        new RabbitQueueChecks("t", Fact.of(List.of(letters)), Fact.of("4.3.6"), _ -> Reach.NONE);
    assertEquals(warnings, checks.checkAsDeadLetterQueues(Set.of()).size());
  }

  @Test
  void aFindingAboutASideQueueIsRecognisedAsSuch() {
    RabbitQueueChecks checks =
        new RabbitQueueChecks(
            "t", Fact.of(List.of(queueWith("max-length=5"))), Fact.of("4.3.6"), _ -> Reach.NONE);
    List<Finding> findings =
        List.of(
            checks.checkAll().getFirst(),
            checks.checkAsQueuesOfOthers().getFirst(),
            checks.checkAsDeadLetterQueues(Set.of()).getFirst());
    assertEquals(
        List.of(false, true, true),
        findings.stream().map(one -> SideQueueFindings.isAboutSideQueue(one, "t")).toList());
  }
}
