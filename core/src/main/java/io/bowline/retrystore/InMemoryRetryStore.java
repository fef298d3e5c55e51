// SPDX-License-Identifier: Apache-2.0
package io.bowline.retrystore;

import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * A retry store in memory, for tests. Messages that wait here are acknowledged at the broker, so
 * they are lost when the process ends. Thread-safe.
 */
public final class InMemoryRetryStore implements RetryStore {
  private final Clock clock;
  private final Map<List<String>, InMemoryRetryQueues> queuesByTopicAndGroup =
      new ConcurrentHashMap<>();

  /** An empty store with the system's clock. */
  public InMemoryRetryStore() {
    this(Clock.systemUTC());
  }

  /** An empty store with this clock, which a test can move to make keys due. */
  public InMemoryRetryStore(Clock clock) {
    this.clock = clock;
  }

  @Override
  public StoredKeys keys(String topic, String group) {
    return queuesOf(topic, group);
  }

  @Override
  public RetryQueues queues(String topic, String group) {
    return queuesOf(topic, group);
  }

  private InMemoryRetryQueues queuesOf(String topic, String group) {
    return queuesByTopicAndGroup.computeIfAbsent(
        List.of(topic, group), _ -> new InMemoryRetryQueues(clock));
  }

  @Override
  public Set<String> groups(String topic) {
    return queuesByTopicAndGroup.entrySet().stream()
        .filter(
            group -> group.getKey().get(0).equals(topic) && group.getValue().wasAnyLaneClaimed())
        .map(group -> group.getKey().get(1))
        .collect(Collectors.toUnmodifiableSet());
  }
}
