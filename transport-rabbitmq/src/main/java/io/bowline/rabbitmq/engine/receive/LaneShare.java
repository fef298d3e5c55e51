// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.Backoff;
import io.bowline.rabbitmq.engine.connect.RabbitVerdicts;
import io.bowline.rabbitmq.engine.connect.Signal;
import io.bowline.rabbitmq.engine.connect.SupervisedConnection;
import io.bowline.rabbitmq.engine.receive.ConsumeChannel.ConsumeTarget;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The lanes of one channel. They are released together, because only closing the channel returns a
 * queue's messages in their order. Confined to the polling thread, or to one for which that waits.
 */
final class LaneShare {
  private final ConsumeTarget target;
  private final List<Integer> lanes;
  private final Signal signal;
  private final PrefetchLimit limit;
  private final DeliveryLimits deliveryLimits;
  private final QueueProbe probe;
  private final Set<Integer> assigned = new TreeSet<>();
  private final Backoff backoff = consumeBackoff();
  private @Nullable ConsumeChannel channel;

  /** Why the last channel ended or could not be opened; null once one is open. */
  private @Nullable String failure;

  private boolean handedOver;

  /** Which lanes a member keeps when it has received one too many, starting with the first. */
  enum Claim {
    /**
     * Moving the lane would count another delivery for messages that could not be finished before.
     */
    REDELIVERED,
    ESTABLISHED,
    /**
     * The lane has just come from another member. If it is passed on, it soon reaches the member
     * that lacks it, and disturbs no other lane.
     */
    NEW,
    /** The lane has delivered nothing, and may belong to a member that started at the same time. */
    ASSUMED
  }

  LaneShare(
      ConsumeTarget target,
      List<Integer> lanes,
      SupervisedConnection consuming,
      Signal signal,
      PrefetchLimit limit,
      DeliveryLimits deliveryLimits) {
    this.deliveryLimits = deliveryLimits;
    this.target = target;
    this.lanes = lanes;
    this.signal = signal;
    this.limit = limit;
    this.probe =
        new QueueProbe(consuming, lanes.stream().map(target::queue).toList(), signal::ring);
  }

  /** The channel, if it is open. */
  @Nullable ConsumeChannel channel() {
    ConsumeChannel current = channel;
    return current == null || current.ended() != null ? null : current;
  }

  /**
   * Whether a channel may be opened now. One that has ended must be {@linkplain #drop dropped}
   * first: it may still be open at the broker, where it keeps the queue from every other consumer.
   */
  boolean isWaiting() {
    return channel == null && backoff.isOver(System.nanoTime()) && probe.isOver();
  }

  void open(Connection connection) throws IOException {
    try {
      channel = ConsumeChannel.open(connection, target, lanes, signal, limit);
      failure = null;
      backoff.reset();
    } catch (IOException | ShutdownSignalException e) {
      failure = RabbitVerdicts.describe(e);
      if (!probe.failed(e)) {
        backoff.failed(System.nanoTime());
        throw e;
      }
    }
  }

  /** Why the channel ended, or null if it did not, or was dropped already. */
  @Nullable String ended() {
    return channel == null ? null : channel.ended();
  }

  /** Why this share's lanes are not consumed; null if they are, or were given up in order. */
  @Nullable String failure() {
    return failure;
  }

  List<Integer> lanes() {
    return lanes;
  }

  /** The lanes whose queues the channel knows to have been deleted. */
  Set<Integer> deleted() {
    return channel == null ? Set.of() : channel.deleted();
  }

  /** Drops an ended channel, and returns its lanes that belonged to this member. */
  Set<Integer> drop(String why) {
    ConsumeChannel last = channel;
    if (last != null) {
      failure = why;
      last.giveUp(why);
      deliveryLimits.returned(last.returned(), Map.of());
    }
    return forget();
  }

  /** Releases all lanes in order; false if the broker did not answer. */
  boolean leave() {
    probe.close();
    ConsumeChannel current = channel();
    if (current == null) {
      drop("left");
      return true;
    }
    forget();
    return current.leave(deliveryLimits);
  }

  private Set<Integer> forget() {
    Set<Integer> before = new TreeSet<>(assigned);
    assigned.clear();
    channel = null;
    handedOver = false;
    return before;
  }

  /**
   * Records that a lane has delivered a message, and so belongs to this member; returns whether
   * that is new.
   */
  boolean assign(int lane) {
    if (assigned.isEmpty()) {
      handedOver = channel != null && !channel.cameFirst();
    }
    return assigned.add(lane);
  }

  /** Whether these lanes came from another member since the last call of {@link #compared}. */
  boolean isNew() {
    return handedOver;
  }

  void compared() {
    handedOver = false;
  }

  Claim claim() {
    if (assigned.isEmpty()) {
      return Claim.ASSUMED;
    }
    if (channel != null && channel.holdsRedeliveries()) {
      return Claim.REDELIVERED;
    }
    return handedOver ? Claim.NEW : Claim.ESTABLISHED;
  }

  /** The lanes known to belong to this member. */
  Set<Integer> assigned() {
    return assigned;
  }

  /** How many lanes belong to this member, or probably do. */
  int heldLanes() {
    ConsumeChannel current = channel();
    return current != null && current.cameFirst() ? lanes.size() : assigned.size();
  }

  /** Whether the lane belongs to this member, or probably does. */
  boolean isHeld() {
    ConsumeChannel current = channel();
    return current != null && (!assigned.isEmpty() || current.cameFirst());
  }

  /**
   * The backoff between attempts to consume. Each may wait for an answer, during which no lane is
   * polled.
   */
  static Backoff consumeBackoff() {
    return Backoff.doubling(Duration.ofMillis(500), Duration.ofSeconds(32));
  }
}
