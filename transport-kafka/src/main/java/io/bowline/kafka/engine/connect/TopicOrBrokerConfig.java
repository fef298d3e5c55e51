// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.transport.engine.UnknownValues;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.jspecify.annotations.Nullable;

/** Settings of a topic or broker, including inherited ones. Immutable. */
public final class TopicOrBrokerConfig {
  private static final Set<ConfigSource> SOURCES_OF_ONE_NODE =
      Set.of(
          ConfigSource.DEFAULT_CONFIG,
          ConfigSource.STATIC_BROKER_CONFIG,
          ConfigSource.DYNAMIC_BROKER_CONFIG);

  private final Map<String, String> values = new HashMap<>();
  private final Set<String> nodeDefaults = new HashSet<>();
  private final Set<String> topicOverrides = new HashSet<>();

  public TopicOrBrokerConfig(@Nullable Config config) {
    if (config != null) {
      for (ConfigEntry entry : config.entries()) {
        if (entry.value() != null) {
          values.put(entry.name(), entry.value());
        }
        if (SOURCES_OF_ONE_NODE.contains(entry.source())) {
          nodeDefaults.add(entry.name());
        }
        if (entry.source() == ConfigSource.DYNAMIC_TOPIC_CONFIG) {
          topicOverrides.add(entry.name());
        }
      }
    }
  }

  public Optional<String> text(String name) {
    return Optional.ofNullable(values.get(name));
  }

  /** The value of a numeric setting; empty if the broker reports no number. */
  public Optional<Long> number(String name) {
    try {
      return text(name).map(Long::parseLong);
    } catch (NumberFormatException _) {
      return Optional.empty();
    }
  }

  /** The value of a boolean setting; empty if the broker reports neither true nor false. */
  public Optional<Boolean> flag(String name) {
    return text(name).filter(value -> value.matches("(?i)true|false")).map(Boolean::parseBoolean);
  }

  /**
   * Whether the value is a default of the broker that answered, which other nodes need not share.
   */
  public boolean isNodeDefault(String name) {
    return nodeDefaults.contains(name);
  }

  /** Whether the value was set for the topic itself, and is not inherited. */
  public boolean isSetForTopic(String name) {
    return topicOverrides.contains(name);
  }

  /** The finding for a setting whose value must be a number. */
  public Finding judgeNumber(Check check, String name, LongFunction<Finding> judgement) {
    return number(name).map(judgement::apply).orElseGet(() -> unverifiable(check, name));
  }

  /** The finding for a setting whose value must be true or false. */
  public Finding judgeFlag(Check check, String name, Function<Boolean, Finding> judgement) {
    return flag(name).map(judgement).orElseGet(() -> unverifiable(check, name));
  }

  /**
   * The finding for a setting that is not reported or has an unknown value, as on managed brokers
   * and on those that are only compatible with Kafka.
   */
  public Finding unverifiable(Check check, String name) {
    return UnknownValues.unverifiable(
        check,
        name + text(name).map(value -> " " + value).orElse(", which this broker does not report"));
  }

  /** Returns the finalized version level of each feature of the cluster, by the feature's name. */
  public static Map<String, Short> featureLevels(FeatureMetadata features) {
    Map<String, Short> levels = new HashMap<>();
    features
        .finalizedFeatures()
        .forEach((name, range) -> levels.put(name, range.maxVersionLevel()));
    return levels;
  }
}
