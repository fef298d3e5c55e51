// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.engine.BoundedMap;
import io.bowline.transport.GroupStarting;
import io.bowline.transport.Provisioning;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The groups that a program has named in {@code ensure} on one connection. Thread-safe. */
public final class EnsuredGroups {
  /** The most groups that are remembered. A forgotten one gets no warning, and is checked less. */
  private static final int MAX_GROUPS = 10_000;

  private final Map<List<String>, Boolean> topicGroupPairs = new BoundedMap<>(MAX_GROUPS);
  private final Map<List<String>, Long> createdAtNanos = new BoundedMap<>(MAX_GROUPS);

  public EnsuredGroups() {}

  /** Notes the groups of a topic, which the broker keeps messages for from now on. */
  public synchronized void add(TopicSpec spec, Provisioning result) {
    boolean isTopicNew =
        result.parts(Provisioning.Part.State.MADE).stream()
            .anyMatch(part -> part.what().startsWith("topic "));
    for (String group : spec.groups()) {
      topicGroupPairs.put(List.of(spec.topic(), group), true);
      if (isTopicNew) {
        createdAtNanos.put(List.of(spec.topic(), group), System.nanoTime());
      }
    }
  }

  /** As {@link GroupStarting#takeAgeOfCreatedGroup}. */
  public synchronized Optional<Duration> takeAgeOfCreatedGroup(SubscriptionSpec spec) {
    return Optional.ofNullable(createdAtNanos.remove(List.of(spec.topic(), spec.group())))
        .map(createdAt -> Duration.ofNanos(System.nanoTime() - createdAt));
  }

  public synchronized boolean contains(SubscriptionSpec spec) {
    return topicGroupPairs.containsKey(List.of(spec.topic(), spec.group()));
  }
}
