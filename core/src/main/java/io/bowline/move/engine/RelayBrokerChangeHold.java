// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.engine.ThrottledLog;
import io.bowline.machine.Machine;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.Connected;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a relay may have lanes. It may not while a topic of its outbox is being moved,
 * while all recorded topics are on another broker, or once it has met a message whose topic is. The
 * whole relay then waits, because its lanes mix all topics, and a relay on the right broker needs
 * them. Thread-safe.
 */
public final class RelayBrokerChangeHold {
  private static final Logger log = LoggerFactory.getLogger(RelayBrokerChangeHold.class);

  /** How long a relay without lanes waits for its broker's identity, before it asks again later. */
  private static final Duration IDENTITY_WAIT = Duration.ofSeconds(2);

  private static final Optional<String> UNIDENTIFIED_REASON =
      Optional.of("The relay sends nothing until its broker answers which cluster it is");

  private final @Nullable TopicBrokerPlacementCheck check;
  private final Connected broker;
  private final TopicBrokerPlacement.GroupOrOutbox owner;

  /** A store in which the broker is only recorded, and never compared. */
  private final Optional<PlacementStore> uncheckedStore;

  private final String outboxLabel;
  private final Machine machine;
  private final SteadyClock clock;
  private final Set<String> encounteredTopics = ConcurrentHashMap.newKeySet();
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private volatile CountDownLatch identityRequestDone = new CountDownLatch(0);
  private volatile long nextCheckNanos;
  private volatile boolean hasChecked;
  private volatile Optional<String> reason = Optional.empty();

  public RelayBrokerChangeHold(
      Connected broker, Optional<PlacementStore> store, String outbox, String outboxLabel) {
    this.broker = broker;
    this.owner = TopicBrokerPlacement.GroupOrOutbox.outbox(outbox);
    this.uncheckedStore = store.filter(one -> one.servesAnyRealBroker() && !broker.isInMemory());
    this.check =
        uncheckedStore.isPresent()
            ? null
            : TopicBrokerPlacementCheck.of(broker, store, owner, Set.of());
    this.outboxLabel = outboxLabel;
    this.machine = broker.machine();
    this.clock = machine.clock();
    this.nextCheckNanos = clock.nanos();
  }

  /**
   * Checks that the store records the topic on this broker, before its first message is sent. Waits
   * for the store and the broker.
   *
   * @throws RuntimeException if the topic may not be sent to this broker now
   */
  public void requireTopicOnThisBroker(String topic) {
    uncheckedStore.ifPresent(store -> recordBroker(store, topic));
    if (check != null) {
      check.identifyBroker();
      List<TopicBrokerPlacement> known = check.readAndTakeOverPlacements();
      // Do not record a new topic on the wrong broker.
      if (areAllOnOtherBroker(check, known)) {
        throwIfRefused(describeFirstObstacle(check, known.stream()));
      }
      List<TopicBrokerPlacement> placed = check.readOrRecordPlacement(topic).stream().toList();
      encounteredTopics.add(topic);
      throwIfRefused(describeFirstObstacle(check, blockingPlacements(check, placed)));
    }
  }

  /** One record keeps the in-memory broker away. Sending goes on without it, as on a full disk. */
  private void recordBroker(PlacementStore store, String topic) {
    BrokerIdentity here = BrokerIdentity.ofAddress(broker);
    try {
      TopicBrokerPlacement found = store.read(owner).stream().findFirst().orElse(null);
      if (found == null || !found.broker().equals(here)) {
        store.compareAndSet(
            found,
            new TopicBrokerPlacement(
                owner,
                found == null ? topic : found.topic(),
                TopicBrokerPlacement.MoveState.ANYWHERE,
                here,
                0,
                null,
                Set.of()));
      }
    } catch (RuntimeException failure) {
      log.debug("The broker of outbox {} could not be recorded", outboxLabel, failure);
    }
  }

  private void throwIfRefused(Optional<String> refusal) {
    if (refusal.isPresent()) {
      nextCheckNanos = clock.nanos();
      throw new IllegalStateException(refusal.get());
    }
  }

