// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.engine.LogSafeText;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.Set;

/**
 * An operator's request that no instance of a group handles a message, of any topic. It is stored
 * beside the group's placements, so that one request reads both.
 *
 * @param confirmedTopics the topics of which a consumer has read this record and stopped. That
 *     distinguishes the group's store from an outdated copy
 */
public record GroupPause(
    String group, String by, Instant since, String reason, Set<String> confirmedTopics) {

  public GroupPause {
    confirmedTopics = Set.copyOf(confirmedTopics);
  }

  /** Whether both are the same pause, whoever has confirmed it meanwhile. */
  public boolean isSamePauseAs(GroupPause other) {
    return other.equals(new GroupPause(group, by, since, reason, other.confirmedTopics));
  }

  GroupPause confirmedFor(String topic) {
    Set<String> topics = new HashSet<>(confirmedTopics);
    topics.add(topic);
    return new GroupPause(group, by, since, reason, topics);
  }

  /** Says who has paused the group, when and why, in one line. */
  public String describe() {
    return "%s has paused the whole group at %s: %s"
        .formatted(
            LogSafeText.formatName(by),
            since.truncatedTo(ChronoUnit.SECONDS),
            LogSafeText.formatText(reason));
  }
}
