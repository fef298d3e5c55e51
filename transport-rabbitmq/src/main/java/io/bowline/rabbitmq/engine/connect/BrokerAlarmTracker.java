// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import io.bowline.transport.BrokerEvents;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The alarms that block publishers; the broker reports each change. Thread-safe. */
final class BrokerAlarmTracker {
  private final BrokerEvents events;
  private final Set<String> activeAlarms = new LinkedHashSet<>();
  private volatile @Nullable String blockedReason;

  BrokerAlarmTracker(BrokerEvents events) {
    this.events = events;
  }

  /** The broker's reason, such as {@code low on memory & disk}; null while it accepts messages. */
  @Nullable String blockedReason() {
    return blockedReason;
  }

  synchronized void onRaised(String why) {
    blockedReason = why;
    Set<String> now = parseAlarmNames(why);
    for (String before : Set.copyOf(activeAlarms)) {
      if (!now.contains(before)) {
        events.unblocked(before);
      }
    }
    activeAlarms.clear();
    activeAlarms.addAll(now);
    now.forEach(cause -> events.blocked(cause, why));
  }

  /** Clears all alarms, because they are over or the connection ended. */
  synchronized void clear() {
    blockedReason = null;
    activeAlarms.forEach(events::unblocked);
    activeAlarms.clear();
  }

  private static Set<String> parseAlarmNames(String why) {
    Set<String> names = new LinkedHashSet<>();
    if (why.contains("memory")) {
      names.add("memory alarm");
    }
    if (why.contains("disk")) {
      names.add("disk alarm");
    }
    return names.isEmpty() ? Set.of("alarm") : names;
  }
}
