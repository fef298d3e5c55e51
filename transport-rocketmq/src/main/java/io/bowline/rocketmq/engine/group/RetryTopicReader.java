// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import io.bowline.gap.Gap.Cause;
import io.bowline.rocketmq.engine.broker.BrokerGroupClient;
import io.bowline.rocketmq.engine.broker.GroupQueueClient;
import io.bowline.rocketmq.engine.broker.GroupQueueClient.MessagePage;
import io.bowline.rocketmq.engine.broker.GroupRetryTopics;
import io.bowline.rocketmq.engine.broker.RocketBrokerLookup;
import io.bowline.rocketmq.engine.broker.RocketMessageLosses;
import io.bowline.rocketmq.engine.broker.StoredMessageDecoder;
import io.bowline.rocketmq.engine.connect.RocketErrorClassifier;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.rocketmq.engine.message.RocketDelivery;
import io.bowline.rocketmq.engine.message.RocketMessageConverter;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;

/**
 * Delivers the messages of {@link GroupRetryTopics} that no proxy delivers. Members take turns by
 * the broker's lock on a queue. The group's position only passes accepted messages, so a lost lock
 * causes duplicates and no loss. For the thread of a {@link RetryAndLossMonitor}.
 */
final class RetryTopicReader {
  private static final Duration LOCK_RENEWAL_INTERVAL = Duration.ofSeconds(10);
  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(1);

  /**
   * How many messages of the group's shared retry queue are searched for one of the subscribed
   * topic. If the queue has more, it is assumed to hold one.
   */
  private static final int MAX_SEARCHED_MESSAGES = 1_000;

  private final GroupRetryTopics topics;
  private final RocketGroupMember member;
  private final RocketMessageConverter messageConverter;
  private final RetryAndLossMailbox pollThreadMailbox;
  private final RetryQueuePageReader pageReader;
  private final String lockOwnerId = "bowline-" + UUID.randomUUID();
  private final Map<String, StalledQueuePosition> stalledPositionsByQueue = new HashMap<>();

  RetryTopicReader(
      GroupRetryTopics topics,
      RocketGroupMember member,
      RocketMessageConverter messageConverter,
      RetryAndLossMailbox pollThreadMailbox) {
    this.topics = topics;
    this.member = member;
    this.messageConverter = messageConverter;
    this.pollThreadMailbox = pollThreadMailbox;
    pageReader = new RetryQueuePageReader(topics, member);
  }

  /** Delivers what waits in a queue of a pop retry topic, unless its broker does that. */
  void deliverPopRetries(GroupQueueClient queue) throws Exception {
    long position = queue.fetchPosition().orElse(0);
    if (position != pageReader.fetchEndOffset(queue, position) && isGroupOrdered(queue, position)) {
      lockAndDrain(queue);
    }
  }

  /**
   * Whether the group is configured for ordered delivery. Without the permission to read that
   * setting, the group counts as ordered once its position in the retry queue has not moved for the
   * invisible time.
   */
  private boolean isGroupOrdered(GroupQueueClient queue, long position) throws Exception {
    try {
      SubscriptionGroupConfig config =
          new BrokerGroupClient(topics.admin(), queue.master()).fetchGroupConfig(topics.group());
      return config != null && config.isConsumeMessageOrderly();
    } catch (MQBrokerException e) {
      RocketBrokerLookup.rethrowUnlessForbidden(e);
      return trackStalledPosition(queue, position).hasLasted(member.invisibleTime());
    }
  }

  /**
   * Delivers what waits in a queue of the classic retry topic, up to a message of another topic.
   *
   * @return whether the consumer of that topic is expected to take that message soon
   */
  boolean deliverClassicRetries(GroupQueueClient queue) throws Exception {
    long position = queue.fetchPosition().orElse(0);
    MessagePage page = queue.read(position, 1);
    if (position == page.endOffset()) {
      return false;
    }
    if (page.messages().isEmpty() || topics.isFromThisTopic(page.messages().getFirst())) {
      return lockAndDrain(queue);
    }
    StalledQueuePosition standstill = trackStalledPosition(queue, position);
    if (!standstill.hasLasted(member.invisibleTime())) {
      return true;
    }
    if (!standstill.reported && standstill.searchedUpToOffset < page.endOffset()) {
      if (mayHaveThisTopicAfter(queue, position)) {
        reportStrandedRetries(queue, page.messages().getFirst(), page.endOffset());
        standstill.reported = true;
      }
      standstill.searchedUpToOffset = page.endOffset();
    }
    return false;
  }

  private StalledQueuePosition trackStalledPosition(GroupQueueClient queue, long position) {
    return StalledQueuePosition.recordPosition(stalledPositionsByQueue, queue.toString(), position);
  }

  private void reportStrandedRetries(GroupQueueClient queue, MessageExt blocking, long endOffset) {
    long position = blocking.getQueueOffset();
    pollThreadMailbox.addLoss(
        RocketMessageLosses.of(
            member.topic(),
            Cause.STRANDED,
            queue.toString(),
            position,
            endOffset - position,
            ("Retries of classic consumers wait in %s behind offset %d, a message of topic %s"
                    + " that no consumer takes. Start a consumer of that topic in group %s, with"
                    + " namesrv in its address: then they are delivered")
                .formatted(queue, position, topics.originTopic(blocking), member.group())));
  }

