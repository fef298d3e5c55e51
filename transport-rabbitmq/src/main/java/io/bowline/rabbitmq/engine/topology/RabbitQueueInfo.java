// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A queue, as the management API reports it. Immutable.
 *
 * @param type in lower case: quorum, classic, stream
 * @param arguments its arguments from the declaration
 * @param policy the definition of the matching policies
 * @param replicaNodes the nodes that have a replica
 */
public record RabbitQueueInfo(
    String name,
    String type,
    boolean durable,
    Map<String, Object> arguments,
    Map<String, Object> policy,
    List<String> replicaNodes) {

  /** The settings of a quorum queue of which the policy overrides the argument. */
  private static final Set<String> POLICY_FIRST_SETTINGS = Set.of("overflow", "delayed-retry-type");

  public RabbitQueueInfo {
    type = type.toLowerCase(Locale.ROOT);
    arguments = Map.copyOf(arguments);
    policy = Map.copyOf(policy);
    replicaNodes = List.copyOf(replicaNodes);
  }

  /**
   * The effective value of a setting, by its name in policies. Of two limits the stricter holds. Of
   * other values the argument does, with a few exceptions on quorum queues.
   */
  public Optional<Object> effectiveSetting(String name) {
    Object argument = arguments.get("x-" + name);
    Object policed = policy.get(name);
    if (argument == null || policed == null) {
      return Optional.ofNullable(argument == null ? policed : argument);
    }
    if (policed instanceof Number limit) {
      // Erlang sorts a number before any other value.
      return Optional.of(argument instanceof Number other ? stricterLimit(limit, other) : policed);
    }
    return Optional.of(isQuorum() && POLICY_FIRST_SETTINGS.contains(name) ? policed : argument);
  }

  /** The lower of two limits, where a negative one is no limit. */
  public static long stricterLimit(Number one, Number other) {
    long lower = Math.min(one.longValue(), other.longValue());
    return lower < 0 ? Math.max(one.longValue(), other.longValue()) : lower;
  }

  public boolean isQuorum() {
    return type.equals("quorum");
  }
}
