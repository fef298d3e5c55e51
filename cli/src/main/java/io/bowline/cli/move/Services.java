// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.Placement;
import io.bowline.move.engine.Placement.Owner;
import io.bowline.move.engine.Placement.State;
import io.bowline.move.engine.PlacementStore;
import io.bowline.transport.TopicSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The groups and outboxes that a move concerns, as their stores record them. These records are all
 * the state that a move has, so each method reads them again and can be repeated.
 */
final class Services {
  private final List<PlacementStore> stores;
  private final Set<String> topics;
  private final BrokerIdentity oldBroker;
  private final BrokerIdentity newBroker;

  Services(
      List<PlacementStore> stores,
      Set<String> topics,
      BrokerIdentity oldBroker,
      BrokerIdentity newBroker) {
    this.stores = stores;
    this.topics = topics;
    this.oldBroker = oldBroker;
    this.newBroker = newBroker;
  }

  /** Returns the placements of the moving topics, on either broker. */
  List<Placement> placementsOfTopics() {
    return readAllPlacements()
        .filter(one -> topics.contains(one.topic()) && (isOnOldBroker(one) || isOnNewBroker(one)))
        .toList();
  }

  /** Returns the placements of any topic that are on the old broker. */
  List<Placement> placementsOnOldBroker() {
    return readAllPlacements().filter(this::isOnOldBroker).toList();
  }

  /** Returns the placements of the moving topics that are still on the old broker. */
  List<Placement> placementsToMove() {
    return readAllPlacements().filter(this::isToMove).toList();
  }

  /** The numbers of the stores, from 1, that have nothing to do with this move. */
  List<Integer> unaffectedStoreNumbers(Set<String> namedOutboxes) {
    return IntStream.rangeClosed(1, stores.size())
        .filter(
            number -> {
              Services alone =
                  new Services(stores.subList(number - 1, number), topics, oldBroker, newBroker);
              return alone.placementsOfTopics().isEmpty()
                  && alone.affectedOutboxes(namedOutboxes).isEmpty();
            })
        .boxed()
        .toList();
  }

  int storeCount() {
    return stores.size();
  }

  private Stream<Placement> readAllPlacements() {
    return stores.stream().flatMap(store -> store.readAll().stream());
  }

  private boolean isOnOldBroker(Placement one) {
    return one.isOn(oldBroker) && !isOnNewBroker(one);
  }

  private boolean isOnNewBroker(Placement one) {
    BrokerIdentity.Match match = newBroker.match(one.broker());
    return match.isSame() && match.compareTo(oldBroker.match(one.broker())) > 0;
  }

  /** Whether an earlier run has let some of the services work on the new broker. */
  boolean anyHasMoved() {
    return placementsOfTopics().stream().anyMatch(one -> isOnNewBroker(one) && one.other() != null);
  }

  boolean allHaveMoved() {
    return anyHasMoved() && placementsOfTopics().stream().noneMatch(this::isOnOldBroker);
  }

  /** Two moves of one topic would release each other's relays. */
  void requireNoOtherMove() {
    for (Placement one : placementsOfTopics()) {
      BrokerIdentity target = one.other();
      if (one.state() == State.MOVING && target != null && !newBroker.match(target).isSame()) {
        throw new IllegalStateException(
            "Topic %s is being moved from %s to %s: finish that move, or run it with --cancel"
                .formatted(one.topic(), one.broker(), target));
      }
    }
  }

  /**
   * The outboxes that send one of the topics to the old broker, or have their first message for it,
   * or may do so because they have recorded none.
   *
   * @param named further outboxes that the operator has named
   */
  Set<String> affectedOutboxes(Set<String> named) {
    Set<String> names = new TreeSet<>();
    stores.forEach(store -> names.addAll(affectedOutboxes(store, named)));
    return names;
  }

  private Set<String> affectedOutboxes(PlacementStore store, Set<String> named) {
    Set<String> names = new TreeSet<>();
    for (String name : store.countRelaysByOutbox().keySet()) {
      List<Placement> own = store.read(Owner.outbox(name));
      if (own.isEmpty()
          || named.contains(name)
          || own.stream().anyMatch(this::isToMove)
          || (own.stream().allMatch(this::isOnOldBroker)
              && !Collections.disjoint(store.topics(name), topics))) {
        names.add(name);
      }
    }
    return names;
  }

  /**
   * By outbox that is to move, the other topics that it has sent to the old broker, or has its
   * first messages for.
   */
  Map<String, Set<String>> otherTopicsByOutbox(Set<String> named) {
    Map<String, Set<String>> found = new TreeMap<>();
    for (PlacementStore store : stores) {
      for (String name : affectedOutboxes(store, named)) {
        Set<String> others = new TreeSet<>(store.topics(name));
        for (Placement one : store.read(Owner.outbox(name))) {
          if (isOnOldBroker(one)) {
            others.add(one.topic());
          } else {
            others.remove(one.topic());
          }
        }
        others.removeAll(topics);
        found.computeIfAbsent(name, first -> new TreeSet<>()).addAll(others);
      }
    }
    return found;
  }

