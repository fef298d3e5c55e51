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
final class Rebalances implements ConsumerRebalanceListener {
  private static final Logger LOG = LoggerFactory.getLogger(Rebalances.class);

  private final KafkaSubscription subscription;
  private final LaneListener listener;
  private final String who;
  private boolean running;
  private boolean leaving;
  private long leaveBy;

  Rebalances(KafkaSubscription subscription, LaneListener listener, String who) {
    this.subscription = subscription;
    this.listener = listener;
    this.who = who;
  }

  /** Whether a rebalance is running, so that the client cannot be polled. */
  boolean running() {
    return running;
  }

  /** The subscription is closing: lets the caller settle its messages, and starts the timeout. */
  void leave() {
    Set<Integer> lanes = new TreeSet<>(subscription.held());
    if (!lanes.isEmpty()) {
      report(() -> listener.revoking(lanes));
    }
    leaving = true;
    leaveBy = System.nanoTime() + subscription.patience().toNanos();
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
    Set<Integer> lanes = lanes(partitions);
    if (leaving) {
      subscription.ignore(lanes);
      subscription.commitLast(patience()); // this poll may begin another rebalance
      return;
    }
    subscription.take(lanes);
    if (!lanes.isEmpty()) {
      report(() -> listener.assigned(lanes));
    }
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    Set<Integer> lanes = held(partitions);
    if (!lanes.isEmpty()) {
      report(() -> listener.revoking(lanes));
      subscription.commitLast(patience());
      subscription.drop(lanes);
    }
  }

  @Override
  public void onPartitionsLost(Collection<TopicPartition> partitions) {
    Set<Integer> lanes = held(partitions);
    if (!lanes.isEmpty()) {
      LOG.warn(
          "{}: lanes {} lost: this member did not poll or answer in time (max.poll.interval.ms,"
              + " session.timeout.ms), or the broker forgot it. Their messages will be redelivered",
          who,
          lanes);
      subscription.lose(lanes);
      report(() -> listener.lost(lanes));
    }
  }

  /** The log of a lane was cut back: deliveries from it are void, and a new assignment begins. */
  void startOver(int lane) {
    report(() -> listener.lost(Set.of(lane)));
    report(() -> listener.assigned(Set.of(lane)));
  }

  /** The topic of these lanes was deleted: deliveries from it are void. */
  void deleted(Set<Integer> lanes) {
    if (!lanes.isEmpty()) {
      report(() -> listener.lost(lanes));
    }
  }

  void missed(Loss loss) {
    report(() -> listener.missed(loss));
  }

  /** The longest wait for the broker: what is left of the timeout if the member is leaving. */
  Duration patience() {
    return leaving
        ? Duration.ofNanos(Math.max(0, leaveBy - System.nanoTime()))
        : subscription.patience();
  }

  private void report(Runnable event) {
    if (leaving) {
      return;
    }
    running = true;
    try {
      event.run();
    } catch (RuntimeException e) {
      // An exception of the listener would make the client fail the whole poll.
      LOG.error("{}: the lane listener failed", who, e);
    } finally {
      running = false;
    }
  }

  /**
   * Keeps only the lanes that the subscription holds: a client that is being replaced still revokes
   * the lanes of its deleted topic.
   */
  private Set<Integer> held(Collection<TopicPartition> partitions) {
    Set<Integer> lanes = lanes(partitions);
    lanes.retainAll(subscription.held());
    return lanes;
  }

  private static Set<Integer> lanes(Collection<TopicPartition> partitions) {
    Set<Integer> lanes = new TreeSet<>();
    partitions.forEach(partition -> lanes.add(partition.partition()));
    return lanes;
  }
}
