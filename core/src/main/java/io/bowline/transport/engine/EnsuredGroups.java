// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.engine.BoundedMap;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Map;

/** The groups that a program has named in {@code ensure} on one connection. Thread-safe. */
public final class EnsuredGroups {
  /**
   * The most groups that are remembered. They serve only a warning, so the oldest may be forgotten.
   */
  private static final int MAX_GROUPS = 10_000;

  private final Map<List<String>, Boolean> topicGroupPairs = new BoundedMap<>(MAX_GROUPS);

  public EnsuredGroups() {}

  public synchronized void add(TopicSpec spec) {
    spec.groups().forEach(group -> topicGroupPairs.put(List.of(spec.topic(), group), true));
  }

  public synchronized boolean contains(SubscriptionSpec spec) {
    return topicGroupPairs.containsKey(List.of(spec.topic(), spec.group()));
  }
}
