// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.ReconnectingConnection;
import io.bowline.rabbitmq.engine.receive.ConsumeChannel.ConsumeTarget;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.QueueInspection;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Proves that lanes are empty, without the management API. The broker counts their ready messages,
 * and then the polling thread says what this member holds. Thread-safe.
 */
final class EmptyLaneCheck implements QueueInspection.Member {
  /** A message that had left its queue before the count has arrived after this time. */
  private static final Duration DELIVERY_TIME = Duration.ofSeconds(1);

  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(10);

  private final ConsumeTarget target;
  private final ReconnectingConnection consuming;
  private volatile @Nullable Question question;
  private volatile boolean closed;

  private record Question(
      Set<Integer> lanes,
      boolean isOnlyMember,
      long sinceNanos,
      long dueNanos,
      CompletableFuture<Set<Integer>> answer) {}

  EmptyLaneCheck(ConsumeTarget target, ReconnectingConnection consuming) {
    this.target = target;
    this.consuming = consuming;
  }

  @Override
  public Set<Integer> findEmptyLanes() {
    if (closed || !target.hasOneConsumerPerLane()) {
      return Set.of();
    }
    try {
      Connection connection = consuming.awaitOpen(Duration.ZERO).orElse(null);
      if (connection == null) {
        return Set.of();
      }
      Question asked = countReadyMessages(connection);
      question = asked;
      return asked
          .answer
          .completeOnTimeout(Set.of(), ANSWER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
          .join();
    } catch (IOException | ShutdownSignalException | TransportException _) {
      return Set.of();
    }
  }

  /** Asks on the connection that consumes, so that no delivery is still in its buffers. */
  private Question countReadyMessages(Connection connection) throws IOException {
    long since = System.nanoTime();
    Channel channel = AmqpChannels.open(connection);
    try {
      boolean isOnlyMember = GroupMemberCounter.isAlone(channel, target.membersQueue());
      Set<Integer> lanes = new HashSet<>();
      for (int lane = 0; lane < target.lanes(); lane++) {
        AMQP.Queue.DeclareOk queue = channel.queueDeclarePassive(target.queue(lane));
        // A queue that answers late is reported as empty and without consumers.
        if (queue.getMessageCount() == 0 && queue.getConsumerCount() > 0) {
          lanes.add(lane);
        }
      }
      long due = System.nanoTime() + DELIVERY_TIME.toNanos();
      return new Question(lanes, isOnlyMember, since, due, new CompletableFuture<>());
    } finally {
      AmqpChannels.abort(channel);
    }
  }

  /** Called by the polling thread. */
  void answerIfDue(SubscriptionChannels channels) {
    Question asked = question;
    if (asked != null && !asked.answer.isDone() && System.nanoTime() - asked.dueNanos >= 0) {
      asked.answer.complete(
          asked.lanes.stream()
              .filter(lane -> isOwnAndEmpty(channels.laneSetOf(lane), lane, asked))
              .collect(Collectors.toSet()));
    }
  }

  private static boolean isOwnAndEmpty(ChannelLaneSet laneSet, int lane, Question asked) {
    ConsumeChannel channel = laneSet.channel();
    return channel != null
        && (asked.isOnlyMember || laneSet.assignedLanes().contains(lane))
        && channel.isEmptySince(lane, asked.sinceNanos);
  }

  void close() {
    closed = true;
    Question asked = question;
    if (asked != null) {
      asked.answer.complete(Set.of());
    }
  }
}
