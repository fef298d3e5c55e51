// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.engine.LogSafeText;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.message.Received;
import io.bowline.message.engine.DeclaredEvent;
import io.bowline.spring.engine.codec.EventClassRegistry;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs each type that a group skips, once. A type for which the service has no class gets a
 * warning, since a newer version of the service may need its messages. Thread-safe.
 */
final class SkippedTypeLog {
  private static final Logger log = LoggerFactory.getLogger(Listener.class);

  /** The most names of skipped types that a listener logs. */
  private static final int MAX_LOGGED_TYPES = 100;

  /** The most characters of a sender's type name in a log line. */
  private static final int MAX_SHOWN_TYPE_LENGTH = 200;

  private final String group;
  private final List<DeclaredEvent> handledEvents;
  private final EventClassRegistry serviceEvents;
  private final Set<String> logged = ConcurrentHashMap.newKeySet();

  SkippedTypeLog(
      String group, List<DeclaredEvent> handledEvents, EventClassRegistry serviceEvents) {
    this.group = group;
    this.handledEvents = handledEvents;
    this.serviceEvents = serviceEvents;
  }

  void report(Received message) {
    report(message, message.type().orElse("(none)"));
  }

  void report(Received message, String type) {
    HandlerCallContext.recordFiltered(message);
    String shown = LogSafeText.truncateAndEscape(type, MAX_SHOWN_TYPE_LENGTH);
    if (logged.size() >= MAX_LOGGED_TYPES || !logged.add(shown)) {
      return;
    }
    String skipped =
        "Group %s skips message %s of %s, since no method takes its type %s (unknown-types=skip)"
            .formatted(group, LogSafeText.formatName(message.id()), message.topic(), shown);
    if (hasClassFor(message.originalTopic(), type)) {
      log.info("{}. Logged once for each type", skipped);
    } else {
      log.warn(
          "{}. Such messages are lost for the group. If it needs them, deploy their method to all"
              + " instances before they are sent. To keep new types as dead letters, remove that"
              + " setting, and write an empty method for each type that the group ignores. Logged"
              + " once for each type",
          skipped);
    }
  }

  private boolean hasClassFor(String topic, String type) {
    return serviceEvents.hasClassFor(topic, type)
        || handledEvents.stream()
            .flatMap(DeclaredEvent::siblingsOnSameTopic)
            .anyMatch(one -> one.classesByTypeName().containsKey(type));
  }
}
