// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.engine.UnreadableTable;
import io.bowline.move.engine.BrokerIdentity.Match;
import io.bowline.move.engine.Placement.Owner;
import io.bowline.move.engine.Placement.RollCall;
import io.bowline.move.engine.Placement.State;
import io.bowline.transport.Connected;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the broker of one consumer or relay with the placements of its owner, and records those
 * that are missing. Its calls wait for the store and the broker. Thread-safe.
 */
final class PlacementCheck {
  private static final Logger log = LoggerFactory.getLogger(PlacementCheck.class);

  /** How often placements are read. */
  private static final Duration READ_INTERVAL = Duration.ofSeconds(5);

  /** How often placements are read while an instance waits, or after a failure. */
  private static final Duration SHORT_READ_INTERVAL = Duration.ofSeconds(1);

  private static final String ACCEPT_CHANGE_ADVICE =
      "restart with acceptBrokerChange (in Spring Boot bowline.accept-broker-change=true), which"
          + " gives up what it held.";

  private final Connected broker;
  private final PlacementStore store;
  private final Owner owner;
  private final Set<String> letterTopics;
  private final Set<String> recordedTopics = ConcurrentHashMap.newKeySet();
  private final Set<String> takenOverTopics = ConcurrentHashMap.newKeySet();
  private volatile @Nullable BrokerIdentity identity;
  private volatile @Nullable ClusterWatch clusterWatch;
  private volatile boolean disabled;
  private volatile boolean hasRead;

  /**
   * Whether {@code acceptBrokerChange} still applies. It does only to the records that an instance
   * finds at its start, or instances on two brokers would work at the same time.
   */
  private volatile boolean acceptsBrokerChange;

  private PlacementCheck(
      Connected broker, PlacementStore store, Owner owner, Set<String> letterTopics) {
    this.broker = broker;
    this.store = store;
    this.owner = owner;
    this.letterTopics = letterTopics;
    this.acceptsBrokerChange = broker.state().acceptsChange();
  }

  /**
   * Creates a check; returns null without a store, and for a broker in memory, which ends with its
   * process.
   */
  static @Nullable PlacementCheck of(
      Connected broker, Optional<PlacementStore> store, Owner owner, Set<String> letterTopics) {
    return store.isEmpty() || broker.config().address().scheme().equals("memory")
        ? null
        : new PlacementCheck(broker, store.get(), owner, letterTopics);
  }

  static long pauseNanos(boolean usual) {
    return (usual ? READ_INTERVAL : SHORT_READ_INTERVAL).toNanos();
  }

  /** The owner's placements, after taking over those that may follow it to this broker. */
  List<Placement> readPlacements() {
    try {
      List<Placement> found = disabled ? List.of() : store.read(owner);
      hasRead = true;
      BrokerIdentity here = identity;
      List<Placement> now =
          here == null ? found : found.stream().map(one -> takeOverIfAllowed(one, here)).toList();
      if (now.stream().noneMatch(one -> here == null || isChangeAccepted(one, here))) {
        acceptsBrokerChange = false;
      }
      return now;
    } catch (UnreadableTable unreadable) {
      turnOff(unreadable);
      return List.of();
    }
  }

  /**
   * Moves a placement to this broker at most once for each instance, or instances on two brokers
   * would move it back and forth.
   */
  private Placement takeOverIfAllowed(Placement found, BrokerIdentity here) {
    if (!canTakeOver(found, here)
        || recordedTopics.contains(found.topic())
        || takenOverTopics.contains(found.topic())) {
      return found;
    }
    boolean accepted = isChangeAccepted(found, here);
    if (!accepted && (here.match(found.broker()).isSame() || !here.replacesLocal(found.broker()))) {
      return found;
    }
    Placement next = found.movedTo(here, found.lanes()).withState(State.SETTLED, found.other());
    if (!store.replace(found, next)) {
      return found;
    }
    takenOverTopics.add(found.topic());
    log.warn(
        "Topic {} was on {}, and {} continues on {}, without what the earlier broker held, because"
            + " {}",
        found.topic(),
        found.broker(),
        owner,
        here,
        accepted ? "acceptBrokerChange is on" : "that local broker was replaced");
    return next;
  }

  private boolean isChangeAccepted(Placement placement, BrokerIdentity here) {
    return acceptsBrokerChange && canTakeOver(placement, here) && !placement.isOn(here);
  }

  /** A placement is not taken over during a move, nor by the broker that a move has left. */
  private static boolean canTakeOver(Placement placement, BrokerIdentity here) {
    BrokerIdentity left = placement.other();
    return placement.state() == State.SETTLED && (left == null || !here.match(left).isSame());
  }

  /** Whether the broker's identity is known, or is not needed because the check is disabled. */
  boolean isIdentified() {
    return identity != null || disabled;
  }

  /** Whether the store has ever answered. */
  boolean hasRead() {
    return hasRead;
  }

  /** Asks the broker for its identity, unless that is known already. */
  void identifyBroker() {
    if (identity == null && !disabled) {
      BrokerIdentity found = BrokerIdentity.of(broker).orElse(null);
      if (found == null) {
        disabled = true;
      } else {
        clusterWatch = new ClusterWatch(broker, found);
        identity = found;
      }
    }
  }

  /**
   * Whether the address has led to another cluster since {@link #identifyBroker}. Does not wait.
   */
  boolean clusterHasChanged() {
    ClusterWatch by = clusterWatch;
    return by != null && !disabled && by.hasChanged();
  }

