// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * One send until its result. It waits until just before its first byte is written, is then in
 * flight, and is finally answered. Only while it waits is it proven that the broker does not have
 * it. Thread-safe.
 */
final class Publication {
  private static final AtomicIntegerFieldUpdater<Publication> STATE =
      AtomicIntegerFieldUpdater.newUpdater(Publication.class, "state");
  private static final int WAITING = 0;
  private static final int IN_FLIGHT = 1;
  private static final int ANSWERED = 2;

  private final Outgoing message;
  private final long came;
  private final long deadline;
  private final Outstanding outstanding;
  private final CompletableFuture<Receipt> outcome = new CompletableFuture<>();
  private volatile int state = WAITING;
  private @Nullable Returned returned;

  /** Why the broker returned a message. */
  record Returned(int code, String text) {}

  /** A send that {@code outstanding} accepted, at this time of {@link System#nanoTime}. */
  Publication(Outgoing message, long now, long patience, Outstanding outstanding) {
    this.message = message;
    this.came = now;
    this.deadline = now + patience;
    this.outstanding = outstanding;
  }

  Outgoing message() {
    return message;
  }

  /** Whether it was added no later than the time given for its lane, if there is one. */
  boolean cameBefore(Map<TopicLane, Long> moments) {
    Long moment = moments.get(TopicLane.of(this));
    return moment != null && came - moment <= 0;
  }

  boolean isLate(long now) {
    return now - deadline >= 0;
  }

  CompletableFuture<Receipt> outcome() {
    return outcome;
  }

  /** Marks it as in flight, before its first byte; false if it was answered while it waited. */
  boolean begin() {
    return STATE.compareAndSet(this, WAITING, IN_FLIGHT);
  }

  /** Records a return, on the thread that reads the confirm afterwards. */
  void giveBack(Returned why) {
    returned = why;
  }

  @Nullable Returned returned() {
    return returned;
  }

  void confirm() {
    if (leave(STATE.getAndSet(this, ANSWERED))) {
      outcome.complete(new Receipt(message.messageId(), message.topic(), message.lane(), ""));
    }
  }

  void fail(TransportException failure) {
    if (leave(STATE.getAndSet(this, ANSWERED))) {
      outcome.completeExceptionally(failure);
    }
  }

  /** Fails it if it was not written yet, and returns whether it did. */
  boolean failWaiting(TransportException failure) {
    boolean waited = state == WAITING && STATE.compareAndSet(this, WAITING, ANSWERED);
    if (waited && leave(WAITING)) {
      outcome.completeExceptionally(failure);
    }
    return waited;
  }

  /** Does not use the future's state, because the caller may cancel the future. */
  private boolean leave(int before) {
    if (before == ANSWERED) {
      return false;
    }
    outstanding.leave(message.body().length);
    return true;
  }
}
