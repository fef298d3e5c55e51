// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import io.bowline.gap.Gap.Cause;
import io.bowline.rocketmq.engine.broker.GroupQueueClient;
import io.bowline.rocketmq.engine.broker.GroupQueueClient.MessagePage;
import io.bowline.rocketmq.engine.broker.GroupRetryTopics;
import io.bowline.rocketmq.engine.broker.OrderedGroupSetup;
import io.bowline.rocketmq.engine.broker.RocketMessageLosses;
import io.bowline.rocketmq.engine.broker.StoredMessageDecoder;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.rocketmq.engine.message.MessagePosition;
import io.bowline.rocketmq.engine.message.RocketMessageConverter;
import io.bowline.transport.Loss;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Reports the messages that are moved to the group's dead-letter topic at the broker, {@code
 * %DLQ%group}, while this member runs. It changes nothing there. For one thread at a time.
 */
final class BrokerDeadLetterReporter {
  private final GroupRetryTopics topics;
  private final RocketGroupMember member;
  private final RocketMessageConverter messageConverter;
  private final RetryAndLossMailbox pollThreadMailbox;

  /** For each queue, the offset of the first message that was not looked at. */
  private final Map<String, Long> nextOffsetsByQueue = new HashMap<>();

  private boolean initialOffsetsRecorded;

  BrokerDeadLetterReporter(
      GroupRetryTopics topics,
      RocketGroupMember member,
      RocketMessageConverter messageConverter,
      RetryAndLossMailbox pollThreadMailbox) {
    this.topics = topics;
    this.member = member;
    this.messageConverter = messageConverter;
    this.pollThreadMailbox = pollThreadMailbox;
  }

  /**
   * Reports new dead letters; the first call that succeeds only notes which are old.
   *
   * @return whether there may be more
   */
  boolean checkForNewLetters() throws Exception {
    boolean more = false;
    String name = MixAll.getDLQTopic(topics.group());
    for (GroupQueueClient queue : GroupQueueClient.findAll(topics.admin(), name, topics.group())) {
      if (initialOffsetsRecorded) {
        more |= reportNewLettersAsLosses(queue);
      } else {
        nextOffsetsByQueue.put(queue.toString(), queue.read(0, 1).endOffset());
      }
    }
    initialOffsetsRecorded = true;
    return more;
  }

  private boolean reportNewLettersAsLosses(GroupQueueClient queue) throws Exception {
    long next = nextOffsetsByQueue.getOrDefault(queue.toString(), 0L);
    MessagePage page = queue.read(next, RocketSettings.MAX_MESSAGES_PER_RECEIVE);
    List<MessageExt> found = page.messages();
    found.stream()
        .filter(topics::isFromThisTopic)
        .forEach(each -> pollThreadMailbox.addLoss(toLoss(queue, each)));
    boolean outside = next < page.firstOffset() || next > page.endOffset();
    nextOffsetsByQueue.put(queue.toString(), outside ? page.firstOffset() : next + found.size());
    return !found.isEmpty();
  }

  private Loss toLoss(GroupQueueClient queue, MessageExt message) {
    MessagePosition place = StoredMessageDecoder.positionOf(queue, message);
    return new Loss(
        messageConverter
            .toDelivery(StoredMessageDecoder.toContent(message), place, 1, member.topic())
            .lane(),
        Cause.DELIVERY_LIMIT,
        RocketMessageLosses.computeIncidentId(place.queue(), place.offset()),
        1,
        ("The broker moved a message to its own dead letters after the group's retry limit: %s."
                + " Read it with a plain consumer of that topic in another group. Raise the group's"
                + " retryMaxTimes to %d")
            .formatted(place, OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT));
  }
}
