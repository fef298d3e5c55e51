// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import io.bowline.rabbitmq.engine.connect.ConnectionWithSocket;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier.ClosedHereException;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RabbitVerdictRule;
import io.bowline.rabbitmq.engine.connect.ReconnectingConnection;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.ExchangeType;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup.TopicLayout;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.WatermarkTopics;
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
final class PublishLoop implements PublishChannelPool.ChannelListener {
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

  private final ReconnectingConnection publishingConnection;
  private final RabbitTopicLookup topics;
  private final RabbitDeadLetterQueues deadLetterQueues;
  private final RabbitSettings settings;
  private final PublishLaneScheduler queue;
  private final WriteProgressTracker progress;
  private final StuckWriteDetector stuckWriteDetector;
  private final ExchangeRefusalCache recentExchangeRefusals = new ExchangeRefusalCache();
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private final ExecutorService channelOpenExecutor =
      Threads.newPool("bowline-rabbitmq-open", MAX_CONCURRENT_CHANNEL_OPENS, THREAD_IDLE_TIMEOUT);
  private final ExecutorService lookupExecutor =
      Threads.newPool("bowline-rabbitmq-lookup", 1, THREAD_IDLE_TIMEOUT);
  private final ExecutorService replayQueueCheckExecutor =
      Threads.newPool(
          "bowline-rabbitmq-letters", MAX_CONCURRENT_REPLAY_QUEUE_CHECKS, THREAD_IDLE_TIMEOUT);
  private volatile @Nullable PublishChannelPool channels;

  PublishLoop(
      ReconnectingConnection publishingConnection,
      RabbitTopicLookup topics,
      RabbitDeadLetterQueues deadLetterQueues,
      RabbitSettings settings,
      PublishLaneScheduler queue,
      WriteProgressTracker progress,
      StuckWriteDetector stuckWriteDetector) {
    this.publishingConnection = publishingConnection;
    this.topics = topics;
    this.deadLetterQueues = deadLetterQueues;
    this.settings = settings;
    this.queue = queue;
    this.progress = progress;
    this.stuckWriteDetector = stuckWriteDetector;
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
    PublishChannelPool current = channels;
    return current != null && current.hasLanesAwaitingChannel();
  }

  /** Whether the connection that this thread writes to is open. */
  boolean isConnected() {
    PublishChannelPool current = channels;
    return current != null && current.isOpen();
  }

  /** Ends the connection, on which a part of a message may have been written. */
  void cutConnection(Throwable why) {
    PublishChannelPool broken = channels;
    if (broken != null) {
      publishingConnection.cutConnection(
          broken.openConnection(), RabbitErrorClassifier.describe(why));
      broken.abandonChannels(why);
    }
  }

  /**
   * Cuts the publishing connection if it has more channels than are now allowed, so that the
   * broker's channel limit leaves room for consumers.
   */
  void enforceChannelBudget() {
    PublishChannelPool current = channels;
    if (current != null && current.isOpen() && current.isOverBudget()) {
      cutConnection(
          new ClosedHereException("it has more channels than RabbitMQ's limit leaves for it"));
    }
  }

