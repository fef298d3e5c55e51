// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import io.bowline.engine.BoundedMap;
import io.bowline.transport.SubscriptionSpec;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns when a consumer would start at the oldest message on another broker, but its queues are
 * younger than its topic. Thread-safe.
 */
public final class LateGroups {
  private static final Logger log = LoggerFactory.getLogger(LateGroups.class);

  private static final int MAX_REMEMBERED_GROUPS = 10_000;

  /** By topic and group: whether its next member is to warn. */
  private final Map<List<String>, Boolean> shouldWarnByGroup =
      new BoundedMap<>(MAX_REMEMBERED_GROUPS);

  LateGroups() {}

  /** Queues were added to a topic that existed before. */
  synchronized void onGroupAdded(String topic, String group) {
    shouldWarnByGroup.putIfAbsent(List.of(topic, group), true);
  }

  /** Suppresses the warning for a group that wants no earlier messages. */
  public synchronized void suppressLateWarning(SubscriptionSpec spec) {
    shouldWarnByGroup.put(List.of(spec.topic(), spec.group()), false);
  }

  public synchronized void warnIfAddedLate(SubscriptionSpec spec) {
    if (Boolean.TRUE.equals(shouldWarnByGroup.put(List.of(spec.topic(), spec.group()), false))) {
      log.warn(
          "Group {} was added to the existing topic {}, and does not receive earlier messages:"
              + " RabbitMQ keeps none for it. If that is intended, start it with fromNewest()."
              + " Otherwise check its name, and name all groups when the topic is created",
          spec.group(),
          spec.topic());
    }
  }
}
