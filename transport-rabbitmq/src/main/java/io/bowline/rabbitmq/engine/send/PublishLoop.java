// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.OncePerMinute;
import io.bowline.engine.Threads;
import io.bowline.engine.UserText;
import io.bowline.rabbitmq.engine.connect.OpenConnection;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts.ClosedHereException;
import io.bowline.rabbitmq.engine.connect.SupervisedConnection;
import io.bowline.rabbitmq.engine.connect.VerdictRule;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.ExchangeType;
import io.bowline.rabbitmq.engine.topology.RabbitTopics;
import io.bowline.rabbitmq.engine.topology.RabbitTopics.Topic;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The publishing thread, which serves the lanes one after another. It waits only for the socket,
 * and publishes nothing while an alarm blocks publishers. Other threads look up topics and open
 * channels, so that no lane waits for the answers that another one needs.
 */
final class PublishLoop implements PublishChannels.Events {
  private static final Logger log = LoggerFactory.getLogger(PublishLoop.class);
  private static final Duration RETRY_DELAY = Duration.ofMillis(200);
  private static final Duration THREAD_IDLE_TIMEOUT = Duration.ofSeconds(1);

  /** How often lanes without a channel look for one that has become free. */
  private static final Duration FREE_CHANNEL_CHECK_INTERVAL = Duration.ofMillis(10);

  /**
   * The most messages of one write to the socket. Larger batches save little, and the first message
   * waits until the last one is written.
   */
  private static final int MAX_MESSAGES_PER_WRITE = 64;

  /** The most channels that are being opened at a time; each takes a round trip. */
  private static final int MAX_CONCURRENT_CHANNEL_OPENS = 16;

  /** The most checks that may run at once to verify that a dead letter's replay queue exists. */
  private static final int MAX_CONCURRENT_REPLAY_QUEUE_CHECKS = 4;

  private final SupervisedConnection publishingConnection;
  private final RabbitTopics topics;
  private final RabbitLetters deadLetterQueues;
  private final RabbitSettings settings;
  private final PublishQueue queue;
  private final WriteProgress progress;
  private final WriteWatch writeWatch;
  private final Refusals recentExchangeRefusals = new Refusals();
  private final OncePerMinute warningThrottle = new OncePerMinute();
  private final ExecutorService channelOpenExecutor =
      Threads.newPool("bowline-rabbitmq-open", MAX_CONCURRENT_CHANNEL_OPENS, THREAD_IDLE_TIMEOUT);
  private final ExecutorService lookupExecutor =
      Threads.newPool("bowline-rabbitmq-lookup", 1, THREAD_IDLE_TIMEOUT);
  private final ExecutorService replayQueueCheckExecutor =
      Threads.newPool(
          "bowline-rabbitmq-letters", MAX_CONCURRENT_REPLAY_QUEUE_CHECKS, THREAD_IDLE_TIMEOUT);
  private volatile @Nullable PublishChannels channels;

  PublishLoop(
      SupervisedConnection publishingConnection,
      RabbitTopics topics,
      RabbitLetters deadLetterQueues,
      RabbitSettings settings,
      PublishQueue queue,
      WriteProgress progress,
      WriteWatch writeWatch) {
    this.publishingConnection = publishingConnection;
    this.topics = topics;
    this.deadLetterQueues = deadLetterQueues;
    this.settings = settings;
    this.queue = queue;
    this.progress = progress;
    this.writeWatch = writeWatch;
  }

  /** Publishes until the queue is closed. */
  void run() {
    while (queue.awaitWork(hasLanesAwaitingChannel() ? FREE_CHANNEL_CHECK_INTERVAL : null)) {
      try {
        publishBatch();
      } catch (IOException e) {
        cutConnection(e);
      } catch (RuntimeException | Error e) {
        log.error("Publishing to {} failed; closing the connection", settings.hostsWithPorts(), e);
        cutConnection(e);
        publishingConnection.awaitChange(RETRY_DELAY);
      }
    }
    channelOpenExecutor.shutdownNow();
    lookupExecutor.shutdownNow();
    replayQueueCheckExecutor.shutdownNow();
  }

  private boolean hasLanesAwaitingChannel() {
    PublishChannels current = channels;
    return current != null && current.hasLanesAwaitingChannel();
  }

  /** Whether the connection that this thread writes to is open. */
  boolean isConnected() {
    PublishChannels current = channels;
    return current != null && current.isOpen();
  }

