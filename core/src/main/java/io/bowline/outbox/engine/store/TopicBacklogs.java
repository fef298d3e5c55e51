// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The topics that fill an outbox, and the room that is left for scheduled messages of the others.
 *
 * @param excludedTopics the topics whose scheduled messages are not released
 * @param releasableCount how many messages of other topics may be released
 */
public record TopicBacklogs(List<String> excludedTopics, int releasableCount) {
  /**
   * The maximum number of backlogged topics whose due scheduled messages are held back. It is
   * limited because the query names each topic.
   */
  private static final int MAX_EXCLUDED_TOPICS = 500;

  /**
   * The number of waiting messages up to which due scheduled messages of topics without a backlog
   * still enter the outbox: three quarters of the outbox's limit.
   */
  public static long pendingLimitForReleases(long maxPending) {
    return maxPending * 3 / 4;
  }

  /**
   * Chooses the topics whose scheduled messages are held back: those with the most pending
   * messages, until the others have less than half of {@code maxOtherPending}.
   *
   * @param pendingByTopic the number of messages by topic, except those of parked keys
   * @param maxOtherPending how many messages of the other topics may wait
   * @param freeCapacity how many more messages fit below the {@link #pendingLimitForReleases}
   */
  public static TopicBacklogs of(
      Map<String, Long> pendingByTopic, long maxOtherPending, long freeCapacity) {
    List<Map.Entry<String, Long>> largestFirst = new ArrayList<>(pendingByTopic.entrySet());
    largestFirst.sort(Map.Entry.<String, Long>comparingByValue().reversed());
    long others = pendingByTopic.values().stream().mapToLong(Long::longValue).sum();
    List<String> topics = new ArrayList<>();
    for (Map.Entry<String, Long> topic : largestFirst) {
      if (others * 2 < maxOtherPending || topics.size() == MAX_EXCLUDED_TOPICS) {
        break;
      }
      topics.add(topic.getKey());
      others -= topic.getValue();
    }
    return new TopicBacklogs(
        topics, (int) Math.max(0, Math.min(maxOtherPending - others, freeCapacity)));
  }
}
