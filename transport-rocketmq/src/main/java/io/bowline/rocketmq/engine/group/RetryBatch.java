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
 * hands them out and settles them; the {@link RetryReader} waits for that. Thread-safe.
 */
public final class RetryBatch {
  private enum State {
    WAITING,
    OUT,
    ACCEPTED
  }

  private static final class Entry {
    RocketDelivery delivery;
    State state = State.WAITING;
    long readyAt;

    Entry(RocketDelivery delivery, long now) {
      this.delivery = delivery;
      readyAt = now;
    }
  }

  private final List<Entry> entries;
  private boolean abandoned;

  RetryBatch(List<RocketDelivery> deliveries, long now) {
    entries = deliveries.stream().map(each -> new Entry(each, now)).toList();
  }

  /**
   * Returns the messages that are due and have room, oldest first, and marks them as handed out.
   */
  public synchronized List<Delivery> next(int max, IntUnaryOperator room, long now) {
    List<Delivery> next = new ArrayList<>();
    Map<Integer, Integer> due = new HashMap<>();
    for (Entry entry : entries) {
      int lane = entry.delivery.lane();
      if (next.size() < max
          && entry.state == State.WAITING
          && now - entry.readyAt >= 0
          && due.merge(lane, 1, Integer::sum) <= room.applyAsInt(lane)) {
        entry.state = State.OUT;
        next.add(entry.delivery);
      }
    }
    return next;
  }

  /**
   * The time until a message with room is due, in nanoseconds; the largest number if none waits.
   */
  public synchronized long untilReady(IntUnaryOperator room, long now) {
    return entries.stream()
        .filter(entry -> entry.state == State.WAITING && room.applyAsInt(entry.delivery.lane()) > 0)
        .mapToLong(entry -> Math.max(0, entry.readyAt - now))
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /** Whether it has a message of this lane that is not accepted. */
  public synchronized boolean waitsFor(int lane) {
    return entries.stream()
        .anyMatch(entry -> entry.state != State.ACCEPTED && entry.delivery.lane() == lane);
  }

  /** False if this is not an unsettled delivery of this batch. */
  public synchronized boolean accept(Delivery delivery) {
    for (Entry entry : entries) {
      if (isOut(entry, delivery)) {
        entry.state = State.ACCEPTED;
        notifyAll();
        return true;
      }
    }
    return false;
  }

  /** False if this is not an unsettled delivery of this batch. */
  public synchronized boolean release(Delivery delivery, long readyAt) {
    for (Entry entry : entries) {
      if (isOut(entry, delivery)) {
        entry.delivery = entry.delivery.again();
        entry.state = State.WAITING;
        entry.readyAt = readyAt;
        return true;
      }
    }
    return false;
  }

  private boolean isOut(Entry entry, Delivery delivery) {
    return !abandoned && entry.state == State.OUT && entry.delivery.equals(delivery);
  }

  /** The member leaves: nothing more is settled. */
  synchronized void abandon() {
    abandoned = true;
    notifyAll();
  }

  /**
   * Waits until more than {@code known} messages are accepted without a gap from the first on, the
   * batch is abandoned, or the time is over.
   *
   * @return how many are accepted without a gap
   */
  synchronized int awaitAccepted(int known, Duration timeout) throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    while (accepted() <= known && !abandoned && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
    return accepted();
  }

  private int accepted() {
    return (int) entries.stream().takeWhile(entry -> entry.state == State.ACCEPTED).count();
  }
}
