// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.Backoff;
import io.bowline.rabbitmq.engine.connect.ChangeSignal;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.connect.ReconnectingConnection;
import io.bowline.rabbitmq.engine.receive.ConsumeChannel.ConsumeTarget;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The lanes that are consumed on one AMQP channel. They are released together, because only closing
 * the channel requeues a queue's messages in their order. Confined to the polling thread, or to a
 * thread for which the polling thread waits.
 */
final class ChannelLaneSet {
  private final ConsumeTarget target;
  private final List<Integer> lanes;
  private final ChangeSignal pollWakeUp;
  private final PrefetchLimit prefetchLimit;
  private final DeliveryLimitLossReporter lossReporter;
  private final QueueAvailabilityProbe probe;
  private final Set<Integer> assignedLanes = new TreeSet<>();
  private final Backoff reopenBackoff = consumeBackoff();
  private @Nullable ConsumeChannel channel;

  /** Why the last channel ended or could not be opened; null once one is open. */
  private @Nullable String channelFailureReason;

  private boolean newlyTakenOver;

  /** How strongly a member prefers to keep a lane when it has too many, the strongest first. */
  enum KeepPriority {
    /**
     * The lane holds redelivered messages. Moving it to another member would count yet another
     * delivery for them.
     */
    REDELIVERED,
    ESTABLISHED,
    /**
     * The lane has just come from another member. Giving up this lane is preferred, since it then
     * soon reaches a member with too few lanes, and no established lane has to move.
     */
    NEW,
    /** The lane has delivered nothing, and may belong to a member that started at the same time. */
    ASSUMED
  }

  ChannelLaneSet(
      ConsumeTarget target,
      List<Integer> lanes,
      ReconnectingConnection consuming,
      ChangeSignal pollWakeUp,
      PrefetchLimit prefetchLimit,
      DeliveryLimitLossReporter lossReporter) {
    this.lossReporter = lossReporter;
    this.target = target;
    this.lanes = lanes;
    this.pollWakeUp = pollWakeUp;
    this.prefetchLimit = prefetchLimit;
    this.probe =
        new QueueAvailabilityProbe(
            consuming, lanes.stream().map(target::queue).toList(), pollWakeUp::signalAll);
  }

  /** The channel, if it is open. */
  @Nullable ConsumeChannel channel() {
    ConsumeChannel current = channel;
    return current == null || current.endReason() != null ? null : current;
  }

  /**
   * Whether a channel may be opened now. One that has ended must be {@linkplain #dropChannel
   * dropped} first: it may still be open at the broker, where it keeps the queue from every other
   * consumer.
   */
  boolean canOpenChannel() {
    return channel == null && reopenBackoff.isWaitOver(System.nanoTime()) && probe.canConsume();
  }

  void open(Connection connection) throws IOException {
    try {
      channel = ConsumeChannel.open(connection, target, lanes, pollWakeUp, prefetchLimit);
      channelFailureReason = null;
      reopenBackoff.reset();
    } catch (IOException | ShutdownSignalException e) {
      channelFailureReason = RabbitErrorClassifier.describe(e);
      if (!probe.startIfConnectionEnded(e)) {
        reopenBackoff.recordFailure(System.nanoTime());
        throw e;
      }
    }
  }

  /** Why the channel ended, or null if it did not, or was dropped already. */
  @Nullable String endReason() {
    return channel == null ? null : channel.endReason();
  }

  /**
   * Why the lanes of this channel are not consumed; null if they are consumed, or were given up
   * without a failure.
   */
  @Nullable String channelFailureReason() {
    return channelFailureReason;
  }

  List<Integer> lanes() {
    return lanes;
  }

  /** The lanes whose queues the channel knows to have been deleted. */
  Set<Integer> deletedLanes() {
    return channel == null ? Set.of() : channel.deletedLanes();
  }

  /** Drops an ended channel, and returns its lanes that belonged to this member. */
  Set<Integer> dropChannel(String why) {
    ConsumeChannel last = channel;
    if (last != null) {
      channelFailureReason = why;
      last.abort(why);
      lossReporter.onChannelEnded(last.messagesRequeuedOnClose(), Map.of());
    }
    return clearAssignment();
  }

  /**
   * Gives up this channel's lanes by sending the pending acknowledgements and closing the channel.
   * Returns false if the broker did not answer.
   */
  boolean releaseLanes() {
    probe.close();
    ConsumeChannel current = channel();
    if (current == null) {
      dropChannel("left");
      return true;
    }
    clearAssignment();
    return current.closeGracefully(lossReporter);
  }

  private Set<Integer> clearAssignment() {
    Set<Integer> before = new TreeSet<>(assignedLanes);
    assignedLanes.clear();
    channel = null;
    newlyTakenOver = false;
    return before;
  }

  /**
   * Records that a lane has delivered a message, and so belongs to this member; returns whether
   * that is new.
   */
  boolean markAssigned(int lane) {
    if (assignedLanes.isEmpty()) {
      newlyTakenOver = channel != null && !channel.isFirstConsumer();
    }
    return assignedLanes.add(lane);
  }

  /**
   * Whether these lanes came from another member since the last call of {@link
   * #clearNewlyTakenOver}.
   */
  boolean isNewlyTakenOver() {
    return newlyTakenOver;
  }

  void clearNewlyTakenOver() {
    newlyTakenOver = false;
  }

  KeepPriority keepPriority() {
    if (assignedLanes.isEmpty()) {
      return KeepPriority.ASSUMED;
    }
    if (channel != null && channel.hasRedeliveries()) {
      return KeepPriority.REDELIVERED;
    }
    return newlyTakenOver ? KeepPriority.NEW : KeepPriority.ESTABLISHED;
  }

  /** The lanes known to belong to this member. */
  Set<Integer> assignedLanes() {
    return assignedLanes;
  }

  /** How many lanes belong to this member, or probably do. */
  int probablyAssignedLaneCount() {
    ConsumeChannel current = channel();
    return current != null && current.isFirstConsumer() ? lanes.size() : assignedLanes.size();
  }

  /** Whether the lane belongs to this member, or probably does. */
  boolean isProbablyAssigned() {
    ConsumeChannel current = channel();
    return current != null && (!assignedLanes.isEmpty() || current.isFirstConsumer());
  }

  /**
   * The backoff between attempts to consume. Each may wait for an answer, during which no lane is
   * polled.
   */
  static Backoff consumeBackoff() {
    return Backoff.doubling(Duration.ofMillis(500), Duration.ofSeconds(32));
  }
}