  /** Ends the connection, on which a part of a message may have been written. */
  void cutConnection(Throwable why) {
    PublishChannels broken = channels;
    if (broken != null) {
      publishingConnection.cutConnection(broken.openConnection(), RabbitVerdicts.describe(why));
      broken.abandonChannels(why);
    }
  }

  /**
   * Cuts the publishing connection if it has more channels than are now allowed, so that the
   * broker's channel limit leaves room for consumers.
   */
  void enforceChannelBudget() {
    PublishChannels current = channels;
    if (current != null && current.isOpen() && current.isOverBudget()) {
      cutConnection(
          new ClosedHereException("it has more channels than RabbitMQ's limit leaves for it"));
    }
  }

  void failSendsInFlight(Throwable why) {
    PublishChannels last = channels;
    if (last != null) {
      last.abandonChannels(why);
    }
  }

  /**
   * Writes one batch of messages, or waits a moment for a connection or for the end of an alarm.
   */
  private void publishBatch() throws IOException {
    if (publishingConnection.blockedReason() != null) {
      publishingConnection.awaitChange(RETRY_DELAY);
      return;
    }
    PublishChannels open = awaitChannelPool();
    if (open == null) {
      return;
    }
    open.assignChannels();
    publishingConnection.writeBatch().begin();
    writeWatch.beginWrite(System.nanoTime());
    try {
      int left = MAX_MESSAGES_PER_WRITE;
      while (left > 0) {
        PublishLane lane = queue.pollScheduledLane();
        if (lane == null) {
          break;
        }
        left -= Math.max(1, publishLane(lane, open, left));
      }
    } finally {
      try {
        publishingConnection.writeBatch().endAndFlush();
      } finally {
        writeWatch.endWrite();
      }
    }
  }

  /** Publishes or refuses the first sends of a lane, and returns how many. */
  private int publishLane(PublishLane lane, PublishChannels open, int maxMessages)
      throws IOException {
    Publication first = lane.beginPublishing();
    if (first == null) {
      return 0;
    }
    Topic topic = topics.cachedTopic(lane.name().topic());
    if (topic == null) {
      lane.pauseForLookUp();
      lookupExecutor.execute(() -> runLookUpAndResume(lane, topics::findTopic));
      return 0;
    }
    ExchangeType type = topics.cachedExchangeType(lane.name().topic());
    PublishChannel channel = lane.channel();
    int done = 0;
    for (; first != null; first = lane.nextToWrite()) {
      if (done == maxMessages
          || publishingConnection.blockedReason() != null
          || !open.isOpen()
          || (channel != null && !channel.checkOpenOrReportEnd())) {
        lane.scheduleIfWaiting();
        break;
      }
      if (type == null && Route.needsExchangeType(first.message(), topic)) {
        lane.pauseForLookUp();
        lookupExecutor.execute(() -> runLookUpAndResume(lane, this::loadExchangeTypeIfUncached));
        break;
      }
      if (deadLetterQueues.needsReplayQueueCheck(first)) {
        Publication letter = first;
        lane.pauseForLookUp();
        replayQueueCheckExecutor.execute(
            () -> runLookUpAndResume(lane, name -> deadLetterQueues.checkReplayQueue(letter)));
        break;
      }
      first.setRoute(deadLetterQueues.chooseRoute(first.message(), topic, type));
      TransportException refusal = findRefusal(first, topic, open);
      if (refusal != null) {
        lane.failFirstWaiting(first, refusal);
      } else if (channel == null) {
        open.requestChannel(lane);
        break;
      } else {
        long sequence = progress.lastSequence() + 1;
        if (!lane.tryBeginSend(
            first, channel, sequence, open.mayBeTooLarge(first), open.areChannelsScarce())) {
          break;
        }
        progress.onWriteBegun(sequence);
        channel.publish(lane, first);
      }
      done++;
    }
    return done;
  }

  private void loadExchangeTypeIfUncached(String topic) {
    if (topics.cachedExchangeType(topic) == null) {
      topics.loadExchangeType(topic);
    }
  }

