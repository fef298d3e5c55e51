// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns, once for each class, of an event without a key on a topic that has events with one. It
 * keeps only names, so that it holds no class loader. Thread-safe.
 */
public final class KeylessEventCheck {
  private static final Logger log =
      LoggerFactory.getLogger("io.bowline.warnings.event-without-key");

  private final Set<String> checkedClasses = ConcurrentHashMap.newKeySet();
  private final Map<String, String> keyedClassByTopic = new HashMap<>();
  private final Map<String, List<String>> unreportedKeylessClassesByTopic = new HashMap<>();

  public void checkEvent(DeclaredEvent event, String topic) {
    String name = event.eventClass().getName();
    boolean isAbstract = event.typeName().isEmpty();
    if (!isAbstract && !checkedClasses.contains(name) && checkedClasses.add(name)) {
      checkNewClass(name, event.hasKey(), topic);
    }
  }

  private synchronized void checkNewClass(String name, boolean hasKey, String topic) {
    List<String> keyless =
        unreportedKeylessClassesByTopic.computeIfAbsent(topic, _ -> new ArrayList<>());
    if (hasKey) {
      keyedClassByTopic.putIfAbsent(topic, name);
    } else {
      keyless.add(name);
    }
    String keyed = keyedClassByTopic.get(topic);
    if (keyed != null) {
      for (String one : keyless) {
        log.warn(
            "{} has no key, so it can overtake {} and the other events of topic {}. If their order"
                + " matters, add key to its @BowlineEvent",
            one,
            keyed,
            topic);
      }
      keyless.clear();
    }
  }
}
