// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import io.bowline.rocketmq.engine.broker.Brokers;
import io.bowline.rocketmq.engine.broker.GroupPositions;
import io.bowline.rocketmq.engine.broker.GroupQueue;
import io.bowline.rocketmq.engine.broker.QueueLosses;
import io.bowline.rocketmq.engine.broker.RetryTopics;
import io.bowline.rocketmq.engine.connect.RocketVerdicts;
import io.bowline.rocketmq.engine.message.RocketMessages;
import java.util.Map;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.admin.TopicOffset;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the brokers of a member for what proxies do not show: messages in retry topics, and
 * losses. It runs for as long as the member runs, since a message can reach a retry topic hours
 * after its consumer has left.
 */
public final class GroupWatch {
  private static final Logger log = LoggerFactory.getLogger(GroupWatch.class);

  /** How many checks in a row fail before a warning: receivers report a broker's restart. */
  private static final int QUIET_FAILURES = 6;

  private final RetryTopics topics;
  private final RocketMember member;
  private final GroupNews news;
  private final RetryReader retries;
  private final BrokerDeadLetters deadLetters;
  private final WatchSchedule schedule;
  private int failures;
  private boolean warnedOfDeadLetters;
  private boolean soon;
  private @Nullable Exception failure;

  public GroupWatch(
      RetryTopics topics,
      RocketMember member,
      RocketMessages messages,
      GroupNews news,
      WatchSchedule schedule) {
    this.schedule = schedule;
    this.topics = topics;
    this.member = member;
    this.news = news;
    retries = new RetryReader(topics, member, messages, news);
    deadLetters = new BrokerDeadLetters(topics, member, messages, news);
  }

  /**
   * Starts the checks. Call it before the member's first receive, which would move a position past
   * deleted messages without a trace.
   */
  public void start() {
    attempt(this::checkRetention);
    attempt(this::checkDeadLetters);
    schedule.now(this::run);
  }

  private void run() {
    soon = false;
    failure = null;
    if (!news.hasLosses()) {
      check();
    }
    if (news.isClosed()) {
      return;
    }
    failures = failure == null ? 0 : failures + 1;
    if (failure != null && failures >= QUIET_FAILURES) {
      warn(failure);
    }
    if (soon) {
      schedule.soon(this::run);
    } else {
      schedule.inTurn(this::run);
    }
  }

  private void check() {
    attempt(this::checkDeadLetters);
    attempt(
        () -> {
          for (BrokerData broker : Brokers.of(topics.admin(), topics.topic())) {
            attempt(() -> readPopRetries(broker));
          }
        });
    attempt(
        () -> {
          for (GroupQueue queue : topics.classicQueues()) {
            attempt(() -> soon |= retries.readClassic(queue));
          }
        });
  }

  private void readPopRetries(BrokerData broker) throws Exception {
    for (GroupQueue queue : topics.popQueues(broker)) {
      retries.readPop(queue);
    }
  }

  private void checkDeadLetters() throws Exception {
    try {
      soon |= deadLetters.check();
    } catch (MQBrokerException e) {
      Brokers.rethrowUnlessForbidden(e);
      if (warnedOfDeadLetters) {
        return;
      }
      warnedOfDeadLetters = true;
      log.warn(
          "The broker has dead letters of its own for group {}, and new ones cannot be reported:"
              + " {}. Grant Sub on topic %DLQ%{}",
          member.group(), e.getErrorMessage(), topics.group());
    }
  }

  /**
   * Reports unread messages that retention has deleted. This needs Get on the topic; without it,
   * the next delivery of a queue shows such a loss.
   */
  private void checkRetention() throws Exception {
    DefaultMQAdminExt admin = topics.admin();
    for (String master : Brokers.mastersLeft(Brokers.of(admin, topics.topic()))) {
      for (Map.Entry<MessageQueue, TopicOffset> each :
          admin.examineTopicStats(master, topics.topic()).getOffsetTable().entrySet()) {
        MessageQueue queue = each.getKey();
        long oldest = each.getValue().getMinOffset();
        if (oldest > 0) {
          long position =
              new GroupPositions(admin, master).of(topics.group(), queue).orElse(oldest);
          if (position < oldest) {
            String name = queue.getBrokerName() + "/" + queue.getQueueId();
            news.missed(QueueLosses.retention(member.topic(), name, position, oldest));
          }
        }
      }
    }
  }

  private interface Step {
    void run() throws Exception;
  }

  /** A failure of one broker or topic does not keep the others from being read. */
  private void attempt(Step step) {
    try {
      if (!news.isClosed()) {
        step.run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      log.debug("A check of the brokers of {} failed", member.who(), e);
      failure = e;
    }
  }

  private void warn(Exception cause) {
    member.warn(
        "watch",
        "Cannot read the retry topics and the broker's dead letters of {}, retrying: {}."
            + " Messages may wait there. Check that the name servers and the brokers' own ports"
            + " can be reached",
        member.who(),
        RocketVerdicts.described(cause));
  }
}
