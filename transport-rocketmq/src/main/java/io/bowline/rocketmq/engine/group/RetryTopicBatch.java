// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.group;

import io.bowline.rocketmq.engine.message.RocketDelivery;
import io.bowline.transport.Delivery;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;

/**
 * Consecutive messages of a retry topic, from their receipt to their acceptance. The polling thread
 * hands them out and settles them; the {@link RetryTopicReader} waits for that. Thread-safe.
 */
public final class RetryTopicBatch {
  private enum DeliveryState {
    WAITING,
    DELIVERED,
    ACCEPTED
  }

  private static final class BatchEntry {
    final RocketDelivery delivery;
    DeliveryState state = DeliveryState.WAITING;

    BatchEntry(RocketDelivery delivery) {
      this.delivery = delivery;
    }
  }

  private final List<BatchEntry> entries;
  private boolean abandoned;

  RetryTopicBatch(List<RocketDelivery> deliveries) {
    entries = deliveries.stream().map(BatchEntry::new).toList();
  }

  /** Returns the messages whose lanes have room, oldest first, and marks them as handed out. */
  public synchronized List<Delivery> handOut(int max, IntUnaryOperator capacityOfLane) {
    List<Delivery> next = new ArrayList<>();
    Map<Integer, Integer> due = new HashMap<>();
    for (BatchEntry entry : entries) {
      int lane = entry.delivery.lane();
      if (next.size() < max
          && entry.state == DeliveryState.WAITING
          && due.merge(lane, 1, Integer::sum) <= capacityOfLane.applyAsInt(lane)) {
        entry.state = DeliveryState.DELIVERED;
        next.add(entry.delivery);
      }
    }
    return next;
  }

  /** Whether a message whose lane has room waits to be handed out. */
  public synchronized boolean hasNext(IntUnaryOperator capacityOfLane) {
    return entries.stream()
        .anyMatch(entry ->
            entry.state == DeliveryState.WAITING
                && capacityOfLane.applyAsInt(entry.delivery.lane()) > 0);
  }

  /** Whether the batch has a message of this lane that is not accepted. */
  public synchronized boolean hasUnacceptedInLane(int lane) {
    return entries.stream()
        .anyMatch(entry -> entry.state != DeliveryState.ACCEPTED && entry.delivery.lane() == lane);
  }

  /**
   * Marks a delivery as accepted. Returns false if it is not an unsettled delivery of this batch.
   */
  public synchronized boolean accept(Delivery delivery) {
    for (BatchEntry entry : entries) {
      if (isUnsettled(entry, delivery)) {
        entry.state = DeliveryState.ACCEPTED;
        notifyAll();
        return true;
      }
    }
    return false;
  }

  private boolean isUnsettled(BatchEntry entry, Delivery delivery) {
    return !abandoned && entry.state == DeliveryState.DELIVERED && entry.delivery.equals(delivery);
  }

  /**
   * Gives up this batch because the member is closing: no further delivery can be accepted, and the
   * thread that waits for that is woken.
   */
  synchronized void abandon() {
    abandoned = true;
    notifyAll();
  }

  /**
   * Waits until more than {@code knownPrefixLength} messages are accepted without a gap from the
   * first on, the batch is abandoned, or the time is over.
   *
   * @return how many are accepted without a gap
   */
  synchronized int awaitLongerAcceptedPrefix(int knownPrefixLength, Duration timeout)
      throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    while (acceptedPrefixLength() <= knownPrefixLength
        && !abandoned
        && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
    return acceptedPrefixLength();
  }

  private int acceptedPrefixLength() {
    return (int) entries.stream().takeWhile(entry -> entry.state == DeliveryState.ACCEPTED).count();
  }
}
