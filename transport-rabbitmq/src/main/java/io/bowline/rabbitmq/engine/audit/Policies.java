// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import io.bowline.rabbitmq.engine.topology.QueueFacts;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;

/**
 * The policies of a virtual host, as the management API lists them. The API reports the effective
 * policy of a queue only among its statistics, which come seconds late or are turned off. Pure.
 *
 * @param chosen the name of the user's policy that the broker applies, by the name of the queue
 */
record Policies(Json ofUsers, Json ofOperators, Map<String, String> chosen) {
  static final Policies NONE = new Policies(new Json(List.of()), new Json(List.of()), Map.of());

  private static final String EFFECTIVE = "effective_policy_definition";

  /** Java compiles a class such as {@code [[:lower:]]} too, but with another meaning. */
  private static final Pattern POSIX_CLASS = Pattern.compile("\\[:\\^?[a-z]+:]");

  /** Whether the description of a queue says which settings its policies have, even if none. */
  static boolean isReported(Json queue) {
    return queue.get(EFFECTIVE).value() != null;
  }

  /** The settings of an exchange: those of the user's matching policy with the highest priority. */
  static Map<String, Object> ofExchange(Json ofUsers, String name) {
    return findMatching(ofUsers, name, "exchanges")
        .max(Comparator.comparingLong(Policies::priorityOf))
        .map(Policies::definitionOf)
        .orElse(Map.of());
  }

  /**
   * The settings that the policies of users and operators give a queue together. Only statistics
   * say which policy of an operator the broker has chosen, so without them all that match count.
   */
  Map<String, Object> ofQueue(Json queue) {
    if (isReported(queue)) {
      return queue.get(EFFECTIVE).members();
    }
    String name = queue.get("name").text();
    String type = queue.get("type").text();
    Map<String, Object> settings = new HashMap<>(findChosen(name));
    findMatching(ofOperators, name, "queues", type.equals("stream") ? "streams" : type + "_queues")
        .flatMap(policy -> definitionOf(policy).entrySet().stream())
        .forEach(each -> settings.merge(each.getKey(), each.getValue(), Policies::mergeValues));
    return settings;
  }

  private Map<String, Object> findChosen(String queue) {
    String name = chosen.get(queue);
    if (name == null) {
      return Map.of();
    }
    return ofUsers
        .elements()
        .filter(policy -> policy.get("name").text().equals(name))
        .findAny()
        .map(Policies::definitionOf)
        .orElseThrow(() -> new IllegalArgumentException("The answer lacks policy " + name));
  }

  private static Stream<Json> findMatching(Json policies, String name, String... kinds) {
    return policies
        .elements()
        .filter(policy -> appliesTo(policy.get("apply-to").text(), kinds))
        .filter(policy -> compilePattern(policy.get("pattern").text()).matcher(name).find());
  }

  private static boolean appliesTo(String scope, String... kinds) {
    return scope.equals("all") || List.of(kinds).contains(scope);
  }

  private static Pattern compilePattern(String pattern) {
    if (POSIX_CLASS.matcher(pattern).find()) {
      throw new PatternSyntaxException("Java has no such character class", pattern, -1);
    }
    return Pattern.compile(pattern);
  }

  private static Map<String, Object> definitionOf(Json policy) {
    return policy.get("definition").members();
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
