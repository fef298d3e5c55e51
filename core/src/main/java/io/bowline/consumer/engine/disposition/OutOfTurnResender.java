// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import io.bowline.consumer.engine.failure.SafeLogging;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
import io.bowline.engine.ThrottledLog;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.AppendOrigin;
import io.bowline.message.engine.StampCodec;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps messages that are out of turn from blocking a topic that grows. A payment in an old lane
 * may wait for its order in a new lane, which starts only when the payment is acknowledged. So the
 * payment is sent to the topic again, as a replay for this group only, and then waits in the lane
 * that its key has now. Thread-safe.
 */
public final class OutOfTurnResender {
  private static final Logger log = LoggerFactory.getLogger(OutOfTurnResender.class);

  private static final String LANE_GROWTH_REPLAY_ID = "growth";

  private final Connected broker;
  private final String group;
  private final KeyQueueOperations queueOperations;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /**
   * The producer is opened for the first message that is sent again, since most consumers never
   * need it.
   */
  private @Nullable ReliableProducer producer;

  private boolean closed;

  public OutOfTurnResender(Connected broker, String group, KeyQueueOperations queueOperations) {
    this.broker = broker;
    this.group = group;
    this.queueOperations = queueOperations;
  }

  /**
   * Sends the messages of a key queue to their topic again, if the handler has refused all of them
   * as too early and newly added lanes wait for them. Returns whether it has taken over the queue.
   *
   * @param pauseOnFailure how long the queue pauses if they cannot be sent
   */
  boolean resendIfBlockingNewLanes(KeyQueue queue, Duration pauseOnFailure) {
    if (!isBlockingNewLanes(Objects.requireNonNull(queueOperations.scheduler().front(queue)))) {
      return false;
    }
    List<InFlightMessage> all =
        queueOperations.scheduler().peekFirstMessages(queue, Integer.MAX_VALUE, Long.MAX_VALUE);
    resendRemaining(
        queue,
        all.stream().takeWhile(OutOfTurnResender::isBlockingNewLanes).toList().iterator(),
        pauseOnFailure);
    return true;
  }

  private static boolean isBlockingNewLanes(InFlightMessage message) {
    return message.outOfTurn && !message.isDone() && message.lane.delaysNewLanes(message);
  }

  /** Sends the messages one at a time, so that none overtakes another whose copy is refused. */
  private void resendRemaining(
      KeyQueue queue, Iterator<InFlightMessage> remainingMessages, Duration pauseOnFailure) {
    InFlightMessage message = remainingMessages.hasNext() ? remainingMessages.next() : null;
    if (message == null || !message.tryBeginWork()) {
      queueOperations.schedule(queue);
      return;
    }
    queueOperations.runStepAfterSend(
        queue,
        sendCopy(message.message),
        failure -> {
          if (failure == null) {
            message.finish(ProcessingOutcome.RESENT);
            queueOperations.scheduler().removeFront(queue);
            resendRemaining(queue, remainingMessages, pauseOnFailure);
          } else {
            queueOperations.pause(queue, message, pauseOnFailure);
          }
          SafeLogging.run(() -> logResend(message, failure));
        });
  }

  private CompletableFuture<?> sendCopy(Received message) {
    try {
      return getOrOpenProducer().send(toReplayCopy(message));
    } catch (RuntimeException | Error failure) {
      return CompletableFuture.failedFuture(failure);
    }
  }

  /**
   * Copies a message as a replay for this group. It keeps the stamp of the first sender, which a
   * version guard needs.
   */
  private Message toReplayCopy(Received message) {
    Map<String, String> headers = new LinkedHashMap<>();
    headers.put(DeadLetterHeaders.REPLAY_RUN, LANE_GROWTH_REPLAY_ID);
    headers.put(DeadLetterHeaders.REPLAY_FOR, group + " " + LANE_GROWTH_REPLAY_ID);
    if (!message.headers().containsKey(DeadLetterHeaders.REPLAYS)) {
      headers.put(DeadLetterHeaders.REPLAYS, "0");
      message
          .stamp()
          .ifPresent(
              first -> headers.put(DeadLetterHeaders.REPLAYED_STAMP, StampCodec.write(first)));
    }
    return AppendOrigin.passOn(message, Message.copyOf(message, message.topic()).headers(headers));
  }

  private synchronized ReliableProducer getOrOpenProducer() {
    if (closed) {
      throw new IllegalStateException("The consumer is closed");
    }
    if (producer == null) {
      producer =
          ProducerInternals.of(new ProducerBuilder(broker, TopicSpec.replayGroup(group)))
              .openWithoutFailureLog();
    }
    return producer;
  }

  private void logResend(InFlightMessage message, @Nullable Throwable failure) {
    if (failure == null && throttledLog.allows("sent")) {
      log.info(
          "{} is out of turn, and new lanes waited for it: it was sent again for group {}"
              + ThrottledLog.NOTICE,
          message.describeForLog(),
          group);
    } else if (failure != null) {
      throttledLog.warn(
          "{} is out of turn, and new lanes wait until group {} can send it to its topic again."
              + " Check that the consumer may write there",
          message.describeForLog(),
          group,
          failure);
    }
  }

  /** Gives up copies in flight: their originals were not acknowledged, and are redelivered. */
  public void close() {
    ReliableProducer opened;
    synchronized (this) {
      closed = true;
      opened = producer;
    }
    if (opened != null) {
      opened.close(Duration.ZERO);
    }
  }
}
