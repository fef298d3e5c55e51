// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The settings of a queue whose description has no statistics. */
final class VirtualHostPoliciesTest {
  private static final ParsedJsonValue NO_POLICIES = new ParsedJsonValue(List.of());
  private static final Map<String, String> CHOSEN = Map.of("orders.0", "chosen");

  private static Map<String, Object> policy(String name, String scope, long priority, long limit) {
    return Map.of(
        "name", name,
        "pattern", "^orders",
        "apply-to", scope,
        "priority", priority,
        "definition", limit(limit));
  }

  private static Map<String, Object> limit(long bytes) {
    return Map.of("max-length-bytes", bytes);
  }

  private static ParsedJsonValue queue(String type) {
    return new ParsedJsonValue(Map.of("name", "orders.0", "type", type));
  }

  @ParameterizedTest
  @CsvSource({"stream, 2", "quorum, 3", "classic, 1"})
  void ofTheOperatorsPoliciesForItsTypeTheHighestPriorityCounts(String type, long expected) {
    ParsedJsonValue ofOperators =
        new ParsedJsonValue(
            List.of(
                policy("streams", "streams", 2, 2),
                policy("quorum", "quorum_queues", 3, 3),
                policy("any", "queues", 1, 1),
                policy("exchanges", "exchanges", 9, 4)));
    assertEquals(
        limit(expected),
        new VirtualHostPolicies(NO_POLICIES, ofOperators, Map.of()).queueSettings(queue(type)));
  }

  @Test
  void policiesOfOperatorsWithEqualPrioritiesLeaveOnlyTheSettingsOfUsersKnown() {
    VirtualHostPolicies policies =
        new VirtualHostPolicies(
            new ParsedJsonValue(List.of(policy("chosen", "all", 0, 7))),
            new ParsedJsonValue(List.of(policy("one", "all", 1, 1), policy("other", "all", 1, 2))),
            CHOSEN);
    assertThrows(
        VirtualHostPolicies.Undecided.class, () -> policies.queueSettings(queue("quorum")));
    assertEquals(limit(7), policies.userPolicySettings(queue("quorum")));
  }

  @Test
  void anOperatorsPolicyWithASettingOfClassicQueuesIsCertainOnlyForThem() {
    Map<String, Object> mirrored = new HashMap<>(policy("mirrored", "all", 0, 1));
    mirrored.put("definition", Map.of("ha-mode", "all"));
    VirtualHostPolicies policies =
        new VirtualHostPolicies(NO_POLICIES, new ParsedJsonValue(List.of(mirrored)), Map.of());
    assertEquals(Map.of("ha-mode", "all"), policies.queueSettings(queue("classic")));
    assertThrows(
        VirtualHostPolicies.Undecided.class, () -> policies.queueSettings(queue("quorum")));
  }

  @Test
  void ofThePoliciesOfUsersOnlyTheChosenOneCounts() {
    ParsedJsonValue ofUsers =
        new ParsedJsonValue(List.of(policy("chosen", "all", 1, 2), policy("higher", "all", 2, 1)));
    ParsedJsonValue queue = queue("quorum");
    assertEquals(
        limit(2), new VirtualHostPolicies(ofUsers, NO_POLICIES, CHOSEN).queueSettings(queue));
    assertEquals(
        Map.of(), new VirtualHostPolicies(ofUsers, NO_POLICIES, Map.of()).queueSettings(queue));
  }

  @Test
  void aChosenPolicyThatIsNotListedIsNotTakenForAnEmptyOne() {
    VirtualHostPolicies policies = new VirtualHostPolicies(NO_POLICIES, NO_POLICIES, CHOSEN);
    assertThrows(IllegalArgumentException.class, () -> policies.queueSettings(queue("quorum")));
  }

  @ParameterizedTest
  @CsvSource({"20, 5, 5", "5, 20, 5", "-1, 5, 5", "5, -1, 5"})
  void theStricterLimitOfUserAndOperatorCounts(long ofUser, long ofOperator, long expected) {
    VirtualHostPolicies policies =
        new VirtualHostPolicies(
            new ParsedJsonValue(List.of(policy("chosen", "queues", 0, ofUser))),
            new ParsedJsonValue(List.of(policy("operator", "queues", 0, ofOperator))),
            CHOSEN);
    assertEquals(limit(expected), policies.queueSettings(queue("quorum")));
  }
}
