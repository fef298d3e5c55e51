// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.engine.LevelLog;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.move.engine.BrokerIdentity.MatchLevel;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.move.engine.TopicBrokerPlacement.MoveState;
import io.bowline.move.engine.TopicBrokerPlacement.RollCallState;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Compares the broker of one consumer or relay with the placements of its group or outbox, which
 * are the stored records of which broker has each topic, and writes missing ones. Its calls wait
 * for the store and the broker. Thread-safe.
 *
 * <p>The in-memory broker is never recorded, so for it every record names another broker.
 */
final class TopicBrokerPlacementCheck {
  private static final Logger log = LoggerFactory.getLogger(TopicBrokerPlacementCheck.class);

  /** How often the stored records of which broker has each topic are read. */
  private static final Duration READ_INTERVAL = Duration.ofSeconds(5);

  /**
   * How often the records of which broker has each topic are read while an instance waits, or after
   * a failure.
   */
  private static final Duration SHORT_READ_INTERVAL = Duration.ofSeconds(1);

  private static final String ACCEPT_CHANGE_ADVICE =
      "restart with acceptBrokerChange (in Spring Boot bowline.accept-broker-change=true), which"
          + " gives up what it held.";

  private final Connected broker;
  private final PlacementStore store;
  private final GroupOrOutbox owner;
  private final Set<String> deadLetterAndShedTopics;
  private final Set<String> recordedTopics = ConcurrentHashMap.newKeySet();
  private final Set<String> topicsReassignedToThisBroker = ConcurrentHashMap.newKeySet();
  private volatile @Nullable BrokerIdentity connectedIdentity;
  private volatile @Nullable ClusterChangeDetector clusterChangeDetector;
  private volatile boolean disabled;
  private volatile boolean hasStoreAnswered;
  private volatile Optional<GroupPause> pause = Optional.empty();

  /**
   * Whether {@code acceptBrokerChange} still applies. It does only to the records that an instance
   * finds at its start, or instances on two brokers would work at the same time.
   */
  private volatile boolean acceptsBrokerChange;

  TopicBrokerPlacementCheck(
      Connected broker,
      PlacementStore store,
      GroupOrOutbox owner,
      Set<String> deadLetterAndShedTopics) {
    this.broker = broker;
    this.store = store;
    this.owner = owner;
    this.deadLetterAndShedTopics = deadLetterAndShedTopics;
    this.acceptsBrokerChange = broker.state().acceptsChange() && !broker.isInMemory();
    this.connectedIdentity = broker.isInMemory() ? BrokerIdentity.ofAddress(broker) : null;
  }

  /** Creates a check; returns null without a store. */
  static @Nullable TopicBrokerPlacementCheck of(
      Connected broker,
      Optional<PlacementStore> store,
      GroupOrOutbox owner,
      Set<String> deadLetterAndShedTopics) {
    return store.isEmpty()
        ? null
        : new TopicBrokerPlacementCheck(broker, store.get(), owner, deadLetterAndShedTopics);
  }

  static long readIntervalNanos(boolean isWorkingNormally) {
    return (isWorkingNormally ? READ_INTERVAL : SHORT_READ_INTERVAL).toNanos();
  }

  /**
   * Reads which broker is recorded for each topic of the group or outbox, and changes the records
   * to the connected broker where that is allowed.
   */
  List<TopicBrokerPlacement> readAndTakeOverPlacements() {
    try {
      List<TopicBrokerPlacement> found = disabled ? List.of() : readPlacementsAndPause();
      hasStoreAnswered = true;
      BrokerIdentity here = connectedIdentity;
      List<TopicBrokerPlacement> now =
          here == null ? found : found.stream().map(one -> takeOverIfAllowed(one, here)).toList();
      if (now.stream().noneMatch(one -> here == null || isChangeAccepted(one, here))) {
        acceptsBrokerChange = false;
      }
      return now;
    } catch (UnreadableTable unreadable) {
      disableAndWarn(unreadable);
      return List.of();
    }
  }

  private List<TopicBrokerPlacement> readPlacementsAndPause() {
    if (owner.isOutbox()) {
      return store.read(owner);
    }
    PlacementStore.GroupRecords found = store.readGroups(List.of(owner));
    pause = found.pauseOf(owner.name());
    return found.placements();
  }

