// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.engine.Durations;
import io.bowline.engine.Threads;
import io.bowline.transport.ConsumingConnection;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.jspecify.annotations.Nullable;

/**
 * The threads that receive, because a receive blocks for seconds. They fetch only as much as there
 * is room for, and pass it to the polling thread. Thread-safe.
 */
final class Receivers {
  private static final Duration FIRST_PAUSE = Duration.ofMillis(100);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

  /** The result of one receive. */
  record Batch(List<MessageView> views, long receivedAt) {}

  /**
   * The work of the threads.
   *
   * @param threads how many receive at the same time
   * @param batch the most messages of one receive
   * @param answerWithin the longest a receive may take
   */
  record Plan(int threads, int batch, Duration answerWithin) {}

  private final RocketMember member;
  private final Plan plan;
  private final ReceivePermits permits = new ReceivePermits();
  private final ConsumingConnection connection;

  /** Limited by the permit that each message takes. */
  private final BlockingQueue<Batch> inbox = new LinkedBlockingQueue<>();

  private final CountDownLatch stopping = new CountDownLatch(1);
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicInteger failures = new AtomicInteger();
  private volatile long failedAt = System.nanoTime();
  private volatile @Nullable TransportException broken;
  private volatile @Nullable String failure;

  Receivers(RocketMember member, Plan plan, ConsumingConnection connection) {
    this.member = member;
    this.plan = plan;
    this.connection = connection;
  }

  void start() {
    for (int i = 0; i < plan.threads; i++) {
      threads.add(Threads.start("bowline-rocketmq-receiver-" + i, this::run));
    }
  }

  /** The next batch; null if none arrives in this time. */
  @Nullable Batch next(long nanos) throws InterruptedException {
    return inbox.poll(nanos, TimeUnit.NANOSECONDS);
  }

  /** A batch that has already arrived; null if there is none. */
  @Nullable Batch next() {
    return inbox.poll();
  }

  /** Ends a wait for the next batch, by an empty one. */
  void wake() {
    inbox.add(new Batch(List.of(), System.nanoTime()));
  }

  /** See {@link ReceivePermits#allow}. */
  void allow(int more, int counted) {
    permits.allow(more, counted);
  }

  /** Why the latest receive failed; empty if it was answered. */
  Optional<String> failure() {
    return Optional.ofNullable(failure);
  }

  /** Why no more messages can arrive; null if they can. */
  @Nullable TransportException broken() {
    return broken;
  }

  /** When a receive last failed, by {@link System#nanoTime}; initially the time of creation. */
  long failedAt() {
    return failedAt;
  }

  /** Stops fetching. A running receive may still return messages, until {@link #ended}. */
  void stop() {
    stopping.countDown();
    permits.close();
    connection.answered(this);
  }

  /** Waits until no more messages can arrive; false if that took too long. */
  boolean ended(Duration within) throws InterruptedException {
    long end = System.nanoTime() + within.toNanos();
    for (Thread thread : threads) {
      long millis = TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime());
      thread.join(Math.max(1, millis));
      if (thread.isAlive()) {
        return false;
      }
    }
    return true;
  }

  private void run() {
    try {
      Duration pause = FIRST_PAUSE;
      while (stopping.getCount() > 0) {
        int wanted = permits.take(plan.batch);
        if (wanted > 0) {
          pause = received(wanted) ? FIRST_PAUSE : paused(pause);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      broken = unusable("a receiver was interrupted", e);
    } catch (Exception | Error e) {
      broken = unusable("a receiver failed with " + e, e);
    }
  }

  private boolean received(int wanted) throws InterruptedException {
    int got = 0;
    try {
      List<MessageView> views =
          member
              .consumer()
              .receiveAsync(wanted, member.invisible())
              .get(plan.answerWithin.toMillis(), TimeUnit.MILLISECONDS);
      got = views.size();
      failure = null;
      if (failures.getAndSet(0) != 0) {
        connection.answered(this);
      }
      if (!views.isEmpty()) {
        inbox.add(new Batch(views, System.nanoTime()));
      }
      return true;
    } catch (ExecutionException e) {
      failed(RocketVerdicts.unwrapped(e));
      return false;
    } catch (TimeoutException e) {
      failed(e);
      return false;
    } finally {
      permits.unused(wanted - got);
    }
  }

  private void failed(Throwable cause) {
    if (RocketVerdicts.endsReceiving(cause)) {
      broken = unusable(RocketVerdicts.described(cause), cause);
      stop();
    } else if (stopping.getCount() > 0) {
      failedAt = System.nanoTime();
      failure =
          "receiving for %s fails in all lanes and is retried: %s; check the proxy, the brokers and the group"
              .formatted(member.who(), RocketVerdicts.described(cause));
      if (RocketVerdicts.isGroupMissing(cause)) {
        member.correctGroup().run();
      }
      // If others get answers, the broker is not lost.
      if (failures.incrementAndGet() >= 2 * plan.threads) {
        connection.unanswered(this, "receiving fails: " + RocketVerdicts.described(cause));
      }
      member.warn(
          "receive",
          "Cannot receive for {}, retrying: {}",
          member.who(),
          RocketVerdicts.described(cause));
    }
  }

  private Duration paused(Duration pause) throws InterruptedException {
    if (stopping.await(pause.toMillis(), TimeUnit.MILLISECONDS)) {
      return pause;
    }
    return Durations.min(pause.multipliedBy(2), LONGEST_PAUSE);
  }

  private TransportException unusable(String why, Throwable cause) {
    return new TransportException(
        Verdict.REFUSED, "Receiving for " + member.who() + " cannot go on: " + why, cause);
  }
}
