// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import io.bowline.rocketmq.engine.broker.BrokerGroupClient;
import io.bowline.rocketmq.engine.broker.GroupQueueClient;
import io.bowline.rocketmq.engine.broker.GroupRetryTopics;
import io.bowline.rocketmq.engine.broker.RocketBrokerLookup;
import io.bowline.rocketmq.engine.broker.RocketMessageLosses;
import io.bowline.rocketmq.engine.connect.RocketErrorClassifier;
import io.bowline.rocketmq.engine.message.RocketMessageConverter;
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
public final class RetryAndLossMonitor {
  private static final Logger log = LoggerFactory.getLogger(RetryAndLossMonitor.class);

  /**
   * How many checks in a row must fail before a warning is logged. A short outage, such as a
   * broker's restart, is already reported by the failing receives.
   */
  private static final int FAILURES_BEFORE_WARNING = 6;

  private final GroupRetryTopics topics;
  private final RocketGroupMember member;
  private final RetryAndLossMailbox pollThreadMailbox;
  private final RetryTopicReader retryReader;
  private final BrokerDeadLetterReporter deadLetterReporter;
  private final BrokerCheckScheduler schedule;
  private int consecutiveFailures;
  private boolean warnedOfUnreadableDeadLetters;
  private boolean checkAgainSoon;
  private @Nullable Exception currentCheckFailure;

  public RetryAndLossMonitor(
      GroupRetryTopics topics,
      RocketGroupMember member,
      RocketMessageConverter messages,
      RetryAndLossMailbox pollThreadMailbox,
      BrokerCheckScheduler schedule) {
    this.schedule = schedule;
    this.topics = topics;
    this.member = member;
    this.pollThreadMailbox = pollThreadMailbox;
    retryReader = new RetryTopicReader(topics, member, messages, pollThreadMailbox);
    deadLetterReporter = new BrokerDeadLetterReporter(topics, member, messages, pollThreadMailbox);
  }

  /**
   * Starts the checks. Call it before the member's first receive, which would move a position past
   * deleted messages without a trace.
   */
  public void start() {
    runAndRecordFailure(this::reportRetentionLosses);
    runAndRecordFailure(this::checkDeadLetters);
    schedule.runNow(this::checkAndReschedule);
  }

  private void checkAndReschedule() {
    checkAgainSoon = false;
    currentCheckFailure = null;
    if (!pollThreadMailbox.hasLosses()) {
      checkBrokers();
    }
    if (pollThreadMailbox.isClosed()) {
      return;
    }
    consecutiveFailures = currentCheckFailure == null ? 0 : consecutiveFailures + 1;
    if (currentCheckFailure != null && consecutiveFailures >= FAILURES_BEFORE_WARNING) {
      warnOfFailedChecks(currentCheckFailure);
    }
    if (checkAgainSoon) {
      schedule.runSoon(this::checkAndReschedule);
    } else {
      schedule.runInNextSlot(this::checkAndReschedule);
    }
  }

  private void checkBrokers() {
    runAndRecordFailure(this::checkDeadLetters);
    runAndRecordFailure(() -> {
      for (BrokerData broker : RocketBrokerLookup.brokersOfTopic(topics.admin(), topics.topic())) {
        runAndRecordFailure(() -> deliverPopRetries(broker));
      }
    });
    runAndRecordFailure(() -> {
      for (GroupQueueClient queue : topics.findClassicRetryQueues()) {
        runAndRecordFailure(() -> checkAgainSoon |= retryReader.deliverClassicRetries(queue));
      }
    });
  }

  private void deliverPopRetries(BrokerData broker) throws Exception {
    for (GroupQueueClient queue : topics.findPopRetryQueues(broker)) {
      retryReader.deliverPopRetries(queue);
    }
  }

  private void checkDeadLetters() throws Exception {
    try {
      checkAgainSoon |= deadLetterReporter.checkForNewLetters();
    } catch (MQBrokerException e) {
      RocketBrokerLookup.rethrowUnlessForbidden(e);
      if (warnedOfUnreadableDeadLetters) {
        return;
      }
      warnedOfUnreadableDeadLetters = true;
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
  private void reportRetentionLosses() throws Exception {
    DefaultMQAdminExt admin = topics.admin();
    for (String master :
        RocketBrokerLookup.availableMasters(
            RocketBrokerLookup.brokersOfTopic(admin, topics.topic()))) {
      for (Map.Entry<MessageQueue, TopicOffset> each :
          admin.examineTopicStats(master, topics.topic()).getOffsetTable().entrySet()) {
        MessageQueue queue = each.getKey();
        long oldest = each.getValue().getMinOffset();
        if (oldest > 0) {
          long position =
              new BrokerGroupClient(admin, master)
                  .fetchPosition(topics.group(), queue)
                  .orElse(oldest);
          if (position < oldest) {
            String name = queue.getBrokerName() + "/" + queue.getQueueId();
            pollThreadMailbox.addLoss(
                RocketMessageLosses.byRetention(member.topic(), name, position, oldest));
          }
        }
      }
    }
  }

  private interface CheckStep {
    void run() throws Exception;
  }

  /**
   * Runs one step of a check, and records its failure instead of throwing, so that one failing
   * broker or topic does not keep the others from being read.
   */
  private void runAndRecordFailure(CheckStep step) {
    try {
      if (!pollThreadMailbox.isClosed()) {
        step.run();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      log.debug("A check of the brokers of {} failed", member.topicAndGroup(), e);
      currentCheckFailure = e;
    }
  }

  private void warnOfFailedChecks(Exception cause) {
    member.warnOncePerMinute(
        "watch",
        "Cannot read the retry topics and the broker's dead letters of {}, retrying: {}."
            + " Messages may wait there. Check that the name servers and the brokers' own ports"
            + " can be reached",
        member.topicAndGroup(),
        RocketErrorClassifier.describe(cause));
  }
}