  /** The group's pause, by the store's last answer. */
  Optional<GroupPause> pause() {
    return pause;
  }

  /** Records in the pause that a consumer of this topic obeys it, unless that is known. */
  void confirmPause(String topic) {
    pause
        .filter(found -> !found.confirmedTopics().contains(topic))
        .ifPresent(found -> {
          if (!store.compareAndSetPause(owner.name(), found, found.confirmedFor(topic))) {
            // The consumer of another topic was quicker, or the pause has ended.
            var _ = readPlacementsAndPause();
            confirmPause(topic);
          }
        });
  }

  /**
   * Changes a topic's recorded broker to the connected one, if allowed. Each instance does so at
   * most once, or instances on two brokers would change the record back and forth.
   */
  private TopicBrokerPlacement takeOverIfAllowed(
      TopicBrokerPlacement stored, BrokerIdentity thisBroker) {
    if (!canTakeOver(stored, thisBroker)
        || recordedTopics.contains(stored.topic())
        || topicsReassignedToThisBroker.contains(stored.topic())) {
      return stored;
    }
    boolean accepted = isChangeAccepted(stored, thisBroker);
    if (!accepted
        && (thisBroker.match(stored.broker()).isSame()
            || !thisBroker.replacesStoppedLocalBroker(stored.broker()))) {
      return stored;
    }
    TopicBrokerPlacement next =
        stored
            .movedTo(thisBroker, stored.laneCount())
            .withState(MoveState.SETTLED, stored.otherBrokerOfMove());
    if (!store.compareAndSet(stored, next)) {
      return stored;
    }
    topicsReassignedToThisBroker.add(stored.topic());
    log.warn(
        "Topic {} was on {}, and {} continues on {}, without what the earlier broker held, because"
            + " {}",
        stored.topic(),
        stored.broker(),
        owner,
        thisBroker,
        accepted ? "acceptBrokerChange is on" : "that local broker was replaced");
    return next;
  }

  private boolean isChangeAccepted(TopicBrokerPlacement placement, BrokerIdentity thisBroker) {
    return acceptsBrokerChange && canTakeOver(placement, thisBroker) && !placement.isOn(thisBroker);
  }

  /**
   * Whether a topic's recorded broker may be changed to the connected one. That is never allowed
   * during a move, nor for the broker that a move has left.
   */
  private static boolean canTakeOver(TopicBrokerPlacement placement, BrokerIdentity thisBroker) {
    BrokerIdentity left = placement.otherBrokerOfMove();
    return placement.state() == MoveState.SETTLED
        && (left == null || !thisBroker.match(left).isSame());
  }

  /** Whether the broker's identity is known, or is not needed because the check is disabled. */
  boolean isBrokerIdentified() {
    return connectedIdentity != null || disabled;
  }

  /** Adds the owner to the reader of its store. The caller unregisters it. */
  SharedPlacementReader registerForSharedReads() {
    return SharedPlacementReader.register(broker.machine(), store, owner);
  }

  /** Whether the store has ever answered. */
  boolean hasStoreAnswered() {
    return hasStoreAnswered;
  }

  /** Asks the broker for its identity, unless that is known already. */
  void identifyBroker() {
    if (connectedIdentity == null && !disabled) {
      BrokerIdentity found = BrokerIdentity.fetchFrom(broker).orElse(null);
      if (found == null) {
        disabled = true;
      } else {
        clusterChangeDetector = new ClusterChangeDetector(broker, found);
        connectedIdentity = found;
      }
    }
  }

  /**
   * Whether the address has led to another cluster since {@link #identifyBroker}. Does not wait.
   */
  boolean clusterHasChanged() {
    ClusterChangeDetector by = clusterChangeDetector;
    return by != null && !disabled && by.hasChanged();
  }

  /**
   * Whether this check reads the same stored record of a topic's broker as the other check, and is
   * connected to the broker that the record names.
   */
  boolean servesSamePlacement(TopicBrokerPlacementCheck other, TopicBrokerPlacement placement) {
    return owner.equals(other.owner)
        && store.equals(other.store)
        && connectedIdentity != null
        && !isOnOtherBroker(placement);
  }