  /**
   * Whether the relay must wait. Asks the store at intervals.
   *
   * @param withoutLease whether the relay has no valid lease. Then the store is asked now, and only
   *     then may the call wait a little for the broker
   */
  public boolean mustWait(boolean withoutLease) {
    if (check != null
        && ((check.clusterHasChanged() && reason.isEmpty())
            || withoutLease
            || clock.nanos() - nextCheckNanos >= 0)) {
      Optional<String> now =
          findReasonToWait(check, withoutLease || reason.equals(UNIDENTIFIED_REASON));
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

  private Optional<String> findReasonToWait(
      TopicBrokerPlacementCheck placementCheck, boolean withoutLease) {
    boolean identified = placementCheck.isBrokerIdentified();
    List<TopicBrokerPlacement> known = placementCheck.readAndTakeOverPlacements();
    if (!identified && !known.isEmpty()) {
      identifyInBackground(placementCheck, withoutLease ? IDENTITY_WAIT : Duration.ZERO);
      if (placementCheck.isBrokerIdentified()) {
        return findReasonToWait(placementCheck, withoutLease);
      }
      if (withoutLease) {
        return UNIDENTIFIED_REASON;
      }
    }
    return describeFirstObstacle(
        placementCheck,
        areAllOnOtherBroker(placementCheck, known)
            ? known.stream()
            : blockingPlacements(placementCheck, known));
  }

  /**
   * Identifies the broker on a thread of its own, since the caller's thread also renews leases and
   * closes the relay.
   */
  private void identifyInBackground(TopicBrokerPlacementCheck placementCheck, Duration maxWait) {
    if (identityRequestDone.getCount() == 0) {
      CountDownLatch asked = new CountDownLatch(1);
      machine.start(
          () -> requestIdentity(placementCheck, asked), "bowline-placement-" + outboxLabel);
      identityRequestDone = asked; // set only now, since starting the thread may fail
    }
    try {
      var unused = machine.await(identityRequestDone, maxWait);
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    }
  }

  private void requestIdentity(
      TopicBrokerPlacementCheck placementCheck, CountDownLatch requestDone) {
    try {
      placementCheck.identifyBroker();
    } catch (RuntimeException failure) {
      throttledLog.warn(
          "The broker of outbox {} cannot be identified; it is retried. Logged at most once a"
              + " minute",
          outboxLabel,
          failure);
    } finally {
      requestDone.countDown();
    }
  }

  /**
   * Whether all recorded topics are on another broker. One such topic proves nothing, since it may
   * no longer be used.
   */
  private static boolean areAllOnOtherBroker(
      TopicBrokerPlacementCheck placementCheck, List<TopicBrokerPlacement> placements) {
    return !placements.isEmpty() && placements.stream().allMatch(placementCheck::isOnOtherBroker);
  }

  private Stream<TopicBrokerPlacement> blockingPlacements(
      TopicBrokerPlacementCheck placementCheck, List<TopicBrokerPlacement> placements) {
    return placements.stream()
        .filter(
            one ->
                one.state() == TopicBrokerPlacement.MoveState.MOVING
                    || (encounteredTopics.contains(one.topic())
                        && placementCheck.isOnOtherBroker(one)));
  }

  private static Optional<String> describeFirstObstacle(
      TopicBrokerPlacementCheck placementCheck, Stream<TopicBrokerPlacement> obstacles) {
    return obstacles
        .min(Comparator.comparing(TopicBrokerPlacement::topic))
        .map(one -> "The relay sends nothing, because " + placementCheck.describeProblem(one));
  }

  /** Why the relay waits, as of the last check. */
  public Optional<String> reason() {
    return reason;
  }

  /** Whether the relay waits because of a move or another broker. */
  public boolean isOnHold() {
    Optional<String> now = reason;
    return now.isPresent() && !now.equals(UNIDENTIFIED_REASON);
  }

  /** Whether the relay uses the in-memory broker, and its outbox may belong to a real one. */
  public boolean mustLeaveOutboxUnchanged() {
    return check != null && broker.isInMemory() && (!hasChecked || reason.isPresent());
  }
}
