// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the running consumers of one inbox or version guard, and allows only one group for each
 * topic.
 */
public final class OneGroupPerTopicCheck {
  private static final Logger log = LoggerFactory.getLogger(OneGroupPerTopicCheck.class);

  private final String storeDescription;
  private final String configuredGroup;
  private final List<RunningConsumer> runningConsumers = new ArrayList<>();

  /**
   * The topic and group of one running consumer. Entries are compared by identity, so that a
   * consumer removes only its own.
   */
  private static final class RunningConsumer {
    final String topic;
    final String group;

    RunningConsumer(String topic, String group) {
      this.topic = topic;
      this.group = group;
    }
  }

  /**
   * @param storeDescription the inbox or guard, as the subject of a sentence
   * @param configuredGroup the group that it was opened for
   */
  public OneGroupPerTopicCheck(String storeDescription, String configuredGroup) {
    this.storeDescription = storeDescription;
    this.configuredGroup = configuredGroup;
  }

  /**
   * Registers a starting consumer, and refuses it if another group of its topic uses the same inbox
   * or guard.
   *
   * @return the action that deregisters it
   */
  public synchronized Runnable registerConsumer(String topic, String group) {
    for (RunningConsumer other : runningConsumers) {
      if (other.topic.equals(topic) && !other.group.equals(group)) {
        throw new IllegalStateException(
            ("Consumer %s of %s is not started. %s, opened for group %s, already serves group %s of"
                 + " that topic, and each group would skip the messages of the other. Open one for"
                 + " each group, under the group's name")
                .formatted(group, topic, storeDescription, configuredGroup, other.group));
      }
    }
    if (!group.equals(configuredGroup)) {
      log.warn(
          "{} was opened for group {}, but serves group {} of {}. If another group of that topic"
              + " uses the same name, each skips the messages of the other",
          storeDescription,
          configuredGroup,
          group,
          topic);
    }
    RunningConsumer served = new RunningConsumer(topic, group);
    runningConsumers.add(served);
    return () -> unregisterConsumer(served);
  }

  private synchronized void unregisterConsumer(RunningConsumer consumer) {
    runningConsumers.remove(consumer);
  }
}
