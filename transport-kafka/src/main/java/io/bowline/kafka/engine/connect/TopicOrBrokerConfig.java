// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.audit.Finding.Severity;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.jspecify.annotations.Nullable;

/** Settings of a topic or broker, including inherited ones. Immutable. */
public final class TopicOrBrokerConfig {
  private final Map<String, String> values = new HashMap<>();

  public TopicOrBrokerConfig(@Nullable Config config) {
    if (config != null) {
      for (ConfigEntry entry : config.entries()) {
        if (entry.value() != null) {
          values.put(entry.name(), entry.value());
        }
      }
    }
  }

  public Optional<String> text(String name) {
    return Optional.ofNullable(values.get(name));
  }

  public Optional<Long> number(String name) {
    return text(name).map(Long::parseLong);
  }

  /**
   * The finding for a setting. Some brokers that are compatible with Kafka, and managed ones, do
   * not report every setting, so that it cannot be verified. That is at most a warning, so that it
   * stops no service whose owner could not change the setting.
   */
  public Finding judgeSetting(Check check, String name, Function<String, Finding> judgement) {
    Check unreported =
        check.severity() == Severity.CRITICAL ? Check.warning(check.name(), check.where()) : check;
    return text(name)
        .map(judgement)
        .orElseGet(
            () ->
                unreported.unverifiable(
                    "this broker does not report " + name,
                    "ask the operator of the broker for the value"));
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
