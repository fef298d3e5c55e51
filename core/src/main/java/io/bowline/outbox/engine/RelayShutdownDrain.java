// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.engine.Durations;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.engine.lane.RelayLane;
import io.bowline.outbox.engine.lane.RelayWarningLog;
import io.bowline.outbox.engine.leases.RelayLeaseCoordinator;
import io.bowline.outbox.engine.sending.RelayDestination;
import io.bowline.producer.engine.RelayProducer;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how long a closing relay keeps working before it releases its lanes. The last relay of an
 * outbox sends the rows that wait. One with peers works until the messages in flight have results,
 * since a lane that is being released sends nothing, and one offline topic would stop all others.
 * For one closing, by one thread.
 */
final class RelayShutdownDrain {
  private static final Logger log = LoggerFactory.getLogger(OutboxRelay.class);

  /** Without confirms, the timeout divided by this number is reserved for releasing the lanes. */
  private static final int LANE_RELEASE_TIME_DIVISOR = 5;

  /** While confirms arrive, a tenth of the limit is reserved instead, and at most this time. */
  private static final Duration MAX_RELEASE_TIME_WHILE_SENDING = Duration.ofSeconds(2);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(5);
  private static final Duration EMPTY_LANES_QUERY_INTERVAL = Duration.ofMillis(50);
  private static final Duration MIN_DEREGISTER_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration MIN_COUNT_TIMEOUT = Duration.ofMillis(500);
  private static final int MAX_COUNTED_ROWS = 100_000;

  private final String relayId;
  private final Machine machine;
  private final SteadyClock clock;
  private final Executor storeExecutor;
  private final RelayProducer producer;
  private final String outboxLabel;
  private final OutboxStore store;
  private final RelayWarningLog relayLog;
  private final Runnable wakeReader;
  private final RelayLeaseCoordinator leases;
  private final List<RelayLane> lanes;
  private final CountDownLatch drainEnded = new CountDownLatch(1);
  private boolean outboxWasEmpty;

  /** When the closing began, or when the last relay last saw a confirm. */
  private volatile long progressAtNanos;

  /**
   * @param storeExecutor calls the store, which may take longer than the closing has
   * @param wakeReader ends the pause of an idle reader
   */
  RelayShutdownDrain(
      String relayId,
      Machine machine,
      SteadyClock clock,
      Executor storeExecutor,
      RelayProducer producer,
      String outboxLabel,
      OutboxStore store,
      RelayWarningLog relayLog,
      Runnable wakeReader,
      RelayLeaseCoordinator leases,
      List<RelayLane> lanes) {
    this.relayId = relayId;
    this.machine = machine;
    this.clock = clock;
    this.storeExecutor = storeExecutor;
    this.producer = producer;
    this.outboxLabel = outboxLabel;
    this.store = store;
    this.relayLog = relayLog;
    this.wakeReader = wakeReader;
    this.leases = leases;
    this.lanes = lanes;
  }

  /**
   * Waits while a closing relay sends its remaining messages, until it should give up its lanes.
   *
   * @param timeout for the whole closing, counted from the last progress
   * @param limit for the whole closing, whatever its progress
   * @return when the closing must end, in nanoseconds
   */
  long awaitDrained(Duration timeout, Duration limit) {
    progressAtNanos = clock.nanos();
    long end = progressAtNanos + limit.toNanos();
    if (timeout.isPositive()) {
      Duration patience = timeout.minus(timeout.dividedBy(LANE_RELEASE_TIME_DIVISOR));
      long drainEnd =
          end - Durations.min(limit.dividedBy(10), MAX_RELEASE_TIME_WHILE_SENDING).toNanos();
      var drain = CompletableFuture.supplyAsync(() -> drainUnlessEmpty(end), storeExecutor);
      Duration left = timeLeft(patience, drainEnd);
      do {
        outboxWasEmpty = awaitResult(left, drain).orElse(false);
        left = timeLeft(patience, drainEnd);
      } while (!drain.isDone() && left.isPositive() && !Thread.currentThread().isInterrupted());
    }
    drainEnded.countDown();
    return clock.nanos() + timeLeft(timeout, end).toNanos();
  }

  private Duration timeLeft(Duration afterProgress, long endNanos) {
    long now = clock.nanos();
    return Durations.min(
        afterProgress.minusNanos(now - progressAtNanos), Duration.ofNanos(endNanos - now));
  }

  /**
   * Waits until the closing relay has sent what it should, and returns whether the outbox was empty
   * from the start.
   */
  private boolean drainUnlessEmpty(long deadlineNanos) {
    BooleanSupplier answered = producer.completionCheckOfOpenSends();
    if (store.pending(1).rows() == 0) {
      return true;
    }
    // Only a new renewal of the leases shows whether another relay has just left.
    if (awaitCondition(leases.triggerAndWatchRenewal()) && leases.isLastRelay()) {
      awaitEmptyLanes(deadlineNanos);
    }
    awaitCondition(() -> leases.isLastRelay() || !leases.canSend() || answered.getAsBoolean());
    return false;
  }

