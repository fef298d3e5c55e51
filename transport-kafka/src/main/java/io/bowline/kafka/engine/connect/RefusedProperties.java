// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Kafka's own properties that would break a promise of Bowline, each with the reason. */
final class RefusedProperties {
  private static final int MAX_IN_FLIGHT = 5;
  private static final String BYTES_ONLY_REASON =
      "Bowline writes and reads bytes, so that no message can fail to decode in a poll";

  private static final Map<String, Rule> RULES =
      Map.ofEntries(
          allowOnly(
              "acks",
              Set.of("all", "-1"),
              "a message is confirmed only once all in-sync replicas have it (acks=all)"),
          allowOnly(
              "enable.idempotence",
              Set.of("true"),
              "without it retries of the client store messages twice and out of order"),
          allowIf(
              "max.in.flight.requests.per.connection",
              value -> isAtMost(value, MAX_IN_FLIGHT),
              "the broker keeps the order of at most 5 requests in flight"),
          refuseAlways(
              "delivery.timeout.ms", "Bowline ends sends itself: set its confirm timeout instead"),
          refuseAlways(
              "max.block.ms",
              "a send never waits for the broker, so Bowline keeps this at a second or less"),
          allowIf(
              "retries",
              value -> !value.equals("0"),
              "an idempotent producer must retry by itself; the confirm timeout limits it"),
          refuseAlways("transactional.id", "Bowline does not use Kafka's transactions"),
          allowOnlyClass("key.serializer", ByteArraySerializer.class),
          allowOnlyClass("value.serializer", ByteArraySerializer.class),
          allowOnlyClass("key.deserializer", ByteArrayDeserializer.class),
          allowOnlyClass("value.deserializer", ByteArrayDeserializer.class),
          allowOnly(
              "enable.auto.commit",
              Set.of("false"),
              "it acknowledges messages that were not processed"),
          allowOnly(
              "auto.offset.reset",
              Set.of("none"),
              "any reset skips or repeats messages silently; Bowline starts a new group with the"
                  + " oldest message, unless its consumer has fromNewest() or from(time), and"
                  + " reports lost positions"),
          allowOnly(
              "allow.auto.create.topics",
              Set.of("false"),
              "a topic created by accident has the broker's default durability; use"
                  + " admin().ensure(…)"),
          refuseAlways("group.id", "name the group when you subscribe"),
          refuseAlways(
              "group.instance.id",
              "all subscriptions of a transport would share it and fence each other. To shorten the"
                  + " wait after a crash, lower session.timeout.ms instead"),
          allowOnly(
              "check.crcs",
              Set.of("true"),
              "without it a damaged message is handed to your code as if it were sound"),
          refuseAlways("bootstrap.controllers", "Bowline talks to brokers, not to controllers"));

  private record Rule(Predicate<String> allowed, String reason) {}

  private RefusedProperties() {}

  /** The reason why a setting is refused; empty if it is allowed. */
  static Optional<String> reason(String name, String value) {
    if (name.startsWith("partitioner.")) {
      return Optional.of("Bowline names the partition of each message itself, from its key");
    }
    Rule rule = RULES.get(name);
    if (rule == null || rule.allowed.test(value.trim().toLowerCase(Locale.ROOT))) {
      return Optional.empty();
    }
    return Optional.of(rule.reason);
  }

  /** The names of the properties that have a rule. */
  static Set<String> names() {
    return RULES.keySet();
  }

  private static Map.Entry<String, Rule> refuseAlways(String name, String reason) {
    return allowIf(name, _ -> false, reason);
  }

  private static Map.Entry<String, Rule> allowOnlyClass(String name, Class<?> allowedClass) {
    return allowIf(name, allowedClass.getName()::equalsIgnoreCase, BYTES_ONLY_REASON);
  }

  private static Map.Entry<String, Rule> allowOnly(
      String name, Set<String> allowed, String reason) {
    return allowIf(name, allowed::contains, reason);
  }

  private static Map.Entry<String, Rule> allowIf(
      String name, Predicate<String> allowed, String why) {
    return Map.entry(name, new Rule(allowed, why));
  }

  private static boolean isAtMost(String value, int limit) {
    try {
      return Integer.parseInt(value) <= limit;
    } catch (NumberFormatException _) {
      // The value is passed on, since the client's own error for it is clearer.
      return true;
    }
  }
}
