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
  private static final int FAILURES_BEFORE_WARNING = 6;

  private final RetryTopics topics;
  private final RocketMember member;
  private final GroupNews news;
  private final RetryReader retryReader;
  private final BrokerDeadLetters deadLetters;
  private final WatchSchedule schedule;
  private int consecutiveFailures;
  private boolean warnedOfDeadLetters;
  private boolean checkAgainSoon;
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
    retryReader = new RetryReader(topics, member, messages, news);
    deadLetters = new BrokerDeadLetters(topics, member, messages, news);
  }

  /**
   * Starts the checks. Call it before the member's first receive, which would move a position past
   * deleted messages without a trace.
   */
  public void start() {
    runAndRecordFailure(this::checkRetention);
    runAndRecordFailure(this::checkDeadLetters);
    schedule.runNow(this::checkAndReschedule);
  }

  private void checkAndReschedule() {
    checkAgainSoon = false;
    failure = null;
    if (!news.hasLosses()) {
      checkBrokers();
    }
    if (news.isClosed()) {
      return;
    }
    consecutiveFailures = failure == null ? 0 : consecutiveFailures + 1;
    if (failure != null && consecutiveFailures >= FAILURES_BEFORE_WARNING) {
      warnOfFailedChecks(failure);
    }
    if (checkAgainSoon) {
      schedule.runSoon(this::checkAndReschedule);
    } else {
      schedule.runInNextSlot(this::checkAndReschedule);
    }
  }

  private void checkBrokers() {
    runAndRecordFailure(this::checkDeadLetters);
    runAndRecordFailure(
        () -> {
          for (BrokerData broker : Brokers.ofTopic(topics.admin(), topics.topic())) {
            runAndRecordFailure(() -> readPopRetries(broker));
          }
        });
    runAndRecordFailure(
        () -> {
          for (GroupQueue queue : topics.classicQueues()) {
            runAndRecordFailure(() -> checkAgainSoon |= retryReader.deliverClassicRetries(queue));
          }
        });
  }

  private void readPopRetries(BrokerData broker) throws Exception {
    for (GroupQueue queue : topics.popQueues(broker)) {
      retryReader.deliverPopRetries(queue);
    }
  }

  private void checkDeadLetters() throws Exception {
    try {
      checkAgainSoon |= deadLetters.checkForNewLetters();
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
    for (String master : Brokers.availableMasters(Brokers.ofTopic(admin, topics.topic()))) {
      for (Map.Entry<MessageQueue, TopicOffset> each :
          admin.examineTopicStats(master, topics.topic()).getOffsetTable().entrySet()) {
        MessageQueue queue = each.getKey();
        long oldest = each.getValue().getMinOffset();
        if (oldest > 0) {
          long position =
              new GroupPositions(admin, master).fetchPosition(topics.group(), queue).orElse(oldest);
          if (position < oldest) {
            String name = queue.getBrokerName() + "/" + queue.getQueueId();
            news.addLoss(QueueLosses.byRetention(member.topic(), name, position, oldest));
          }
        }
      }
    }
  }

  private interface Step {
    void run() throws Exception;
  }

  /** A failure of one broker or topic does not keep the others from being read. */
  private void runAndRecordFailure(Step step) {
    try {
      if (!news.isClosed()) {
        step.run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      log.debug("A check of the brokers of {} failed", member.topicAndGroup(), e);
      failure = e;
    }
  }

  private void warnOfFailedChecks(Exception cause) {
    member.warnOncePerMinute(
        "watch",
        "Cannot read the retry topics and the broker's dead letters of {}, retrying: {}."
            + " Messages may wait there. Check that the name servers and the brokers' own ports"
            + " can be reached",
        member.topicAndGroup(),
        RocketVerdicts.describe(cause));
  }
}
