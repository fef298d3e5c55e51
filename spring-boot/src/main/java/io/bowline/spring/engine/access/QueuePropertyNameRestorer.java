// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import java.util.HashMap;
import java.util.Map;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;

/** Restores the names of {@code bowline.properties.queue.TOPIC/GROUP}, whose slash Boot drops. */
final class QueuePropertyNameRestorer {
  static final String QUEUE_SETTING_PREFIX = "queue.";

  private static final String PROPERTIES_PREFIX = "bowline.properties.";

  private QueuePropertyNameRestorer() {}

  static Map<String, String> restoreSlashesInNames(
      Map<String, String> boundProperties, Environment environment) {
    Map<String, String> all = new HashMap<>(boundProperties);
    if (environment instanceof ConfigurableEnvironment configurable) {
      for (PropertySource<?> source : configurable.getPropertySources()) {
        if (source instanceof EnumerablePropertySource<?> listed) {
          for (String name : listed.getPropertyNames()) {
            if (name.startsWith(PROPERTIES_PREFIX + QUEUE_SETTING_PREFIX) && !name.contains("[")) {
              String written = name.substring(PROPERTIES_PREFIX.length());
              all.remove(written.replaceAll("[^\\w.-]", ""));
              all.putIfAbsent(
                  written,
                  boundProperties.getOrDefault(written, environment.getRequiredProperty(name)));
            }
          }
        }
      }
    }
    return all;
  }
}
