// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.ChangeSignal;
import io.bowline.rabbitmq.engine.receive.ConsumeChannel.ConsumeTarget;
import io.bowline.rabbitmq.engine.receive.DeliveryLimitLossReporter.RequeuedMessages;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Checks by counting whether the messages that a closing channel requeues arrive in their queues.
 * Missing ones reveal a delivery limit that AMQP does not report. This works only for the sole
 * member of a group, since another member would consume them. Messages that are published meanwhile
 * can hide a loss, but never cause a false report.
 */
final class RequeueLossCheck {
  /** The longest wait until the queues have noticed the end of the channel. */
  private static final Duration MAX_REQUEUE_WAIT = Duration.ofSeconds(3);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  /** If a quorum queue does not answer within this time, the broker reports it as empty. */
  private static final Duration QUEUE_ANSWER_TIMEOUT = Duration.ofMillis(250);

  private final Connection connection;
  private final ConsumeTarget target;

  /**
   * For each lane, the fewest ready messages that its queue must have if no requeued message was
   * dropped.
   */
  private final Map<Integer, Long> expectedReadyByLane = new HashMap<>();

  private RequeueLossCheck(Connection connection, ConsumeTarget target) {
    this.connection = connection;
    this.target = target;
  }

  /**
   * Records how many messages each queue must have after the requeue. Called before the channel is
   * closed, after its acknowledgements have taken effect.
   */
  static RequeueLossCheck countBeforeClose(
      Channel closing, ConsumeTarget target, List<RequeuedMessages> returned) throws IOException {
    RequeueLossCheck check = new RequeueLossCheck(closing.getConnection(), target);
    if (!returned.isEmpty()
        && target.hasOneConsumerPerLane()
        && GroupMemberCounter.isAlone(closing, target.membersQueue())) {
      for (RequeuedMessages lane : returned) {
        long ready = closing.messageCount(target.queue(lane.lane()));
        check.expectedReadyByLane.put(lane.lane(), ready + lane.messageCount());
      }
    }
    return check;
  }

  /** How many messages are missing, for the lanes in which that could be counted. */
  Map<Integer, Long> awaitMissingCountsByLane() {
    Map<Integer, Long> missing = new HashMap<>();
    if (expectedReadyByLane.isEmpty()) {
      return missing;
    }
    long end = System.nanoTime() + MAX_REQUEUE_WAIT.toNanos();
    try {
      Channel asking = AmqpChannels.open(connection);
      try {
        for (Map.Entry<Integer, Long> lane : expectedReadyByLane.entrySet()) {
          awaitReadyCount(asking, target.queue(lane.getKey()), end)
              .ifPresent(ready -> missing.put(lane.getKey(), Math.max(0, lane.getValue() - ready)));
        }
      } finally {
        AmqpChannels.abort(asking);
      }
    } catch (IOException | ShutdownSignalException _) {
      // Lanes that could not be counted are judged by their known delivery limits.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    return missing;
  }

  /** The ready messages once the queue has no consumer; empty if it still has one at the end. */
  private static OptionalLong awaitReadyCount(
      Channel requestChannel, String queue, long deadlineNanos)
      throws IOException, InterruptedException {
    do {
      long start = System.nanoTime();
      AMQP.Queue.DeclareOk seen = requestChannel.queueDeclarePassive(queue);
      boolean real =
          seen.getMessageCount() > 0 || System.nanoTime() - start < QUEUE_ANSWER_TIMEOUT.toNanos();
      if (seen.getConsumerCount() == 0 && real) {
        return OptionalLong.of(seen.getMessageCount());
      }
      if (!new ChangeSignal().awaitSignalAfter(0, POLL_INTERVAL.toNanos())) {
        // No event reports the consumer's end.
        throw new InterruptedException();
      }
    } while (System.nanoTime() - deadlineNanos < 0);
    return OptionalLong.empty();
  }
}