  /**
   * Whether the retry queue has a message of this topic from a position on. Also true if the search
   * reaches its limit.
   */
  private boolean mayHaveThisTopicAfter(GroupQueueClient queue, long position) throws Exception {
    for (long next = position; next - position < MAX_SEARCHED_MESSAGES; ) {
      List<MessageExt> page = queue.read(next, RocketSettings.MAX_MESSAGES_PER_RECEIVE).messages();
      if (page.isEmpty() || page.stream().anyMatch(topics::isFromThisTopic)) {
        return !page.isEmpty();
      }
      next += page.size();
    }
    return true;
  }

  /**
   * Delivers the messages of a retry queue under its lock, and returns whether the position was
   * advanced.
   */
  private boolean lockAndDrain(GroupQueueClient queue) throws Exception {
    pollThreadMailbox.setRetryQueueLockInUse(true);
    try {
      if (pollThreadMailbox.isClosed() || !queue.tryLock(lockOwnerId)) {
        return false;
      }
      try {
        boolean any = false;
        while (!pollThreadMailbox.isClosed() && deliverBatch(queue)) {
          any = true;
        }
        return any;
      } finally {
        queue.unlock(lockOwnerId);
      }
    } finally {
      pollThreadMailbox.setRetryQueueLockInUse(false);
    }
  }

  /**
   * Delivers and commits the next batch of a retry queue. Returns whether the group's position has
   * advanced, and this member still holds the queue's lock.
   */
  private boolean deliverBatch(GroupQueueClient queue) throws Exception {
    long position = queue.fetchPosition().orElse(-1);
    MessagePage page =
        pageReader.read(queue, Math.max(0, position), RocketSettings.MAX_MESSAGES_PER_RECEIVE);
    if (position < page.firstOffset() || position > page.endOffset()) {
      if (position >= 0 && position < page.firstOffset()) {
        pollThreadMailbox.addLoss(
            RocketMessageLosses.byRetention(
                member.topic(), queue.toString(), position, page.firstOffset()));
      }
      queue.commit(page.firstOffset());
      pageReader.recordCommitPastPosition(queue, position);
      return true;
    }
    List<RocketDelivery> deliveries =
        page.messages().stream()
            .takeWhile(topics::isFromThisTopic)
            .map(each -> toDelivery(queue, each))
            .toList();
    if (deliveries.isEmpty()) {
      return false;
    }
    member.warnOncePerMinute(
        "retries",
        "Up to {} messages of {} waited in {}, which proxies do not deliver to this group. They"
            + " are delivered now, possibly after later messages of their keys",
        page.endOffset() - position,
        member.topicAndGroup(),
        queue);
    if (!handOverAndCommit(queue, position, deliveries)) {
      return false;
    }
    pageReader.recordCommitPastPosition(queue, position);
    return queue.tryLock(lockOwnerId);
  }

  private RocketDelivery toDelivery(GroupQueueClient queue, MessageExt message) {
    return messageConverter.toDelivery(
        StoredMessageDecoder.toContent(message),
        StoredMessageDecoder.positionOf(queue, message),
        message.getReconsumeTimes() + 1,
        member.topic());
  }

  /** Hands the messages over, and commits them as they are accepted; false if the member closes. */
  private boolean handOverAndCommit(
      GroupQueueClient queue, long batchStartOffset, List<RocketDelivery> deliveries)
      throws InterruptedException {
    RetryTopicBatch batch = new RetryTopicBatch(deliveries);
    pollThreadMailbox.offerRetries(batch);
    int committed = 0;
    boolean closed = false;
    while (committed < deliveries.size() && !closed) {
      // Read before the accepted count, so that the last iteration commits every accepted
      // message.
      closed = pollThreadMailbox.isClosed();
      int accepted = batch.awaitLongerAcceptedPrefix(committed, LOCK_RENEWAL_INTERVAL);
      try {
        if (accepted > committed) {
          commitIfWithinBatch(
              queue, batchStartOffset, deliveries.get(accepted - 1).messagePosition().offset() + 1);
          committed = accepted;
        } else if (!closed) {
          queue.tryLock(lockOwnerId);
        }
      } catch (InterruptedException e) {
        throw e;
      } catch (Exception e) {
        member.warnOncePerMinute(
            "retry-position",
            "Cannot keep the position of {} in {}, retrying. Its messages may be redelivered:"
                + " {}",
            member.topicAndGroup(),
            queue,
            RocketErrorClassifier.describe(e));
        pollThreadMailbox.pauseUnlessClosed(PAUSE_AFTER_FAILURE);
      }
    }
    return !closed;
  }

  /**
   * Commits the next offset, unless the group's position is outside the batch: then another member
   * has passed it, or an operator has changed it.
   */
  private static void commitIfWithinBatch(
      GroupQueueClient queue, long batchStartOffset, long nextOffset) throws Exception {
    long position = queue.fetchPosition().orElse(-1);
    if (position >= batchStartOffset && position < nextOffset) {
      queue.commit(nextOffset);
    }
  }
}
