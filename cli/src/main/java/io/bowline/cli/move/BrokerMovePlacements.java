// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.move.engine.TopicBrokerPlacement.MoveState;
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
 * Reads and changes the placements that a move concerns. A placement is a store's record of which
 * broker a group or outbox uses for a topic. These records are all the state that a move has, so
 * each method reads them again and can be repeated.
 */
final class BrokerMovePlacements {
  private final List<PlacementStore> stores;
  private final Set<String> movingTopics;
  private final BrokerIdentity oldBroker;
  private final BrokerIdentity newBroker;

  BrokerMovePlacements(
      List<PlacementStore> stores,
      Set<String> movingTopics,
      BrokerIdentity oldBroker,
      BrokerIdentity newBroker) {
    this.stores = stores;
    this.movingTopics = movingTopics;
    this.oldBroker = oldBroker;
    this.newBroker = newBroker;
  }

  /**
   * Returns the records of which broker each group or outbox uses for the moving topics, whether
   * the old or the new one.
   */
  List<TopicBrokerPlacement> placementsOfMovingTopics() {
    return readAllPlacements()
        .filter(placement ->
            movingTopics.contains(placement.topic())
                && (isOnOldBroker(placement) || isOnNewBroker(placement)))
        .toList();
  }

  /** Returns the records of all groups and outboxes that use the old broker, for any topic. */
  List<TopicBrokerPlacement> placementsOnOldBroker() {
    return readAllPlacements().filter(this::isOnOldBroker).toList();
  }

  /**
   * Returns the records of the groups and outboxes that still use the old broker for a moving
   * topic.
   */
  List<TopicBrokerPlacement> placementsToMove() {
    return readAllPlacements().filter(this::isToMove).toList();
  }

  /**
   * Returns the positions, from 1, of the {@code --store} arguments whose stores this move does not
   * affect.
   */
  List<Integer> unaffectedStoreNumbers(Set<String> namedOutboxes) {
    return IntStream.rangeClosed(1, stores.size())
        .filter(number -> {
          BrokerMovePlacements ofStore =
              new BrokerMovePlacements(
                  stores.subList(number - 1, number), movingTopics, oldBroker, newBroker);
          return ofStore.placementsOfMovingTopics().isEmpty()
              && ofStore.affectedOutboxes(namedOutboxes).isEmpty();
        })
        .boxed()
        .toList();
  }

  int storeCount() {
    return stores.size();
  }

  private Stream<TopicBrokerPlacement> readAllPlacements() {
    return stores.stream().flatMap(store -> store.readAll().stream());
  }

  private boolean isOnOldBroker(TopicBrokerPlacement placement) {
    return placement.isOn(oldBroker) && !isOnNewBroker(placement);
  }

  private boolean isOnNewBroker(TopicBrokerPlacement placement) {
    BrokerIdentity.MatchLevel match = newBroker.match(placement.broker());
    return match.isSame() && match.compareTo(oldBroker.match(placement.broker())) > 0;
  }

  /** Whether an earlier run has let some of the services work on the new broker. */
  boolean anyHasMoved() {
    return placementsOfMovingTopics().stream()
        .anyMatch(placement -> isOnNewBroker(placement) && placement.otherBrokerOfMove() != null);
  }

  boolean allHaveMoved() {
    return anyHasMoved() && placementsOfMovingTopics().stream().noneMatch(this::isOnOldBroker);
  }

  /**
   * Fails if one of the topics is already being moved to a third broker, since each move would
   * resume the relays that the other has paused.
   */
  void requireNoOtherMove() {
    for (TopicBrokerPlacement placement : placementsOfMovingTopics()) {
      BrokerIdentity target = placement.otherBrokerOfMove();
      if (placement.state() == MoveState.MOVING
          && target != null
          && !newBroker.match(target).isSame()) {
        throw new IllegalStateException(
            "Topic %s is being moved from %s to %s: finish that move, or run it with --cancel"
                .formatted(placement.topic(), placement.broker(), target));
      }
    }
  }

  /**
   * The outboxes that send one of the topics to the old broker, or have their first message for it,
   * or may do so because they have recorded none.
   *
   * @param namedOutboxes further outboxes that the operator has named
   */
  Set<String> affectedOutboxes(Set<String> namedOutboxes) {
    Set<String> names = new TreeSet<>();
    stores.forEach(store -> names.addAll(affectedOutboxes(store, namedOutboxes)));
    return names;
  }

  private Set<String> affectedOutboxes(PlacementStore store, Set<String> namedOutboxes) {
    Set<String> names = new TreeSet<>();
    for (String name : store.inspector().countRelaysByOutbox().keySet()) {
      List<TopicBrokerPlacement> placements = store.read(GroupOrOutbox.outbox(name));
      if (placements.isEmpty()
          || namedOutboxes.contains(name)
          || placements.stream().anyMatch(this::isToMove)
          || (placements.stream().allMatch(this::isOnOldBroker)
              && !Collections.disjoint(store.inspector().readOutboxTopics(name), movingTopics))) {
        names.add(name);
      }
    }
    return names;
  }

