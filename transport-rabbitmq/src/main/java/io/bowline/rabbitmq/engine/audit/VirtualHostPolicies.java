// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * The policies of a virtual host, as the management API lists them. The API reports the effective
 * policy of a queue only among its statistics, which come seconds late or are turned off. Pure.
 *
 * @param policyNamesByQueue the name of the user's policy that the broker applies, by the name of
 *     the queue
 */
record VirtualHostPolicies(
    ParsedJsonValue userPolicies,
    ParsedJsonValue operatorPolicies,
    Map<String, String> policyNamesByQueue) {
  static final VirtualHostPolicies NONE =
      new VirtualHostPolicies(
          new ParsedJsonValue(List.of()), new ParsedJsonValue(List.of()), Map.of());

  private static final String EFFECTIVE_POLICY_FIELD = "effective_policy_definition";

  /**
   * Finds a POSIX character class such as {@code [[:lower:]]} in a policy's pattern. Java gives it
   * another meaning than RabbitMQ, so such a pattern cannot be evaluated here.
   */
  private static final Pattern POSIX_CHARACTER_CLASS = Pattern.compile("\\[:\\^?[a-z]+:]");

  /** The settings of an operator's policy that only classic queues have. */
  private static final Pattern CLASSIC_QUEUE_SETTING = Pattern.compile("ha-.*|queue-version");

  /** The policy that the broker applies cannot be determined; the message has the reason. */
  static final class Undecided extends RuntimeException {
    private static final long serialVersionUID = 1;

    Undecided(String why) {
      super(why);
    }
  }

  /** Whether the description of a queue says which settings its policies have, even if none. */
  static boolean reportsEffectivePolicy(ParsedJsonValue queue) {
    return queue.get(EFFECTIVE_POLICY_FIELD).value() != null;
  }

  /** The settings of an exchange, to which only the policies of users apply. */
  static Map<String, Object> exchangeSettings(ParsedJsonValue policies, String exchange) {
    return findDefinition(policies, exchange, "exchanges");
  }

  VirtualHostPolicies withOperatorPolicies(ParsedJsonValue policies) {
    return new VirtualHostPolicies(userPolicies, policies, policyNamesByQueue);
  }

  /** The settings that the policies of users and operators give a queue together. */
  Map<String, Object> queueSettings(ParsedJsonValue queue) {
    Map<String, Object> settings = new HashMap<>(userPolicySettings(queue));
    if (!reportsEffectivePolicy(queue)) {
      findOperatorSettings(queue.get("name").text(), queue.get("type").textOrEmpty())
          .forEach(
              (setting, value) -> settings.merge(setting, value, VirtualHostPolicies::mergeValues));
    }
    return settings;
  }

  /**
   * Returns the settings that a queue has from its user policy, possibly merged with the
   * operator's. That suffices for settings that an operator's policy cannot have, such as where
   * dead letters go.
   */
  Map<String, Object> userPolicySettings(ParsedJsonValue queue) {
    return reportsEffectivePolicy(queue)
        ? queue.get(EFFECTIVE_POLICY_FIELD).members()
        : findAppliedUserPolicy(queue.get("name").text());
  }

  /**
   * Works out the operator's policy for a queue from patterns and priorities, since only the
   * queue's statistics name the policy that the broker has chosen.
   */
  private Map<String, Object> findOperatorSettings(String queue, String type) {
    Map<String, Object> settings =
        findDefinition(
            operatorPolicies,
            queue,
            "queues",
            type.equals("stream") ? "streams" : type + "_queues");
    if (!type.equals("classic")
        && settings.keySet().stream().anyMatch(CLASSIC_QUEUE_SETTING.asMatchPredicate())) {
      throw new Undecided(
          "the broker may skip the operator's policy for %s, which has settings of classic queues"
              .formatted(queue));
    }
    return settings;
  }

  private Map<String, Object> findAppliedUserPolicy(String queue) {
    String name = policyNamesByQueue.get(queue);
    if (name == null) {
      return Map.of();
    }
    return userPolicies
        .elements()
        .filter(policy -> policy.get("name").text().equals(name))
        .findAny()
        .map(VirtualHostPolicies::definitionOf)
        .orElseThrow(() -> new IllegalArgumentException("The answer lacks policy " + name));
  }

  /** The definition of the matching policy with the highest priority; empty if none matches. */
  private static Map<String, Object> findDefinition(
      ParsedJsonValue policies, String name, String... kinds) {
    List<ParsedJsonValue> matching =
        policies
            .elements()
            .filter(policy -> appliesTo(policy.get("apply-to").text(), kinds))
            .filter(policy -> matches(policy.get("pattern").text(), name))
            .toList();
    long highest = matching.stream().mapToLong(VirtualHostPolicies::priorityOf).max().orElse(0);
    List<Map<String, Object>> definitions =
        matching.stream()
            .filter(policy -> priorityOf(policy) == highest)
            .map(VirtualHostPolicies::definitionOf)
            .distinct()
            .toList();
    if (definitions.size() > 1) {
      throw new Undecided("several policies with the same priority match " + name);
    }
    return definitions.isEmpty() ? Map.of() : definitions.getFirst();
  }

  private static boolean appliesTo(String scope, String... kinds) {
    return scope.equals("all") || List.of(kinds).contains(scope);
  }

  private static boolean matches(String pattern, String name) {
    String foreign = "the pattern " + pattern + " of a policy is not understood";
    if (POSIX_CHARACTER_CLASS.matcher(pattern).find()) {
      throw new Undecided(foreign);
    }
    try {
      return Pattern.compile(pattern).matcher(name).find();
    } catch (PatternSyntaxException _) {
      throw new Undecided(foreign);
    }
  }

  private static Map<String, Object> definitionOf(ParsedJsonValue policy) {
    return policy.get("definition").members();
  }

  private static long priorityOf(ParsedJsonValue policy) {
    return policy.get("priority").value() instanceof Number number ? number.longValue() : 0;
  }

  /** The stricter of two limits; of other settings, the operator's value. */
  private static Object mergeValues(Object userValue, Object operatorValue) {
    if (userValue instanceof Number one && operatorValue instanceof Number other) {
      return RabbitQueueInfo.stricterLimit(one, other);
    }
    return operatorValue;
  }
}