  private boolean isToMove(Placement one) {
    return topics.contains(one.topic()) && isOnOldBroker(one);
  }

  /**
   * Gives the affected outboxes a placement for each moving topic, through which their relays can
   * be held.
   */
  void addOutboxPlacements(Set<String> named, ToIntFunction<String> lanes) {
    for (PlacementStore store : stores) {
      for (String name : affectedOutboxes(store, named)) {
        Owner outbox = Owner.outbox(name);
        if (store.read(outbox).stream().noneMatch(one -> topics.contains(one.topic()))) {
          topics.forEach(
              topic ->
                  store.replace(
                      null,
                      new Placement(
                          outbox,
                          topic,
                          State.SETTLED,
                          oldBroker,
                          lanes.applyAsInt(topic),
                          null,
                          Set.of())));
        }
      }
    }
  }

  /**
   * Moves the placements that the affected outboxes have of other topics, which the caller has
   * found deleted. A placement that stayed would give lanes to relays on the old broker.
   */
  void moveDeletedTopics(Set<String> named) {
    for (PlacementStore store : stores) {
      for (String name : affectedOutboxes(store, named)) {
        store.read(Owner.outbox(name)).stream()
            .filter(one -> isOnOldBroker(one) && !topics.contains(one.topic()))
            .filter(one -> one.state() == State.SETTLED)
            .forEach(one -> store.replace(one, one.movedTo(newBroker, one.lanes())));
      }
    }
  }

  /**
   * Lets the services use the topics on any broker, and returns the placements that this changes.
   *
   * @param groups further groups to allow, which need not have a placement yet
   */
  List<Placement> allowAnywhere(Set<String> groups, boolean dryRun) {
    List<Placement> changed = new ArrayList<>();
    for (PlacementStore store : stores) {
      for (String topic : topics) {
        for (String group : groups) {
          Owner owner = Owner.group(group, topic);
          Placement first =
              new Placement(
                  owner, topic, State.ANYWHERE, oldBroker, TopicSpec.DEFAULT_LANES, null, Set.of());
          if (dryRun ? store.read(owner).isEmpty() : store.replace(null, first)) {
            changed.add(first);
          }
        }
      }
    }
    UnaryOperator<Placement> free = one -> one.withState(State.ANYWHERE, null);
    changed.addAll(dryRun ? placementsChangedBy(free) : changePlacements(free));
    return changed;
  }

  /** Asks the relays to pause. */
  void holdRelays() {
    changePlacements(
        one -> one.state() == State.MOVING ? one : one.withState(State.MOVING, newBroker));
  }

  /** The held outboxes that still have a relay at work. */
  List<String> outboxesStillSending() {
    List<String> names = new ArrayList<>();
    for (PlacementStore store : stores) {
      store
          .countRelaysByOutbox()
          .forEach(
              (name, relays) -> {
                if (relays > 0
                    && store.read(Owner.outbox(name)).stream().anyMatch(this::isToMove)) {
                  names.add(name);
                }
              });
    }
    return names;
  }

  /**
   * Names a message that an outbox would send to the new broker, and that is larger than the given
   * number of bytes.
   */
  Optional<String> findMessageLargerThan(String topic, long bytes) {
    return stores.stream()
        .flatMap(
            store ->
                affectedOutboxes(store, Set.of()).stream()
                    .flatMap(
                        name ->
                            store.findMessageLargerThan(name, topic, bytes).stream()
                                .map(id -> "Message " + id + " in outbox " + name)))
        .findFirst();
  }

  /** Returns the placements that {@link #changePlacements} would change. */
  List<Placement> placementsChangedBy(UnaryOperator<Placement> next) {
    return readAllPlacements()
        .filter(one -> isToMove(one) && !next.apply(one).equals(one))
        .toList();
  }

  /**
   * Changes the placements of the moving topics on the old broker, and returns their earlier
   * values.
   */
  List<Placement> changePlacements(UnaryOperator<Placement> next) {
    List<Placement> changed = new ArrayList<>();
    for (boolean raced = true; raced; ) {
      raced = false;
      for (PlacementStore store : stores) {
        for (Placement one : store.readAll().stream().filter(this::isToMove).toList()) {
          Placement after = next.apply(one);
          if (after.equals(one)) {
            continue;
          }
          if (store.replace(one, after)) {
            changed.add(one);
          } else {
            raced = true;
          }
        }
      }
    }
    return changed;
  }
}