  /** Whether this check is of the same record as another, and on the broker that it names. */
  boolean servesSamePlacement(PlacementCheck other, Placement placement) {
    return owner.equals(other.owner)
        && store.equals(other.store)
        && identity != null
        && !isElsewhere(placement);
  }

  private void turnOff(UnreadableTable why) {
    disabled = true;
    log.warn(
        "A change of the broker of {} would not be noticed, and bowline move cannot hold it,"
            + " because {}, and restart",
        owner,
        why.summary());
  }

  /** The placement of a topic, after recording this broker if that is right; empty if unchecked. */
  Optional<Placement> readOrRecordPlacement(String topic) {
    identifyBroker();
    for (BrokerIdentity here = identity; here != null && !disabled; ) {
      Placement found =
          readPlacements().stream().filter(one -> one.topic().equals(topic)).findAny().orElse(null);
      if (found != null
          && found.state() == State.ANYWHERE
          && !found.letterTopics().containsAll(letterTopics)
          && recordedTopics.add(topic)) {
        // A later move needs these topics.
        store.replace(found, found.withLetterTopics(letterTopics));
      }
      if (disabled || (found != null && !needsUpdate(found, here))) {
        return Optional.ofNullable(found);
      }
      int lanes = broker.transport().lanes(topic);
      BrokerIdentity other = found == null ? null : found.other();
      Placement next =
          new Placement(
              owner,
              topic,
              State.SETTLED,
              here,
              lanes,
              other,
              letterTopics,
              rollCallToRecord(found));
      try {
        if (next.equals(found) || store.replace(found, next)) {
          recordedTopics.add(topic);
          return Optional.of(next);
        }
      } catch (UnreadableTable denied) {
        turnOff(denied);
      }
    }
    return Optional.empty();
  }

  private RollCall rollCallToRecord(@Nullable Placement found) {
    if (owner.isOutbox()) {
      return RollCall.UNSUPPORTED;
    }
    return found == null || found.rollCall() == RollCall.UNSUPPORTED
        ? RollCall.READY
        : found.rollCall();
  }

  /** Shows a move that a consumer on the recorded broker uses this store. */
  void answerRollCall(Placement placement) {
    BrokerIdentity here = identity;
    if (placement.rollCall() == RollCall.ASKED && here != null && placement.isOn(here)) {
      store.replace(placement, placement.withRollCall(RollCall.ANSWERED));
    }
  }

  /**
   * A placement is updated only once by each instance, since instances may know one cluster by
   * different names.
   */
  private boolean needsUpdate(Placement found, BrokerIdentity here) {
    if (found.state() != State.SETTLED || recordedTopics.contains(found.topic())) {
      return false;
    }
    Match match = here.match(found.broker());
    if (match.isSame()) {
      return found.isOn(here);
    }
    if (found.isOn(here) && recordedTopics.add(found.topic())) {
      log.warn(
          "Topic {} was on {} for {}, and the broker does not say whether {} is the same cluster."
              + " If it is another, messages may be left behind: see bowline move",
          found.topic(),
          found.broker(),
          owner,
          here);
    }
    return false;
  }

  /**
   * Whether the topic is on another broker than this one; false before {@link
   * #readOrRecordPlacement}.
   */
  boolean isElsewhere(Placement placement) {
    BrokerIdentity here = identity;
    return here != null
        && placement.state() != State.ANYWHERE
        && (clusterHasChanged() || !(placement.isOn(here) || isChangeAccepted(placement, here)));
  }

  /**
   * What is the matter with a placement that is moving or elsewhere, and what to do. Most often the
   * earlier broker is gone, so that remedy comes first. It cannot harm another environment.
   */
  String describeProblem(Placement placement) {
    String topic = placement.topic();
    BrokerIdentity here = identity;
    BrokerIdentity other = placement.other();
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
        && here.replacesLocal(placement.broker())) {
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
    if (placement.state() == State.MOVING) {
      return "topic %s is being moved from %s to %s. If bowline move was interrupted, repeat it, or run it with --cancel"
          .formatted(topic, placement.broker(), other);
    }
    if (here != null && other != null && here.match(other).isSame()) {
      return "bowline move has moved topic %s to %s. Deploy this service with that address"
          .formatted(topic, placement.broker());
    }
    if (here != null && here.sharesOnlyTheAddress(placement.broker())) {
      return describeClusterChange(placement);
    }
    return ("its store has topic %1$s on %2$s, and this instance uses %3$s. If the other broker is"
            + " gone, "
            + ACCEPT_CHANGE_ADVICE
            + " If this address is a mistake, correct it. If the store is a copy, as in staging, or"
            + " to continue without a restart, change only the store; run: bowline move %2$s %3$s"
            + " %1$s --store STORE --old-is-gone. If you are replacing the other broker, leave out"
            + " --old-is-gone: the command then drains that broker, and takes its dead letters")
        .formatted(topic, placement.broker(), here);
  }

  private String describeClusterChange(Placement placement) {
    return ("%1$s now leads to another cluster, and the earlier one may still have messages of"
            + " topic %2$s. If the earlier cluster is gone, "
            + ACCEPT_CHANGE_ADVICE
            + " If the change is a mistake, correct it. If the store is a copy, or the"
            + " earlier cluster is mirrored, change only the store; run: bowline move"
            + " %1$s %1$s %2$s --store STORE --old-is-gone. If you are replacing that cluster,"
            + " run the consumers with an address OLD of it, and: bowline move OLD %1$s %2$s"
            + " --store STORE")
        .formatted(identity, placement.topic());
  }
}
