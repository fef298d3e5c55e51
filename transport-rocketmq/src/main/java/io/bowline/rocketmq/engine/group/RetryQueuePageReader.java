// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import io.bowline.rocketmq.engine.broker.GroupQueueClient;
import io.bowline.rocketmq.engine.broker.GroupQueueClient.MessagePage;
import io.bowline.rocketmq.engine.broker.GroupRetryTopics;
import io.bowline.rocketmq.engine.broker.RocketBrokerLookup;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.rocketmq.client.exception.MQBrokerException;

/**
 * Reads a retry queue at the group's position. From 5.5.1 on, a broker with access control lets no
 * user pull from a pop retry topic, so that is read by a peek. For the thread of a {@link
 * RetryAndLossMonitor}.
 */
final class RetryQueuePageReader {
  private final GroupRetryTopics topics;
  private final RocketGroupMember member;

  /** The masters that only answer a peek. They would log each refused pull. */
  private final Set<String> mastersRefusingPulls = new HashSet<>();

  /** The masters that refuse the name for tools. */
  private final Set<String> mastersRefusingTools = new HashSet<>();

  /**
   * For each queue, the group's position before this member's last commit. Finding that position
   * again shows that the broker ignored the commit.
   */
  private final Map<GroupQueueClient, Long> positionsBeforeLastCommit = new HashMap<>();

  /**
   * For each retry queue, the last position at which the broker's answer to a peek request omitted
   * messages, and since when.
   */
  private final Map<GroupQueueClient, StalledQueuePosition> peekOmissionsByQueue = new HashMap<>();

  RetryQueuePageReader(GroupRetryTopics topics, RocketGroupMember member) {
    this.topics = topics;
    this.member = member;
  }

  /**
   * Reads messages of a retry queue from the given position. If the returned page begins after that
   * position, the broker has deleted the messages between.
   */
  MessagePage read(GroupQueueClient queue, long position, int maxMessages) throws Exception {
    if (!topics.isPopRetryQueue(queue)) {
      return queue.read(position, maxMessages);
    }
    if (!mastersRefusingPulls.contains(queue.master())) {
      try {
        return queue.read(position, maxMessages);
      } catch (MQBrokerException e) {
        RocketBrokerLookup.rethrowUnlessForbidden(e);
      }
    }
    MessagePage page = readByPeek(queue, position, maxMessages);
    mastersRefusingPulls.add(queue.master());
    return page;
  }

  /**
   * The end of a pop retry queue, which proxies may still deliver. It is not read as the group if
   * that can be avoided, since a broker may go on delivering behind what the group has pulled.
   */
  long fetchEndOffset(GroupQueueClient queue, long position) throws Exception {
    if (!mastersRefusingTools.contains(queue.master())) {
      Optional<MessagePage> page = queue.readAsTool(position, 1);
      if (page.isPresent()) {
        return page.get().endOffset();
      }
      mastersRefusingTools.add(queue.master());
    }
    return read(queue, position, 1).endOffset();
  }

  /** Notes that this member has committed the position that follows a page. */
  void recordCommitPastPosition(GroupQueueClient queue, long position) {
    positionsBeforeLastCommit.put(queue, position);
  }

  private MessagePage readByPeek(GroupQueueClient queue, long position, int maxMessages)
      throws Exception {
    // After the group's position was reset, a broker ignores commits until the next pull or pop
    // request.
    if (positionsBeforeLastCommit.getOrDefault(queue, -1L) == position) {
      member.warnOncePerMinute(
          "retry-reset",
          "The broker keeps {} at offset {} of {}, as it does after a reset of that position. Turn"
              + " the group's order off until the proxies have delivered the retries",
          member.topicAndGroup(),
          position,
          queue);
      return MessagePage.emptyAt(position);
    }
    positionsBeforeLastCommit.remove(queue);
    MessagePage page = queue.peekPopRetries(topics.topic(), position, maxMessages);
    boolean omits =
        page.messages().isEmpty() ? page.endOffset() > position : page.firstOffset() > position;
    if (!omits) {
      return page;
    }
    // Messages that a peek omits are in flight at a proxy. They count as deleted only if the
    // group's position does not move for the invisible time.
    StalledQueuePosition omission =
        StalledQueuePosition.recordPosition(peekOmissionsByQueue, queue, position);
    if (!omission.hasLasted(member.invisibleTime())) {
      return MessagePage.emptyAt(position);
    }
    if (page.messages().isEmpty()) {
      warnOfDeletedRetries(queue, page, omission);
      return MessagePage.emptyAt(position);
    }
    return page;
  }

  /**
   * Warns that the broker may have deleted retries. It reports no loss and commits nothing, because
   * the page's end offset also counts messages of other queues.
   */
  private void warnOfDeletedRetries(
      GroupQueueClient queue, MessagePage page, StalledQueuePosition omission) {
    if (!omission.reported) {
      omission.reported = true;
      member.warnOncePerMinute(
          "retry-deleted",
          "The broker may have deleted up to {} retries of {} in {} before they were delivered",
          page.endOffset() - page.firstOffset(),
          member.topicAndGroup(),
          queue);
    }
  }
}
