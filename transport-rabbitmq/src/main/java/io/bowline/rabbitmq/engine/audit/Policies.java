// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import io.bowline.rabbitmq.engine.topology.QueueFacts;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The policies of a virtual host, as the management API lists them. The API reports the effective
 * policy of a queue only among its statistics, which come seconds late or are turned off. Pure.
 */
record Policies(Json ofUsers, Json ofOperators) {
  static final Policies NONE = new Policies(new Json(List.of()), new Json(List.of()));

  private static final String EFFECTIVE = "effective_policy_definition";

  /** Whether the description of a queue says which settings its policies have, even if none. */
  static boolean isReported(Json queue) {
    return queue.get(EFFECTIVE).value() != null;
  }

  /** The settings of an exchange, to which only the policies of users apply. */
  static Map<String, Object> ofExchange(Json ofUsers, String name) {
    return findDefinition(ofUsers.elements(), name, "exchanges");
  }

  /** The settings that the policies of users and operators give a queue together. */
  Map<String, Object> ofQueue(Json queue) {
    if (isReported(queue)) {
      return queue.get(EFFECTIVE).members();
    }
    Map<String, Object> settings = new HashMap<>(findForQueue(ofUsers, queue, "policy"));
    findForQueue(ofOperators, queue, "operator_policy")
        .forEach((setting, value) -> settings.merge(setting, value, Policies::mergeValues));
    return settings;
  }

  /** The broker's own choice counts if the description of the queue names it in this field. */
  private static Map<String, Object> findForQueue(Json policies, Json queue, String field) {
    Object chosen = queue.get(field).value();
    String type = queue.get("type").text();
    return findDefinition(
        policies
            .elements()
            .filter(policy -> chosen == null || chosen.equals(policy.get("name").value())),
        queue.get("name").text(),
        "queues",
        type.equals("stream") ? "streams" : type + "_queues");
  }

  /** The definition of the matching policy with the highest priority; empty if none matches. */
  private static Map<String, Object> findDefinition(
      Stream<Json> policies, String name, String... kinds) {
    return policies
        .filter(policy -> appliesTo(policy.get("apply-to").text(), kinds))
        .filter(policy -> Pattern.compile(policy.get("pattern").text()).matcher(name).find())
        .max(Comparator.comparingLong(Policies::priorityOf))
        .map(policy -> policy.get("definition").members())
        .orElse(Map.of());
  }

  private static boolean appliesTo(String scope, String... kinds) {
    return scope.equals("all") || List.of(kinds).contains(scope);
  }

  private static long priorityOf(Json policy) {
    return policy.get("priority").value() instanceof Number number ? number.longValue() : 0;
  }

  /** The stricter of two limits; of other settings, the operator's value. */
  private static Object mergeValues(Object ofUser, Object ofOperator) {
    if (ofUser instanceof Number one && ofOperator instanceof Number other) {
      return QueueFacts.stricterLimit(one, other);
    }
    return ofOperator;
  }
}
