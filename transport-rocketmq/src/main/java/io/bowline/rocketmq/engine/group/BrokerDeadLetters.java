// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import io.bowline.gap.Gap.Cause;
import io.bowline.rocketmq.engine.broker.GroupQueue;
import io.bowline.rocketmq.engine.broker.GroupQueue.Page;
import io.bowline.rocketmq.engine.broker.GroupSetup;
import io.bowline.rocketmq.engine.broker.QueueLosses;
import io.bowline.rocketmq.engine.broker.RetryTopics;
import io.bowline.rocketmq.engine.broker.StoredMessages;
import io.bowline.rocketmq.engine.connect.RocketSettings;
import io.bowline.rocketmq.engine.message.MessagePosition;
import io.bowline.rocketmq.engine.message.RocketMessages;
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
final class BrokerDeadLetters {
  private final RetryTopics topics;
  private final RocketMember member;
  private final RocketMessages messages;
  private final GroupNews news;

  /** For each queue, the offset of the first message that was not looked at. */
  private final Map<String, Long> unseen = new HashMap<>();

  private boolean started;

  BrokerDeadLetters(
      RetryTopics topics, RocketMember member, RocketMessages messages, GroupNews news) {
    this.topics = topics;
    this.member = member;
    this.messages = messages;
    this.news = news;
  }

  /**
   * Reports new dead letters; the first call that succeeds only notes which are old.
   *
   * @return whether there may be more
   */
  boolean check() throws Exception {
    boolean more = false;
    String name = MixAll.getDLQTopic(topics.group());
    for (GroupQueue queue : GroupQueue.of(topics.admin(), name, topics.group())) {
      if (started) {
        more |= reportNew(queue);
      } else {
        unseen.put(queue.toString(), queue.read(0, 1).end());
      }
    }
    started = true;
    return more;
  }

  private boolean reportNew(GroupQueue queue) throws Exception {
    long next = unseen.getOrDefault(queue.toString(), 0L);
    Page page = queue.read(next, RocketSettings.MAX_BATCH);
    List<MessageExt> found = page.messages();
    found.stream().filter(topics::includes).forEach(each -> news.missed(loss(queue, each)));
    boolean outside = next < page.first() || next > page.end();
    unseen.put(queue.toString(), outside ? page.first() : next + found.size());
    return !found.isEmpty();
  }

  private Loss loss(GroupQueue queue, MessageExt message) {
    MessagePosition place = StoredMessages.place(queue, message);
    return new Loss(
        messages.read(StoredMessages.content(message), place, 1, member.topic()).lane(),
        Cause.DELIVERY_LIMIT,
        QueueLosses.incident(place.queue(), place.offset()),
        1,
        ("The broker moved a message to its own dead letters after the group's retry limit: %s."
                + " Read it with a plain consumer of that topic in another group. Raise the group's"
                + " retryMaxTimes to %d")
            .formatted(place, GroupSetup.NEVER_TO_DLQ));
  }
}