  /**
   * By outbox that is to move, the other topics that it has sent to the old broker, or has its
   * first messages for.
   */
  Map<String, Set<String>> unmovedTopicsByOutbox(Set<String> namedOutboxes) {
    Map<String, Set<String>> topicsByOutbox = new TreeMap<>();
    for (PlacementStore store : stores) {
      for (String name : affectedOutboxes(store, namedOutboxes)) {
        Set<String> unmovedTopics = new TreeSet<>(store.inspector().readOutboxTopics(name));
        for (TopicBrokerPlacement placement : store.read(GroupOrOutbox.outbox(name))) {
          if (isOnOldBroker(placement)) {
            unmovedTopics.add(placement.topic());
          } else {
            unmovedTopics.remove(placement.topic());
          }
        }
        unmovedTopics.removeAll(movingTopics);
        topicsByOutbox.computeIfAbsent(name, _ -> new TreeSet<>()).addAll(unmovedTopics);
      }
    }
    return topicsByOutbox;
  }

  private boolean isToMove(TopicBrokerPlacement placement) {
    return movingTopics.contains(placement.topic()) && isOnOldBroker(placement);
  }

  /**
   * Records that the affected outboxes use the old broker for the moving topics, since relays can
   * be paused only through such a record.
   */
  void addOutboxPlacements(Set<String> namedOutboxes, ToIntFunction<String> lanes) {
    for (PlacementStore store : stores) {
      for (String name : affectedOutboxes(store, namedOutboxes)) {
        GroupOrOutbox outbox = GroupOrOutbox.outbox(name);
        if (store.read(outbox).stream()
            .noneMatch(placement -> movingTopics.contains(placement.topic()))) {
          movingTopics.forEach(topic ->
              store.compareAndSet(
                  null,
                  new TopicBrokerPlacement(
                      outbox,
                      topic,
                      MoveState.SETTLED,
                      oldBroker,
                      lanes.applyAsInt(topic),
                      null,
                      Set.of())));
        }
      }
    }
  }

  /**
   * Records the new broker also for the affected outboxes' other topics, which the caller has found
   * deleted. Otherwise relays on the old broker would still get outbox lanes.
   */
  void movePlacementsOfDeletedTopics(Set<String> namedOutboxes) {
    for (PlacementStore store : stores) {
      for (String name : affectedOutboxes(store, namedOutboxes)) {
        store.read(GroupOrOutbox.outbox(name)).stream()
            .filter(
                placement -> isOnOldBroker(placement) && !movingTopics.contains(placement.topic()))
            .filter(placement -> placement.state() == MoveState.SETTLED)
            .forEach(placement ->
                store.compareAndSet(
                    placement, placement.movedTo(newBroker, placement.laneCount())));
      }
    }
  }

  /**
   * Lets the services use the topics on any broker, and returns the stored records that this
   * changes.
   *
   * @param groups further groups to allow, which need not have a placement yet
   */
  List<TopicBrokerPlacement> allowTopicsOnAnyBroker(Set<String> groups, boolean dryRun) {
    List<TopicBrokerPlacement> changed = new ArrayList<>();
    for (PlacementStore store : stores) {
      for (String topic : movingTopics) {
        for (String group : groups) {
          GroupOrOutbox owner = GroupOrOutbox.group(group, topic);
          TopicBrokerPlacement initial =
              new TopicBrokerPlacement(
                  owner,
                  topic,
                  MoveState.ANYWHERE,
                  oldBroker,
                  TopicSpec.DEFAULT_LANES,
                  null,
                  Set.of());
          if (dryRun ? store.read(owner).isEmpty() : store.compareAndSet(null, initial)) {
            changed.add(initial);
          }
        }
      }
    }
    UnaryOperator<TopicBrokerPlacement> allowAnywhere =
        placement -> placement.withState(MoveState.ANYWHERE, null);
    changed.addAll(dryRun ? placementsChangedBy(allowAnywhere) : changePlacements(allowAnywhere));
    return changed;
  }

  /** Asks the relays to pause. */
  void holdRelays() {
    changePlacements(placement ->
        placement.state() == MoveState.MOVING
            ? placement
            : placement.withState(MoveState.MOVING, newBroker));
  }

  /** Returns the outboxes that were asked to pause, but still have a running relay. */
  List<String> outboxesStillSending() {
    List<String> names = new ArrayList<>();
    for (PlacementStore store : stores) {
      store
          .inspector()
          .countRelaysByOutbox()
          .forEach((name, relays) -> {
            if (relays > 0
                && store.read(GroupOrOutbox.outbox(name)).stream().anyMatch(this::isToMove)) {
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
        .flatMap(store ->
            affectedOutboxes(store, Set.of()).stream()
                .flatMap(name ->
                    store.inspector().findMessageLargerThan(name, topic, bytes).stream()
                        .map(id -> "Message " + id + " in outbox " + name)))
        .findFirst();
  }

  /**
   * Returns the stored records that {@link #changePlacements} would change, without changing them.
   */
  List<TopicBrokerPlacement> placementsChangedBy(UnaryOperator<TopicBrokerPlacement> update) {
    return readAllPlacements()
        .filter(placement -> isToMove(placement) && !update.apply(placement).equals(placement))
        .toList();
  }

  /**
   * Updates the stored records that still name the old broker for a moving topic, and returns their
   * earlier values.
   */
  List<TopicBrokerPlacement> changePlacements(UnaryOperator<TopicBrokerPlacement> update) {
    List<TopicBrokerPlacement> changed = new ArrayList<>();
    for (boolean raced = true; raced; ) {
      raced = false;
      for (PlacementStore store : stores) {
        for (TopicBrokerPlacement placement :
            store.readAll().stream().filter(this::isToMove).toList()) {
          TopicBrokerPlacement updated = update.apply(placement);
          if (updated.equals(placement)) {
            continue;
          }
          if (store.compareAndSet(placement, updated)) {
            changed.add(placement);
          } else {
            raced = true;
          }
        }
      }
    }
    return changed;
  }
}
