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
final class MemorySendProcessor {
  /** The maximum number of waiting sends; further ones fail as NOT_STORED. */
  private static final int MAX_QUEUED_SENDS = 20_000;

  private static final ScheduledThreadPoolExecutor TIMEOUT_SCHEDULER = newTimeoutScheduler();

  private final InMemoryBroker broker;
  private final ThreadPoolExecutor executor;
  private long connectionGeneration;
  private OptionalInt maxMessageBytes = OptionalInt.empty();
  private int sendsToFail;
  private Verdict injectedVerdict = Verdict.UNKNOWN;
  private int sendsToStoreWithoutConfirm;
  private Predicate<Outgoing> messagesToFailAsOffline = _ -> false;

  MemorySendProcessor(InMemoryBroker broker) {
    this.broker = broker;
    this.executor =
        new ThreadPoolExecutor(
            1,
            1,
            1,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_QUEUED_SENDS),
            work -> newDaemonThread(work, "bowline-memory-broker"));
    executor.allowCoreThreadTimeOut(true);
  }

  /**
   * Ends the sends in flight as UNKNOWN. The caller of this and the next four methods holds the
   * broker's lock.
   */
  void cutConnections() {
    connectionGeneration++;
  }

  void failNext(int sends, Verdict verdict) {
    sendsToFail = sends;
    injectedVerdict = verdict;
  }

  void failMatching(Predicate<Outgoing> filter) {
    messagesToFailAsOffline = filter;
  }

  void storeNextWithoutConfirm(int sends) {
    sendsToStoreWithoutConfirm = sends;
  }

  void limitMessageSize(int bytes) {
    maxMessageBytes = OptionalInt.of(bytes);
  }

  CompletableFuture<Receipt> send(MemoryTransport sender, Outgoing message, Duration timeout) {
    long sentTo = broker.withLock(() -> connectionGeneration);
    MemoryInFlightSend sending =
        new MemoryInFlightSend(message, sender, sentTo, new CompletableFuture<>());
    Future<?> timer =
        TIMEOUT_SCHEDULER.schedule(
            () -> sending.fail(Verdict.UNKNOWN, "no confirm within " + timeout),
            timeout.toNanos(),
            TimeUnit.NANOSECONDS);
    try {
      executor.execute(() -> processSend(sending, timer));
    } catch (RejectedExecutionException _) {
      sending.fail(
          Verdict.NOT_STORED, MAX_QUEUED_SENDS + " sends are waiting already; send slower");
    }
    return sending.result();
  }

  private void processSend(MemoryInFlightSend sending, Future<?> confirmTimeoutTask) {
    Runnable answer = broker.withLock(() -> tryStoreAndPrepareAnswer(sending));
    confirmTimeoutTask.cancel(false);
    answer.run();
  }

  /**
   * Stores a message unless a fault or a limit prevents that, and returns the action that completes
   * its send. The caller holds the broker's lock, and runs that action after releasing it.
   */
  private Runnable tryStoreAndPrepareAnswer(MemoryInFlightSend sending) {
    awaitBrokerResume(sending);
    if (sending.connectionGeneration() != connectionGeneration || sending.sender().isCrashed()) {
      return () -> sending.fail(Verdict.UNKNOWN, "the connection was cut");
    }
    if (broker.isKilled()) {
      return () -> sending.fail(Verdict.NOT_STORED, "not connected; is the broker running?");
    }
    if (sendsToFail > 0) {
      sendsToFail--;
      Verdict verdict = injectedVerdict;
      return () -> sending.fail(verdict, "failed on purpose, not stored");
    }
    if (messagesToFailAsOffline.test(sending.message())) {
      return () -> sending.fail(Verdict.NOT_STORED, "offline on purpose");
    }
    return storeIfValidAndPrepareAnswer(sending);
  }

  private Runnable storeIfValidAndPrepareAnswer(MemoryInFlightSend sending) {
    Outgoing message = sending.message();
    MemoryTopic topic = broker.findTopic(message.topic());
    if (topic == null) {
      return () ->
          sending.fail(
              Verdict.REFUSED,
              "the topic does not exist; ensure it first, in Spring Boot by bowline.topics");
    }
    if (message.lane() < 0 || message.lane() >= topic.lanes.size()) {
      return () -> sending.fail(Verdict.REFUSED, "it has " + topic.lanes.size() + " lanes");
    }
    Set<BrokerLimits> brokers = sending.sender().emulatedBrokerLimits();
    if (brokers.isEmpty()) {
      sending.sender().limitWarnings().checkMessage(message);
    }
    for (BrokerLimits real : brokers) {
      Optional<String> refusal = real.findRefusalReason(message);
      if (refusal.isPresent()) {
        return () -> sending.refuseMessage(refusal.get());
      }
    }
    if (sending.sender().deliversOnlyToExistingGroups()
        && topic.groups.isEmpty()
        && !message.headers().containsKey(DeadLetterHeaders.TOPIC)) {
      return () ->
          sending.fail(
              Verdict.NOT_STORED,
              "RabbitMQ would not store it before the topic has a group; name one in ensure");
    }
    int limit =
        maxMessageBytes.orElse(
            brokers.isEmpty() ? InMemoryBroker.MESSAGE_LIMIT : Integer.MAX_VALUE);
    if (sending.sizeBytes() > limit) {
      return () -> sending.refuseMessage("larger than " + limit + " bytes");
    }
    OptionalLong offset = topic.store(message);
    if (offset.isEmpty()) {
      String reason = InMemoryBroker.LANE_CAPACITY + " messages of this lane are unaccepted";
      return () -> sending.fail(Verdict.NOT_STORED, reason);
    }
    broker.changeAndSignal(() -> {});
    if (sendsToStoreWithoutConfirm > 0) {
      sendsToStoreWithoutConfirm--;
      return () -> sending.fail(Verdict.UNKNOWN, "the connection was cut on purpose, stored");
    }
    return () -> sending.confirm(offset.getAsLong());
  }

  private void awaitBrokerResume(MemoryInFlightSend sending) {
    while (!broker.isReachable()
        && !broker.isKilled()
        && sending.connectionGeneration() == connectionGeneration) {
      try {
        broker.awaitChange(TimeUnit.SECONDS.toNanos(1));
      } catch (InterruptedException _) {
        // All clients of the broker share this thread, so an interrupt does not end it.
      }
    }
  }

  private static ScheduledThreadPoolExecutor newTimeoutScheduler() {
    ScheduledThreadPoolExecutor timeouts =
        new ScheduledThreadPoolExecutor(
            1, work -> newDaemonThread(work, "bowline-memory-timeouts"));
    timeouts.setRemoveOnCancelPolicy(true);
    return timeouts;
  }

  private static Thread newDaemonThread(Runnable work, String name) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    return thread;
  }
}
