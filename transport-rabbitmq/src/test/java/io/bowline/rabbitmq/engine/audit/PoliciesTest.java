// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The settings of a queue whose description has no statistics. */
final class PoliciesTest {
  private static final Json NO_POLICIES = new Json(List.of());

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

  private static Json queue(String type, Map<String, Object> more) {
    Map<String, Object> fields = new HashMap<>(more);
    fields.put("name", "orders.0");
    fields.put("type", type);
    return new Json(fields);
  }

  @ParameterizedTest
  @CsvSource({"stream, 1", "quorum, 2", "classic, 3"})
  void aQueueGetsThePolicyForItsTypeWithTheHighestPriority(String type, long expected) {
    Json ofUsers =
        new Json(
            List.of(
                policy("streams", "streams", 2, 1),
                policy("quorum", "quorum_queues", 3, 2),
                policy("any", "queues", 1, 3),
                policy("exchanges", "exchanges", 9, 4)));
    assertEquals(
        limit(expected), new Policies(ofUsers, NO_POLICIES).ofQueue(queue(type, Map.of())));
  }

  @Test
  void thePolicyThatTheQueueNamesCountsBeforeOneWithAHigherPriority() {
    Json ofUsers = new Json(List.of(policy("named", "all", 1, 1), policy("higher", "all", 2, 2)));
    assertEquals(
        limit(1),
        new Policies(ofUsers, NO_POLICIES).ofQueue(queue("quorum", Map.of("policy", "named"))));
  }

  @ParameterizedTest
  @CsvSource({"20, 5, 5", "5, 20, 5", "-1, 5, 5", "5, -1, 5"})
  void theStricterLimitOfUserAndOperatorCounts(long ofUser, long ofOperator, long expected) {
    Policies policies =
        new Policies(
            new Json(List.of(policy("user", "queues", 0, ofUser))),
            new Json(List.of(policy("operator", "queues", 0, ofOperator))));
    assertEquals(limit(expected), policies.ofQueue(queue("quorum", Map.of())));
  }
}