  /** Waits until each lane was empty once, since other processes may go on appending. */
  private void awaitEmptyLanes(long deadlineNanos) {
    wakeReader.run();
    Set<Integer> emptied = new HashSet<>();
    long progressAt = clock.nanos();
    long confirms = countConfirms();
    long sentAt = progressAt;
    long confirmDelay = 0;
    BooleanSupplier answered = producer.completionCheckOfOpenSends();
    while (emptied.size() < lanes.size()
        && leases.isLastRelay()
        && leases.canSend()
        && sleepUnlessEnded(EMPTY_LANES_QUERY_INTERVAL)) {
      emptied.addAll(findEmptyLanes());
      long now = clock.nanos();
      long before = confirms;
      confirms = countConfirms();
      if (confirms != before) {
        progressAt = now;
        progressAtNanos = now;
      }
      if (answered.getAsBoolean()) {
        confirmDelay = now - sentAt;
        sentAt = now;
        answered = producer.completionCheckOfOpenSends();
      }
      boolean confirmsWouldBeLate = deadlineNanos - now < 2 * confirmDelay;
      if (confirmsWouldBeLate
          || (now - progressAt > RelayDestination.STALLED_AFTER_NANOS && hasFailures())) {
        return;
      }
    }
  }

  private List<Integer> findEmptyLanes() {
    List<Integer> kept =
        IntStream.range(0, lanes.size())
            .filter(lane -> lanes.get(lane).isLeasedAndNotReleasing())
            .boxed()
            .toList();
    List<Integer> ready = store.ready(relayId);
    return kept.stream().filter(lane -> !ready.contains(lane)).toList();
  }

  private long countConfirms() {
    return lanes.stream().mapToLong(RelayLane::confirmCount).sum();
  }

  /**
   * Whether the relay lacks lanes, or a read or a send has failed. A missing answer alone does not
   * count, since the first send of a process may take seconds.
   */
  private boolean hasFailures() {
    return leases.countLeasedLanes() < lanes.size()
        || relayLog.recentFailureClassName().isPresent()
        || lanes.stream()
            .flatMap(lane -> lane.stalls().stream())
            .anyMatch(stall -> stall.withCauseFrom(producer).cause() != null);
  }

  /** Releases the relay's leases. If the store is slow, that goes on in the background. */
  void deregister(Duration timeLeft) {
    boolean interrupted = Thread.interrupted(); // it still waits, since the process may end next
    try {
      machine.get(
          CompletableFuture.runAsync(() -> store.leave(relayId), storeExecutor),
          Collections.max(List.of(timeLeft, MIN_DEREGISTER_TIMEOUT)));
    } catch (InterruptedException _) {
      interrupted = true;
    } catch (ExecutionException | TimeoutException failure) {
      log.warn(
          "The lanes of relay {} of outbox {} could not be released, and wait for their leases to"
              + " end",
          relayId,
          outboxLabel,
          failure);
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Warns if rows stay in an outbox that may have no other relay. */
  void warnOfRemainingRows(Duration timeLeft) {
    if (outboxWasEmpty) {
      return;
    }
    Duration timeout = Collections.max(List.of(timeLeft, MIN_COUNT_TIMEOUT));
    long rows =
        awaitResult(
                timeout,
                CompletableFuture.supplyAsync(this::countRowsIfNoRelayRemains, storeExecutor))
            .orElse(leases.isLastRelay() ? -1L : 0L);
    if (rows != 0) {
      log.warn(
          leases.isLastRelay() || leases.hasEverOwnedLane()
              ? "The last relay of outbox {} has closed. Messages that stay in it until a relay"
                  + " runs again: {}"
              : "A relay of outbox {} has closed before it got a lane, perhaps because a killed"
                  + " relay still has the leases. Messages that wait for another relay: {}",
          outboxLabel,
          rows < 0
              ? "unknown, since the store did not answer"
              : rows + (rows == MAX_COUNTED_ROWS ? " or more" : ""));
    }
  }

  /**
   * Counts the waiting rows if no other relay runs. The store is asked for peers again, since
   * relays that close together each assume that the other continues. Peers that never left it a
   * lane may be dead.
   */
  private long countRowsIfNoRelayRemains() {
    boolean last = !leases.hasPeers() || leases.checkIfPeersHaveLeft();
    return last ? store.pending(MAX_COUNTED_ROWS).rows() : 0;
  }

  /** Waits until the condition holds; returns false if the time for draining ends first. */
  private boolean awaitCondition(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      if (!sleepUnlessEnded(CHECK_INTERVAL)) {
        return false;
      }
    }
    return true;
  }

  /** Sleeps for this time; returns false if the time for draining has ended. */
  private boolean sleepUnlessEnded(Duration length) {
    try {
      return !machine.await(drainEnded, length);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private <T> Optional<T> awaitResult(Duration timeout, CompletableFuture<T> call) {
    try {
      return Optional.of(machine.get(call, timeout));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException failure) {
      log.debug("Relay {} of outbox {} goes on closing", relayId, outboxLabel, failure);
    }
    return Optional.empty();
  }
}