  /**
   * Runs a look-up for a paused lane's topic, and then resumes the lane. A refusal fails the
   * waiting sends; without an answer they keep waiting until they time out.
   */
  private void runLookUpAndResume(PublishLane lane, Consumer<String> topicLookup) {
    long asked = System.nanoTime();
    try {
      topicLookup.accept(lane.name().topic());
    } catch (RuntimeException e) {
      TransportException failure = TransportException.of(e);
      if (failure.verdict() == Verdict.REFUSED) {
        lane.failWaitingAcceptedUpTo(asked, failure);
      } else {
        log.debug("Cannot look up topic {}", lane.name().topic(), e);
        publishingConnection.awaitChange(RETRY_DELAY);
      }
    } finally {
      lane.resumeAfterLookUp();
    }
  }

  private @Nullable TransportException findRefusal(
      Publication publication, Topic topic, PublishChannels open) {
    Outgoing message = publication.message();
    if (publication.isWithdrawn()) {
      return RabbitVerdicts.sendFailure(
          VerdictRule.UNPUBLISHED,
          message,
          "was withdrawn by its relay",
          "leave it to the next relay");
    }
    String objection = publication.route().refusalReason(topic);
    if (objection != null) {
      return RabbitVerdicts.sendFailure(
          VerdictRule.NOT_ALLOWED, message, objection, "choose another");
    }
    String place = publication.route().toQueue() ? null : Route.namedQueueReplayKey(message);
    if (place != null) {
      return RabbitVerdicts.sendFailure(
          VerdictRule.NOT_ALLOWED,
          message,
          "is the replay of a message that an existing queue got from another exchange",
          "add queue.%s=QUEUE to the address, as for its consumers"
              .formatted(UserText.escape(place)));
    }
    if (message.body().length > open.maxBodyBytes()) {
      return RabbitVerdicts.tooLargeFailure(message, open.maxBodyBytes());
    }
    String before = recentExchangeRefusals.recentRefusal(publication.route().exchange(message));
    if (before != null) {
      return RabbitVerdicts.sendFailure(
          VerdictRule.REFUSED_BEFORE,
          message,
          "was not sent: " + before,
          "grant write permission on the exchange");
    }
    int lanes = topic.lanes();
    return message.lane() >= 0 && message.lane() < lanes
        ? null
        : RabbitVerdicts.sendFailure(
            VerdictRule.NO_TOPIC,
            message,
            "names a lane that is not one of " + lanes,
            "choose one below " + lanes);
  }

  private @Nullable PublishChannels awaitChannelPool() {
    PublishChannels last = channels;
    if (last != null && last.isOpen()) {
      return last;
    }
    OpenConnection connection =
        publishingConnection.awaitOpen(RETRY_DELAY).isEmpty()
            ? null
            : publishingConnection.latestConnection();
    if (connection == null) {
      return null;
    }
    if (last != null) {
      if (last.openConnection().equals(connection)) { // the connection is being cut
        publishingConnection.awaitChange(RETRY_DELAY);
        return null;
      }
      last.releaseLanesForNextConnection();
    }
    PublishChannels next =
        new PublishChannels(
            connection,
            settings,
            publishingConnection.budget(),
            progress,
            channelOpenExecutor,
            this);
    channels = next;
    return next;
  }

  @Override
  public void onChannelOpened() {
    queue.wakePublishingThread();
  }

  @Override
  public void onOpenFailed(Exception why) {
    if (warningThrottle.allows("channel")) {
      log.warn(
          "Cannot open a channel for publishing on {}, retrying: {}",
          settings.hostsWithPorts(),
          RabbitVerdicts.describe(why));
    }
    publishingConnection.awaitChange(RETRY_DELAY);
  }

  @Override
  public void onChannelEnded(String topic, ShutdownSignalException reason) {
    int code = RabbitVerdicts.replyCode(reason).orElse(0);
    String exchange =
        RabbitVerdicts.isCausedByExchange(reason, RabbitNames.DEFAULT_EXCHANGE)
            ? RabbitNames.DEFAULT_EXCHANGE
            : topic;
    if (RabbitVerdicts.isCausedByExchange(reason, exchange)) {
      if (code == AMQP.ACCESS_REFUSED) {
        recentExchangeRefusals.recordRefusal(
            exchange, RabbitVerdicts.describe(reason), System.nanoTime());
      } else {
        topics.evictFromCache(topic);
      }
    }
    if (code != 0 && code != AMQP.REPLY_SUCCESS && warningThrottle.allows("ended " + code)) {
      log.warn(
          "RabbitMQ at {} closed a channel for publishing to {}: {}",
          settings.hostsWithPorts(),
          topic,
          RabbitVerdicts.describe(reason));
    }
  }
}
