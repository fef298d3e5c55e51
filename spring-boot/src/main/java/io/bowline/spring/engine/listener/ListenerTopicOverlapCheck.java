// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Refuses listeners of one group whose topics overlap without being the same. They would share the
 * messages of a topic, whatever their types and filters. Thread-safe.
 */
public final class ListenerTopicOverlapCheck {
  private final Map<List<String>, Listener> listenersBySubscription = new ConcurrentHashMap<>();

  void registerRejectingOverlap(Listener listener, String topic) {
    ListenerSettings.AnnotationValues declared = listener.settings().annotationValues();
    Listener first =
        listenersBySubscription.computeIfAbsent(
            List.of(declared.brokerBeanName(), topic, declared.group()), _ -> listener);
    if (!first.settings().annotationValues().topics().equals(declared.topics())) {
      throw listener
          .methods()
          .getFirst()
          .declarationError(
              "%s of group %s also reads %s, so each would get only some of its messages: give both the same topics, or each its own group"
                  .formatted(first, declared.group(), topic));
    }
  }
}