  private void disableAndWarn(UnreadableTable cause) {
    if (pause.isPresent()) {
      throw cause; // only the store can end the pause, so it must be asked again
    }
    disabled = true;
    LevelLog.log(
        log,
        broker.isInMemory() ? Level.DEBUG : Level.WARN,
        "A change of the broker of {} would not be noticed, and {} cannot hold it,"
            + " because {}, and restart",
        owner,
        owner.isOutbox() ? "bowline move" : "bowline move and bowline pause",
        cause.summary());
  }

  /**
   * Returns the record of which broker has the topic, after writing it if it is missing or out of
   * date; empty if the check is disabled.
   */
  Optional<TopicBrokerPlacement> readOrRecordPlacement(String topic) {
    return readOrRecordPlacement(topic, _ -> true);
  }

  /** As {@link #readOrRecordPlacement(String)}; empty too if a missing record is not allowed. */
  Optional<TopicBrokerPlacement> readOrRecordPlacement(
      String topic, Predicate<PlacementStore> allowsFirstRecord) {
    identifyBroker();
    for (BrokerIdentity here = connectedIdentity; here != null && !disabled; ) {
      TopicBrokerPlacement found =
          readAndTakeOverPlacements().stream()
              .filter(one -> one.topic().equals(topic))
              .findAny()
              .orElse(null);
      if (broker.isInMemory()) {
        return Optional.ofNullable(found);
      }
      if (found != null
          && found.state() == MoveState.ANYWHERE
          && !found.deadLetterAndShedTopics().containsAll(deadLetterAndShedTopics)
          && recordedTopics.add(topic)) {
        // A later move to another broker needs to know the dead-letter and shed topics.
        store.compareAndSet(found, found.withDeadLetterAndShedTopics(deadLetterAndShedTopics));
      }
      if (disabled || (found != null && !needsUpdate(found, here))) {
        return Optional.ofNullable(found);
      }
      if (found == null && !allowsFirstRecord.test(store)) {
        return Optional.empty();
      }
      int lanes = broker.transport().countLanes(topic);
      BrokerIdentity other = found == null ? null : found.otherBrokerOfMove();
      TopicBrokerPlacement next =
          new TopicBrokerPlacement(
              owner,
              topic,
              MoveState.SETTLED,
              here,
              lanes,
              other,
              deadLetterAndShedTopics,
              rollCallToRecord(found));
      try {
        if (next.equals(found) || store.compareAndSet(found, next)) {
          recordedTopics.add(topic);
          return Optional.of(next);
        }
      } catch (UnreadableTable denied) {
        disableAndWarn(denied);
      }
    }
    return Optional.empty();
  }

  private RollCallState rollCallToRecord(@Nullable TopicBrokerPlacement stored) {
    if (owner.isOutbox()) {
      return RollCallState.UNSUPPORTED;
    }
    return stored == null || stored.rollCall() == RollCallState.UNSUPPORTED
        ? RollCallState.READY
        : stored.rollCall();
  }

  /**
   * Answers a request of {@code bowline move}, to prove that a consumer on the recorded broker uses
   * this store and not a copy.
   */
  void answerRollCall(TopicBrokerPlacement placement) {
    BrokerIdentity here = connectedIdentity;
    if (placement.rollCall() == RollCallState.ASKED && here != null && placement.isOn(here)) {
      store.compareAndSet(placement, placement.withRollCall(RollCallState.ANSWERED));
    }
  }

  /**
   * Whether the stored record of a topic's broker should be written again. Each instance updates it
   * only once, since instances may know one cluster by different names.
   */
  private boolean needsUpdate(TopicBrokerPlacement stored, BrokerIdentity thisBroker) {
    if (stored.state() != MoveState.SETTLED || recordedTopics.contains(stored.topic())) {
      return false;
    }
    MatchLevel match = thisBroker.match(stored.broker());
    if (match.isSame()) {
      return stored.isOn(thisBroker);
    }
    if (stored.isOn(thisBroker) && recordedTopics.add(stored.topic())) {
      log.warn(
          "Topic {} was on {} for {}, and the broker does not say whether {} is the same cluster."
              + " If it is another, messages may be left behind: see bowline move",
          stored.topic(),
          stored.broker(),
          owner,
          thisBroker);
    }
    return false;
  }

