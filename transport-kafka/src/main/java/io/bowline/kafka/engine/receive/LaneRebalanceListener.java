// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.transport.LaneListener;
import io.bowline.transport.Loss;
import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the client's rebalances as events of lanes. If partitions are revoked, the caller settles
 * its messages, and they are committed before the lanes are dropped. If partitions are lost, the
 * lanes are dropped first and nothing is committed, since another member may own them. Called on
 * the polling thread, from inside the client's poll or close.
 *
 * <p>A member that is leaving has given up its lanes before the client knows, and reports nothing
 * more. It only takes part in rebalances to commit.
 */
final class LaneRebalanceListener implements ConsumerRebalanceListener {
  private static final Logger LOG = LoggerFactory.getLogger(LaneRebalanceListener.class);

  private final KafkaSubscription subscription;
  private final LaneListener listener;
  private final String topicAndGroup;
  private boolean inListener;
  private boolean leavingGroup;
  private long leaveDeadlineNanos;

  LaneRebalanceListener(
      KafkaSubscription subscription, LaneListener listener, String topicAndGroup) {
    this.subscription = subscription;
    this.listener = listener;
    this.topicAndGroup = topicAndGroup;
  }

  /** Whether a rebalance is running, so that the client cannot be polled. */
  boolean isInProgress() {
    return inListener;
  }

  /** The subscription is closing: lets the caller settle its messages, and starts the timeout. */
  void beginLeavingGroup() {
    Set<Integer> lanes = new TreeSet<>(subscription.assignedLanes());
    if (!lanes.isEmpty()) {
      notifyListener(() -> listener.revoking(lanes));
    }
    leavingGroup = true;
    leaveDeadlineNanos = System.nanoTime() + subscription.brokerTimeout().toNanos();
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
    Set<Integer> lanes = toLanes(partitions);
    if (leavingGroup) {
      subscription.onAssignedWhileClosing(lanes);
      subscription.commitFinalOffsets(remainingTimeout()); // this poll may begin another rebalance
      return;
    }
    subscription.onAssigned(lanes);
    if (!lanes.isEmpty()) {
      notifyListener(() -> listener.assigned(lanes));
    }
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    Set<Integer> lanes = toAssignedLanes(partitions);
    if (!lanes.isEmpty()) {
      notifyListener(() -> listener.revoking(lanes));
      subscription.commitFinalOffsets(remainingTimeout());
      subscription.dropLanes(lanes);
    }
  }

  @Override
  public void onPartitionsLost(Collection<TopicPartition> partitions) {
    Set<Integer> lanes = toAssignedLanes(partitions);
    if (!lanes.isEmpty()) {
      LOG.warn(
          "{}: lanes {} lost: this member did not poll or answer in time (max.poll.interval.ms,"
              + " session.timeout.ms), or the broker forgot it. Their messages will be redelivered",
          topicAndGroup,
          lanes);
      subscription.onLanesLost(lanes);
      notifyListener(() -> listener.lost(lanes));
    }
  }

  /**
   * Reports a lane as lost and assigned again after its log was truncated, since its earlier
   * deliveries can no longer be settled.
   */
  void reportLaneRestart(int lane) {
    notifyListener(() -> listener.lost(Set.of(lane)));
    notifyListener(() -> listener.assigned(Set.of(lane)));
  }

  /**
   * Reports lanes as lost after their topic was deleted, since their deliveries can no longer be
   * settled.
   */
  void reportTopicDeleted(Set<Integer> lanes) {
    if (!lanes.isEmpty()) {
      notifyListener(() -> listener.lost(lanes));
    }
  }

  void reportLoss(Loss loss) {
    notifyListener(() -> listener.missed(loss));
  }

  /** The longest wait for the broker: what is left of the timeout if the member is leaving. */
  Duration remainingTimeout() {
    return leavingGroup
        ? Duration.ofNanos(Math.max(0, leaveDeadlineNanos - System.nanoTime()))
        : subscription.brokerTimeout();
  }

  private void notifyListener(Runnable event) {
    if (leavingGroup) {
      return;
    }
    inListener = true;
    try {
      event.run();
    } catch (RuntimeException e) {
      // An exception of the listener would make the client fail the whole poll.
      LOG.error("{}: the lane listener failed", topicAndGroup, e);
    } finally {
      inListener = false;
    }
  }

  /**
   * Keeps only the lanes that the subscription holds: a client that is being replaced still revokes
   * the lanes of its deleted topic.
   */
  private Set<Integer> toAssignedLanes(Collection<TopicPartition> partitions) {
    Set<Integer> lanes = toLanes(partitions);
    lanes.retainAll(subscription.assignedLanes());
    return lanes;
  }

  private static Set<Integer> toLanes(Collection<TopicPartition> partitions) {
    Set<Integer> lanes = new TreeSet<>();
    partitions.forEach(partition -> lanes.add(partition.partition()));
    return lanes;
  }
}
