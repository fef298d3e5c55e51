// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import static io.bowline.spring.engine.listener.ListenerProperties.normalizeId;
import static io.bowline.spring.engine.listener.ListenerProperties.prefixOf;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.Environment;

/**
 * Checks the settings of ids that no listener has. A profile or a condition may have turned the
 * listener's bean off. But a misspelt id would cost a running listener its retry store or its
 * order.
 */
public final class UnknownListenerIdCheck {
  private static final Logger log = LoggerFactory.getLogger("io.bowline.warnings.unknown-listener");

  /** The most inserted, deleted or replaced characters of an id that counts as misspelt. */
  private static final int MAX_EDITS_OF_MISSPELLING = 2;

  /** The place of the id in {@code bowline.listeners.<id>}. */
  private static final int ID_ELEMENT = 2;

  private UnknownListenerIdCheck() {}

  /**
   * Warns of the settings of each unknown id.
   *
   * @throws IllegalStateException if such an id is close to that of a listener
   */
  public static void rejectOrWarn(
      ListenerProperties properties, Set<String> ids, Environment environment) {
    for (String id : properties.listeners().keySet()) {
      Optional<String> nearest =
          ids.stream()
              .filter(known -> countEdits(id, known) <= MAX_EDITS_OF_MISSPELLING)
              .min(Comparator.comparingInt(known -> countEdits(id, known)));
      if (nearest.isEmpty()) {
        log.warn(
            "The settings {} are ignored while no listener has the id {}. That is right if a"
                + " profile or a condition turns its bean off. Otherwise correct the id. The ids"
                + " are {}",
            listSettings(id, environment),
            id,
            ids);
      } else if (countEdits(id, nearest.get()) > 0) {
        throw new IllegalStateException(
            "%1$s would be ignored, since no listener has this id. Did you mean %2$s? If it is another listener, whose bean is turned off, keep that bean and set %1$s.auto-startup=false instead"
                .formatted(prefixOf(id), prefixOf(nearest.get())));
      }
    }
  }

  /** The Levenshtein distance of two ids, without their case and separators. */
  private static int countEdits(String oneId, String otherId) {
    String one = normalizeId(oneId);
    String other = normalizeId(otherId);
    int[] edits = IntStream.rangeClosed(0, other.length()).toArray();
    for (int i = 0; i < one.length(); i++) {
      int[] before = edits.clone();
      edits[0] = i + 1;
      for (int j = 0; j < other.length(); j++) {
        int byReplacing = before[j] + (one.charAt(i) == other.charAt(j) ? 0 : 1);
        edits[j + 1] = Math.min(byReplacing, Math.min(before[j + 1], edits[j]) + 1);
      }
    }
    return edits[other.length()];
  }

  /** The names of the properties that are set for an id, in whatever source. */
  private static Set<String> listSettings(String id, Environment environment) {
    Set<String> names = new TreeSet<>();
    BindHandler collector =
        new BindHandler() {
          @Override
          public Object onSuccess(
              ConfigurationPropertyName name,
              Bindable<?> target,
              BindContext context,
              Object value) {
            ConfigurationProperty last = context.getConfigurationProperty();
            if (last != null
                && last.getName().equals(name)
                && name.getNumberOfElements() > ID_ELEMENT
                && name.getElement(ID_ELEMENT, ConfigurationPropertyName.Form.ORIGINAL)
                    .equals(id)) {
              names.add(name.toString());
            }
            return value;
          }
        };
    Bindable<Map<String, ListenerProperties.Settings>> settingsById =
        Bindable.mapOf(String.class, ListenerProperties.Settings.class);
    Binder.get(environment).bind("bowline.listeners", settingsById, collector);
    return names;
  }
}