  void failSendsInFlight(Throwable why) {
    PublishChannelPool last = channels;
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
    PublishChannelPool open = awaitChannelPool();
    if (open == null) {
      return;
    }
    open.assignChannels();
    publishingConnection.writeBatch().begin();
    stuckWriteDetector.beginWrite(System.nanoTime());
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
        stuckWriteDetector.endWrite();
      }
    }
  }

  /** Publishes or refuses the first sends of a lane, and returns how many. */
  private int publishLane(PublishLane lane, PublishChannelPool open, int maxMessages)
      throws IOException {
    RabbitSend first = lane.beginPublishing();
    if (first == null) {
      return 0;
    }
    TopicLayout topic = topics.cachedTopic(lane.name().topic());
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
      if (type == null && PublishRoute.needsExchangeType(first.message(), topic)) {
        lane.pauseForLookUp();
        lookupExecutor.execute(() -> runLookUpAndResume(lane, this::loadExchangeTypeIfUncached));
        break;
      }
      if (deadLetterQueues.needsReplayQueueCheck(first)) {
        RabbitSend letter = first;
        lane.pauseForLookUp();
        replayQueueCheckExecutor.execute(
            () -> runLookUpAndResume(lane, _ -> deadLetterQueues.checkReplayQueue(letter)));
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
        log.debug("Cannot look up topic {}", LogSafeText.formatName(lane.name().topic()), e);
        publishingConnection.awaitChange(RETRY_DELAY);
      }
    } finally {
      lane.resumeAfterLookUp();
    }
  }

  private @Nullable TransportException findRefusal(
      RabbitSend publication, TopicLayout topic, PublishChannelPool open) {
    Outgoing message = publication.message();
    if (publication.isWithdrawn()) {
      return RabbitErrorClassifier.sendFailure(
          RabbitVerdictRule.UNPUBLISHED,
          message,
          "was withdrawn by its relay",
          "leave it to the next relay");
    }
    String objection = publication.route().refusalReason(topic);
    if (objection != null) {
      return RabbitErrorClassifier.sendFailure(
          RabbitVerdictRule.NOT_ALLOWED, message, objection, "choose another");
    }
    String place = publication.route().toQueue() ? null : PublishRoute.namedQueueReplayKey(message);
    if (place != null) {
      return RabbitErrorClassifier.sendFailure(
          RabbitVerdictRule.NOT_ALLOWED,
          message,
          "is the replay of a message that an existing queue got from another exchange",
          "add queue.%s=QUEUE to the address, as for its consumers"
              .formatted(LogSafeText.formatText(place)));
    }
    if (message.body().length > open.maxBodyBytes()) {
      return RabbitErrorClassifier.tooLargeFailure(message, open.maxBodyBytes());
    }
    String before = recentExchangeRefusals.recentRefusal(publication.route().exchange(message));
    if (before != null) {
      return RabbitErrorClassifier.sendFailure(
          RabbitVerdictRule.REFUSED_BEFORE,
          message,
          "was not sent: " + before,
          "grant write permission on the exchange");
    }
    int lanes = topic.lanes();
    return message.lane() >= 0 && message.lane() < lanes
        ? null
        : RabbitErrorClassifier.sendFailure(
            RabbitVerdictRule.NO_TOPIC,
            message,
            "names a lane that is not one of " + lanes,
            "choose one below " + lanes);
  }

  private @Nullable PublishChannelPool awaitChannelPool() {
    PublishChannelPool last = channels;
    if (last != null && last.isOpen()) {
      return last;
    }
    ConnectionWithSocket connection =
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
    PublishChannelPool next =
        new PublishChannelPool(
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
    throttledLog.warn(
        "Cannot open a channel for publishing on {}, retrying: {}",
        settings.hostsWithPorts(),
        RabbitErrorClassifier.describe(why));
    publishingConnection.awaitChange(RETRY_DELAY);
  }

  @Override
  public void onChannelEnded(String topic, ShutdownSignalException reason) {
    int code = RabbitErrorClassifier.replyCode(reason).orElse(0);
    String exchange =
        RabbitErrorClassifier.isCausedByExchange(reason, RabbitNames.DEFAULT_EXCHANGE)
            ? RabbitNames.DEFAULT_EXCHANGE
            : topic;
    if (RabbitErrorClassifier.isCausedByExchange(reason, exchange)) {
      if (code == AMQP.ACCESS_REFUSED) {
        recentExchangeRefusals.recordRefusal(
            exchange, RabbitErrorClassifier.describe(reason), System.nanoTime());
      } else {
        topics.evictFromCache(topic);
      }
    }
    // A relay needs no right to its watermarks' topic, and logs a refusal once.
    if (code != 0 && code != AMQP.REPLY_SUCCESS && !WatermarkTopics.isWatermarkTopic(topic)) {
      throttledLog.warnFor(
          "ended " + code,
          "RabbitMQ at {} closed a channel for publishing to {}: {}",
          settings.hostsWithPorts(),
          LogSafeText.formatName(topic),
          RabbitErrorClassifier.describe(reason));
    }
  }
}