  /**
   * Whether the topic is on another broker than this one; false before {@link
   * #readOrRecordPlacement}.
   */
  boolean isOnOtherBroker(TopicBrokerPlacement placement) {
    BrokerIdentity here = connectedIdentity;
    return here != null
        && (placement.state() != MoveState.ANYWHERE || broker.isInMemory())
        && (clusterHasChanged() || !(placement.isOn(here) || isChangeAccepted(placement, here)));
  }

  /**
   * Explains that a topic is being moved or is recorded on another broker, and what to do. The
   * first command is a dry run, since each remedy does harm in the wrong case: a move takes the
   * dead letters of another environment, and the others abandon messages.
   */
  String describeProblem(TopicBrokerPlacement placement) {
    if (broker.isInMemory()) {
      return describeStoreOfRealBroker(placement);
    }
    String topic = placement.topic();
    BrokerIdentity here = connectedIdentity;
    BrokerIdentity other = placement.otherBrokerOfMove();
    boolean changed = clusterHasChanged();
    boolean restartHelps =
        here != null && broker.state().acceptsChange() && canTakeOver(placement, here);
    if (changed && here != null && (restartHelps || !placement.isOn(here))) {
      return "%s has led to another cluster since this instance started: restart it"
          .formatted(here);
    }
    if (changed
        && here != null
        && canTakeOver(placement, here)
        && here.replacesStoppedLocalBroker(placement.broker())) {
      return "%s now leads to another cluster. To continue without what the earlier one held, restart this instance"
          .formatted(here);
    }
    if (changed) {
      return describeClusterChange(placement) + ". Then restart this instance";
    }
    if (restartHelps) {
      return ("its store now has topic %s on %s: an instance has started there later, or the store"
              + " was replaced. Deploy this instance with that address. If %s is right, stop the"
              + " instances on the other broker, and restart this one")
          .formatted(topic, placement.broker(), here);
    }
    if (placement.state() == MoveState.MOVING) {
      return "topic %s is being moved from %s to %s. If bowline move was interrupted, repeat it, or run it with --cancel"
          .formatted(topic, placement.broker(), other);
    }
    if (here != null && other != null && here.match(other).isSame()) {
      return "bowline move has moved topic %s to %s. Deploy this service with that address"
          .formatted(topic, placement.broker());
    }
    if (here != null && here.isOtherClusterAtSameAddress(placement.broker())) {
      return describeClusterChange(placement);
    }
    return ("its store has topic %1$s on %2$s, and this instance uses %3$s. If this address is a"
            + " mistake, correct it. If you are replacing the other broker, run: bowline move %2$s"
            + " %3$s %1$s --store STORE --dry-run. Without --dry-run, that drains the other broker"
            + " and takes its dead letters. If the other broker is gone, "
            + ACCEPT_CHANGE_ADVICE
            + " To give that up without a restart, or if the store is a copy, as in staging, change"
            + " only the store; run: bowline move %2$s %3$s %1$s --store STORE --old-is-gone")
        .formatted(topic, placement.broker(), here);
  }

  private String describeStoreOfRealBroker(TopicBrokerPlacement placement) {
    return ("its store has topic %s on %s, and this instance uses %s, which loses its messages when"
            + " the process ends. Correct the address, or give this instance another %s."
            + " acceptBrokerChange does not apply, since it would destroy the messages of the"
            + " real service")
        .formatted(
            placement.topic(),
            placement.broker(),
            connectedIdentity,
            store.servesAnyRealBroker()
                ? "file"
                : owner.isOutbox() ? "database or outbox" : "database or group");
  }

  private String describeClusterChange(TopicBrokerPlacement placement) {
    return ("%1$s now leads to another cluster, and the earlier one may still have messages of"
            + " topic %2$s. If the change is a mistake, correct it. If you are replacing that"
            + " cluster, run the consumers with an address OLD of it, and: bowline move OLD %1$s"
            + " %2$s --store STORE --dry-run. Without --dry-run, that drains the earlier cluster"
            + " and takes its dead letters. If that cluster is gone, "
            + ACCEPT_CHANGE_ADVICE
            + " If it is mirrored, or the store is a copy, change only the store; run: bowline move"
            + " %1$s %1$s %2$s --store STORE --old-is-gone")
        .formatted(connectedIdentity, placement.topic());
  }
}
