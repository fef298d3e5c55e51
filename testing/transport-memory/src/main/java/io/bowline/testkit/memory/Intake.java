// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Stores sent messages one after another on a separate thread, which also delivers the results:
 * never the caller's thread, as with real clients.
 */
final class Intake {
  /** The maximum number of waiting sends; further ones fail as NOT_STORED. */
  private static final int CAPACITY = 20_000;

  private static final ScheduledThreadPoolExecutor TIMEOUTS = timeouts();

  private final InMemoryBroker broker;
  private final ThreadPoolExecutor thread;
  private long generation;
  private OptionalInt messageLimit = OptionalInt.empty();
  private int failing;
  private Verdict failure = Verdict.UNKNOWN;
  private int cutting;
  private Predicate<Outgoing> offline = message -> false;

  Intake(InMemoryBroker broker) {
    this.broker = broker;
    this.thread =
        new ThreadPoolExecutor(
            1,
            1,
            1,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(CAPACITY),
            work -> daemon(work, "bowline-memory-broker"));
    thread.allowCoreThreadTimeOut(true);
  }

  /**
   * Ends the sends in flight as UNKNOWN. The caller of this and the next four methods holds the
   * broker's lock.
   */
  void cut() {
    generation++;
  }

  void failNext(int sends, Verdict verdict) {
    failing = sends;
    failure = verdict;
  }

  void failMatching(Predicate<Outgoing> which) {
    offline = which;
  }

  void cutAfterStoring(int sends) {
    cutting = sends;
  }

  void limitMessages(int bytes) {
    messageLimit = OptionalInt.of(bytes);
  }

  CompletableFuture<Receipt> send(MemoryTransport from, Outgoing message, Duration timeout) {
    long sentTo = broker.locked(() -> generation);
    Sending sending = new Sending(message, from, sentTo, new CompletableFuture<>());
    Future<?> timer =
        TIMEOUTS.schedule(
            () -> sending.fail(Verdict.UNKNOWN, "no confirm within " + timeout),
            timeout.toNanos(),
            TimeUnit.NANOSECONDS);
    try {
      thread.execute(() -> answer(sending, timer));
    } catch (RejectedExecutionException full) {
      sending.fail(Verdict.NOT_STORED, CAPACITY + " sends are waiting already; send slower");
    }
    return sending.answer();
  }

  private void answer(Sending sending, Future<?> timer) {
    Runnable answer = broker.locked(() -> decide(sending));
    timer.cancel(false);
    answer.run();
  }

  /** Stores a message or not, under the broker's lock; the result is delivered outside it. */
  private Runnable decide(Sending sending) {
    awaitResume(sending);
    if (sending.generation() != generation || sending.from().isCrashed()) {
      return () -> sending.fail(Verdict.UNKNOWN, "the connection was cut");
    }
    if (broker.isKilled()) {
      return () -> sending.fail(Verdict.NOT_STORED, "not connected; is the broker running?");
    }
    if (failing > 0) {
      failing--;
      Verdict verdict = failure;
      return () -> sending.fail(verdict, "failed on purpose, not stored");
    }
    if (offline.test(sending.message())) {
      return () -> sending.fail(Verdict.NOT_STORED, "offline on purpose");
    }
    return store(sending);
  }

  private Runnable store(Sending sending) {
    Outgoing message = sending.message();
    Topic topic = broker.find(message.topic());
    if (topic == null) {
      return () ->
          sending.fail(
              Verdict.REFUSED,
              "the topic does not exist; ensure it first, in Spring Boot by bowline.topics");
    }
    if (message.lane() < 0 || message.lane() >= topic.lanes.size()) {
      return () -> sending.fail(Verdict.REFUSED, "it has " + topic.lanes.size() + " lanes");
    }
    Set<BrokerLimits> brokers = sending.from().limits();
    if (brokers.isEmpty()) {
      sending.from().warnings().check(message);
    }
    for (BrokerLimits real : brokers) {
      Optional<String> refusal = real.refusal(message);
      if (refusal.isPresent()) {
        return () -> sending.refuseMessage(refusal.get());
      }
    }
    if (sending.from().keepsNoHistory()
        && topic.groups.isEmpty()
        && !message.headers().containsKey(DeadLetterHeaders.TOPIC)) {
      return () ->
          sending.fail(
              Verdict.NOT_STORED,
              "RabbitMQ would not store it before the topic has a group; name one in ensure");
    }
    int limit =
        messageLimit.orElse(brokers.isEmpty() ? InMemoryBroker.MESSAGE_LIMIT : Integer.MAX_VALUE);
    if (sending.bytes() > limit) {
      return () -> sending.refuseMessage("larger than " + limit + " bytes");
    }
    OptionalLong offset = topic.store(message);
    if (offset.isEmpty()) {
      String reason = InMemoryBroker.LANE_CAPACITY + " messages of this lane are unaccepted";
      return () -> sending.fail(Verdict.NOT_STORED, reason);
    }
    broker.change(() -> {});
    if (cutting > 0) {
      cutting--;
      return () -> sending.fail(Verdict.UNKNOWN, "the connection was cut on purpose, stored");
    }
    return () -> sending.confirm(offset.getAsLong());
  }

  private void awaitResume(Sending sending) {
    while (!broker.reachable() && !broker.isKilled() && sending.generation() == generation) {
      try {
        broker.awaitChange(TimeUnit.SECONDS.toNanos(1));
      } catch (InterruptedException notOurs) {
        // All clients of the broker share this thread, so an interrupt does not end it.
      }
    }
  }

  private static ScheduledThreadPoolExecutor timeouts() {
    ScheduledThreadPoolExecutor timeouts =
        new ScheduledThreadPoolExecutor(1, work -> daemon(work, "bowline-memory-timeouts"));
    timeouts.setRemoveOnCancelPolicy(true);
    return timeouts;
  }

  private static Thread daemon(Runnable work, String name) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    return thread;
  }
}
