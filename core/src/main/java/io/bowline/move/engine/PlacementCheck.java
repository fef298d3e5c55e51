// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.engine.UnreadableTable;
import io.bowline.move.engine.BrokerIdentity.Match;
import io.bowline.move.engine.Placement.Owner;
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
  private static final Duration USUAL_PAUSE = Duration.ofSeconds(5);

  /** How often they are read while an instance waits, or after a failure. */
  private static final Duration SHORT_PAUSE = Duration.ofSeconds(1);

  private final Connected broker;
  private final PlacementStore store;
  private final Owner owner;
  private final Set<String> letterTopics;
  private final Set<String> recorded = ConcurrentHashMap.newKeySet();
  private volatile @Nullable BrokerIdentity identity;
  private volatile @Nullable ClusterWatch watch;
  private volatile boolean off;
  private volatile boolean hasRead;

  private PlacementCheck(
      Connected broker, PlacementStore store, Owner owner, Set<String> letterTopics) {
    this.broker = broker;
    this.store = store;
    this.owner = owner;
    this.letterTopics = letterTopics;
  }

  /** Null without a store, and for a broker in memory, which ends with its process. */
  static @Nullable PlacementCheck of(
      Connected broker, Optional<PlacementStore> store, Owner owner, Set<String> letterTopics) {
    return store.isEmpty() || broker.config().address().scheme().equals("memory")
        ? null
        : new PlacementCheck(broker, store.get(), owner, letterTopics);
  }

  static long pauseNanos(boolean usual) {
    return (usual ? USUAL_PAUSE : SHORT_PAUSE).toNanos();
  }

  List<Placement> read() {
    try {
      List<Placement> found = off ? List.of() : store.read(owner);
      hasRead = true;
      return found;
    } catch (UnreadableTable unreadable) {
      turnOff(unreadable);
      return List.of();
    }
  }

  /** Whether the store has ever answered. */
  boolean hasRead() {
    return hasRead;
  }

  /** Asks the broker, unless that is done. */
  void identify() {
    if (identity == null && !off) {
      BrokerIdentity found = BrokerIdentity.of(broker).orElse(null);
      if (found == null) {
        off = true;
      } else {
        watch = new ClusterWatch(broker, found);
        identity = found;
      }
    }
  }

  /** Whether the address has led to another cluster since {@link #identify}. Does not wait. */
  boolean clusterHasChanged() {
    ClusterWatch by = watch;
    return by != null && !off && by.hasChanged();
  }

  /** Whether this check is of the same record as another, and on the broker that it names. */
  boolean serves(PlacementCheck other, Placement placement) {
    return owner.equals(other.owner)
        && store.equals(other.store)
        && identity != null
        && !isElsewhere(placement);
  }

  private void turnOff(UnreadableTable why) {
    off = true;
    log.warn(
        "A change of the broker of {} would not be noticed, and bowline move cannot hold it,"
            + " because {}, and restart",
        owner,
        why.summary());
  }

  /** The placement of a topic, after recording this broker if that is right; empty if unchecked. */
  Optional<Placement> place(String topic) {
    identify();
    for (BrokerIdentity here = identity; here != null && !off; ) {
      Placement found =
          read().stream().filter(one -> one.topic().equals(topic)).findAny().orElse(null);
      if (found != null
          && found.state() == State.ANYWHERE
          && !found.letterTopics().containsAll(letterTopics)
          && recorded.add(topic)) {
        store.replace(found, found.withLetterTopics(letterTopics)); // a later move needs them
      }
      if (off || (found != null && !isToUpdate(found, here))) {
        return Optional.ofNullable(found);
      }
      int lanes = broker.transport().lanes(topic);
      BrokerIdentity other = found == null ? null : found.other();
      Placement next = new Placement(owner, topic, State.SETTLED, here, lanes, other, letterTopics);
      try {
        if (next.equals(found) || store.replace(found, next)) {
          recorded.add(topic);
          return Optional.of(next);
        }
      } catch (UnreadableTable denied) {
        turnOff(denied);
      }
    }
    return Optional.empty();
  }

  /** Only once for each instance, since instances may know one cluster by different names. */
  private boolean isToUpdate(Placement found, BrokerIdentity here) {
    if (found.state() != State.SETTLED || recorded.contains(found.topic())) {
      return false;
    }
    Match match = here.match(found.broker());
    if (match.isSame()) {
      return found.isOn(here);
    }
    BrokerIdentity left = found.other();
    if ((left == null || !here.match(left).isSame()) && here.replacesLocal(found.broker())) {
      log.warn(
          "The local broker {} was replaced, so {} continues on {}, without what the earlier one"
              + " held",
          found.broker(),
          owner,
          here);
      return true;
    }
    if (found.isOn(here) && recorded.add(found.topic())) {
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

  /** Whether the topic is on another broker than this one; false before {@link #place}. */
  boolean isElsewhere(Placement placement) {
    BrokerIdentity here = identity;
    return here != null
        && placement.state() != State.ANYWHERE
        && (clusterHasChanged() || !placement.isOn(here));
  }

  /** What is the matter with a placement that is moving or elsewhere, and what to do. */
  String explain(Placement placement) {
    String topic = placement.topic();
    BrokerIdentity here = identity;
    BrokerIdentity other = placement.other();
    boolean changed = clusterHasChanged();
    if (changed && here != null && !placement.isOn(here)) {
      return "%s has led to another cluster since this instance started: restart it"
          .formatted(here);
    }
    if (changed) {
      return otherCluster(placement) + ". Then restart this instance";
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
      return otherCluster(placement);
    }
    return ("topic %1$s is on %2$s, which may still have messages. Keep the consumers there"
            + " running, and run: bowline move %2$s %3$s %1$s --store STORE. If that broker is"
            + " lost, add --old-is-gone")
        .formatted(topic, placement.broker(), here);
  }

  private String otherCluster(Placement placement) {
    return ("%1$s now leads to another cluster, and the earlier one may still have messages of"
            + " topic %2$s. Run the consumers with an address OLD of that one, and: bowline move"
            + " OLD %1$s %2$s --store STORE. If it is lost, run: bowline move %1$s %1$s %2$s"
            + " --store STORE --old-is-gone")
        .formatted(identity, placement.topic());
  }
}
