// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a relay back while a topic of its outbox is being moved, while all recorded topics are on
 * another broker, or once it has met a message whose topic is. The whole relay then waits, because
 * its lanes mix all topics, and a relay on the right broker needs them. Thread-safe.
 */
final class RelayPlacementHold implements RelayBrokerChangeHold {
  private static final Logger log = LoggerFactory.getLogger(RelayBrokerChangeHold.class);

  /** How long a relay without lanes waits for its broker's identity, before it asks again later. */
  private static final Duration IDENTITY_WAIT = Duration.ofSeconds(2);

  private static final Optional<String> UNIDENTIFIED_REASON =
      Optional.of("The relay sends nothing until its broker answers which cluster it is");

  private final TopicBrokerPlacementCheck check;
  private final Connected broker;
  private final String outboxLabel;
  private final Machine machine;
  private final SteadyClock clock;
  private final Set<String> encounteredTopics = ConcurrentHashMap.newKeySet();
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private volatile CountDownLatch identityRequestDone = new CountDownLatch(0);
  private volatile long nextCheckNanos;
  private volatile boolean hasChecked;
  private volatile Optional<String> reason = Optional.empty();

  RelayPlacementHold(
      Connected broker, PlacementStore store, GroupOrOutbox owner, String outboxLabel) {
    this.check = new TopicBrokerPlacementCheck(broker, store, owner, Set.of());
    this.broker = broker;
    this.outboxLabel = outboxLabel;
    this.machine = broker.machine();
    this.clock = machine.newClock();
    this.nextCheckNanos = clock.nanos();
  }

  @Override
  public void requireTopicOnThisBroker(String topic) {
    check.identifyBroker();
    List<TopicBrokerPlacement> known = check.readAndTakeOverPlacements();
    // Do not record a new topic on the wrong broker.
    if (areAllOnOtherBroker(known)) {
      throwIfRefused(describeFirstObstacle(known.stream()));
    }
    List<TopicBrokerPlacement> placed = check.readOrRecordPlacement(topic).stream().toList();
    encounteredTopics.add(topic);
    throwIfRefused(describeFirstObstacle(blockingPlacements(placed)));
  }

  private void throwIfRefused(Optional<String> refusal) {
    if (refusal.isPresent()) {
      nextCheckNanos = clock.nanos();
      throw new IllegalStateException(refusal.get());
    }
  }

  @Override
  public boolean mustWait(boolean withoutLease) {
    if ((check.clusterHasChanged() && reason.isEmpty())
        || withoutLease
        || clock.nanos() - nextCheckNanos >= 0) {
      Optional<String> now = findReasonToWait(withoutLease || reason.equals(UNIDENTIFIED_REASON));
      if (!now.equals(reason)) {
        now.ifPresentOrElse(
            why -> log.warn("Outbox {}: {}", outboxLabel, why),
            () -> log.info("The relay of outbox {} sends again", outboxLabel));
      }
      reason = now;
      hasChecked = true;
      nextCheckNanos = clock.nanos() + TopicBrokerPlacementCheck.readIntervalNanos(now.isEmpty());
    }
    return reason.isPresent();
  }

  private Optional<String> findReasonToWait(boolean withoutLease) {
    boolean identified = check.isBrokerIdentified();
    List<TopicBrokerPlacement> known = check.readAndTakeOverPlacements();
    if (!identified && !known.isEmpty()) {
      identifyInBackground(withoutLease ? IDENTITY_WAIT : Duration.ZERO);
      if (check.isBrokerIdentified()) {
        return findReasonToWait(withoutLease);
      }
      if (withoutLease) {
        return UNIDENTIFIED_REASON;
      }
    }
    return describeFirstObstacle(
        areAllOnOtherBroker(known) ? known.stream() : blockingPlacements(known));
  }

  /**
   * Identifies the broker on a thread of its own, since the caller's thread also renews leases and
   * closes the relay.
   */
  private void identifyInBackground(Duration maxWait) {
    if (identityRequestDone.getCount() == 0) {
      CountDownLatch asked = new CountDownLatch(1);
      machine.start(() -> requestIdentity(asked), "bowline-placement-" + outboxLabel);
      identityRequestDone = asked; // set only now, since starting the thread may fail
    }
    try {
      var _ = machine.await(identityRequestDone, maxWait);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void requestIdentity(CountDownLatch requestDone) {
    try {
      check.identifyBroker();
    } catch (RuntimeException failure) {
      throttledLog.warn(
          "The broker of outbox {} cannot be identified; it is retried", outboxLabel, failure);
    } finally {
      requestDone.countDown();
    }
  }

  /**
   * Whether all recorded topics are on another broker. One such topic proves nothing, since it may
   * no longer be used.
   */
  private boolean areAllOnOtherBroker(List<TopicBrokerPlacement> placements) {
    return !placements.isEmpty() && placements.stream().allMatch(check::isOnOtherBroker);
  }

  private Stream<TopicBrokerPlacement> blockingPlacements(List<TopicBrokerPlacement> placements) {
    return placements.stream()
        .filter(one ->
            one.state() == TopicBrokerPlacement.MoveState.MOVING
                || (encounteredTopics.contains(one.topic()) && check.isOnOtherBroker(one)));
  }

  private Optional<String> describeFirstObstacle(Stream<TopicBrokerPlacement> obstacles) {
    return obstacles
        .min(Comparator.comparing(TopicBrokerPlacement::topic))
        .map(one -> "The relay sends nothing, because " + check.describeProblem(one));
  }

  @Override
  public Optional<String> reason() {
    return reason;
  }

  @Override
  public boolean isOnHold() {
    Optional<String> now = reason;
    return now.isPresent() && !now.equals(UNIDENTIFIED_REASON);
  }

  @Override
  public boolean mustLeaveOutboxUnchanged() {
    return broker.isInMemory() && (!hasChecked || reason.isPresent());
  }
}
