// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the running consumers of one inbox or version guard, and allows only one group for each
 * topic.
 */
public final class ServedGroups {
  private static final Logger log = LoggerFactory.getLogger(ServedGroups.class);

  private final String memory;
  private final String own;
  private final List<Served> running = new ArrayList<>();

  /** Compared by identity, so that a consumer removes only itself. */
  private static final class Served {
    final String topic;
    final String group;

    Served(String topic, String group) {
      this.topic = topic;
      this.group = group;
    }
  }

  /**
   * @param memory the inbox or guard, as the subject of a sentence
   * @param own the group that it was opened for
   */
  public ServedGroups(String memory, String own) {
    this.memory = memory;
    this.own = own;
  }

  /** See {@link DeduplicatingHandler#serve}. */
  public synchronized Runnable serve(String topic, String group) {
    for (Served other : running) {
      if (other.topic.equals(topic) && !other.group.equals(group)) {
        throw new IllegalStateException(
            ("Consumer %s of %s is not started. %s, opened for group %s, already serves group %s of"
                 + " that topic, and each group would skip the messages of the other. Open one for"
                 + " each group, under the group's name")
                .formatted(group, topic, memory, own, other.group));
      }
    }
    if (!group.equals(own)) {
      log.warn(
          "{} was opened for group {}, but serves group {} of {}. If another group of that topic"
              + " uses the same name, each skips the messages of the other",
          memory,
          own,
          group,
          topic);
    }
    Served served = new Served(topic, group);
    running.add(served);
    return () -> leave(served);
  }

  private synchronized void leave(Served served) {
    running.remove(served);
  }
}
