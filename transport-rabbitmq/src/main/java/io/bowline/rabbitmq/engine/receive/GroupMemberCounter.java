// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.Backoff;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.ChangeSignal;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.connect.ReconnectingConnection;
import io.bowline.transport.TransportException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Counts the members of a group. A queue with a single active consumer does not report how many
 * others wait. So each member also consumes a queue that never contains a message, and the number
 * of its consumers is the number of members, including recently crashed ones. Confined to the
 * polling thread; its updates never wait for an answer.
 */
final class GroupMemberCounter {
  private static final long COUNT_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();
  private static final int MAX_COUNT_TRIES = 4;

  private final String membersQueue;
  private final QueueAvailabilityProbe probe;
  private final Backoff joinBackoff = ChannelLaneSet.consumeBackoff();
  private @Nullable Channel channel;
  private @Nullable CompletableFuture<Integer> pendingMemberCount;
  private @Nullable String joinFailure;
  private long lastRequestNanos;

  GroupMemberCounter(String membersQueue, ReconnectingConnection consuming, ChangeSignal signal) {
    this.membersQueue = membersQueue;
    this.probe = new QueueAvailabilityProbe(consuming, List.of(membersQueue), signal::signalAll);
  }

  /**
   * Whether this member is the only one of its group, judged by the consumers of the group's
   * member-counting queue. Waits for the broker. Each member consumes that queue before it consumes
   * a lane.
   */
  static boolean isAlone(Channel requestChannel, String queue) throws IOException {
    long members = 0;
    // A quorum queue that answers late is reported without consumers.
    for (int tries = 0; members == 0 && tries < MAX_COUNT_TRIES; tries++) {
      members = requestChannel.consumerCount(queue);
    }
    return members == 1;
  }

  /** Whether this queue is known to have several consumers; waits for the answer. */
  static boolean hasSeveralConsumers(Connection connection, String queue) {
    try {
      Channel asking = AmqpChannels.open(connection);
      try {
        return asking.consumerCount(queue) > 1;
      } finally {
        AmqpChannels.abort(asking);
      }
    } catch (IOException | ShutdownSignalException | TransportException _) {
      return false;
    }
  }

  /**
   * Whether this member does not yet consume the queue that counts the group's members, and may try
   * now.
   */
  boolean isReadyToJoin() {
    Channel last = channel;
    return (last == null || !last.isOpen())
        && joinBackoff.isWaitOver(System.nanoTime())
        && probe.canConsume();
  }

  /** Why the last attempt to join was refused; null if it was not. */
  @Nullable String joinFailure() {
    return joinFailure;
  }

  /** Starts to consume the queue of members, unless this member already does or must still wait. */
  void join(Connection connection) throws IOException {
    if (!isReadyToJoin()) {
      return;
    }
    joinFailure = null;
    Channel joining = null;
    try {
      joining = AmqpChannels.open(connection);
      joining.basicConsume(membersQueue, true, (_, _) -> {}, _ -> {});
    } catch (IOException | RuntimeException e) {
      if (joining != null) {
        AmqpChannels.abort(joining);
      }
      joinFailure = RabbitErrorClassifier.describe(e) + " (queue " + membersQueue + ")";
      if (probe.startIfConnectionEnded(e)) {
        return;
      }
      joinBackoff.recordFailure(System.nanoTime());
      throw e;
    }
    joinBackoff.reset();
    pendingMemberCount = null;
    channel = joining;
  }

  /**
   * The number of members if a new answer has arrived, else 0; repeats the request at intervals.
   */
  int pollMemberCount() {
    CompletableFuture<Integer> waiting = pendingMemberCount;
    if (waiting != null && waiting.isDone()) {
      pendingMemberCount = null;
      return waiting.exceptionally(_ -> 0).join();
    }
    Channel current = channel;
    long now = System.nanoTime();
    if (waiting == null && current != null && now - lastRequestNanos > COUNT_INTERVAL_NANOS) {
      lastRequestNanos = now;
      pendingMemberCount = requestMemberCount(current);
    }
    return 0;
  }

  private @Nullable CompletableFuture<Integer> requestMemberCount(Channel current) {
    try {
      return current
          .asyncCompletableRpc(
              new AMQP.Queue.Declare.Builder().queue(membersQueue).passive().build())
          .thenApply(command ->
              command.getMethod() instanceof AMQP.Queue.DeclareOk counted
                  ? counted.getConsumerCount()
                  : 0);
    } catch (IOException | AlreadyClosedException _) {
      // The connection has ended, which the lanes' channels notice too.
      return null;
    }
  }

  void leave() {
    probe.close();
    Channel last = channel;
    channel = null;
    if (last != null) {
      AmqpChannels.abortInBackground(last);
    }
  }
}
