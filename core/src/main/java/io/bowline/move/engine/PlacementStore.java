// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.engine.store.DatabaseInspector;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps placements, the records of which broker has each topic, and the pauses of groups, in one
 * database or Redis. Each method throws if the store fails; an {@link
 * io.bowline.engine.store.UnreadableTable} means that a retry is useless. Thread-safe.
 */
public interface PlacementStore {
  /** A store that also keeps the records of which broker has each topic. */
  interface Source {
    /**
     * Returns the store that records which broker has each topic, without a request to its server.
     */
    Optional<PlacementStore> placements();
  }

  /**
   * Returns where a store records which broker has each topic; empty if it keeps no such records.
   */
  static Optional<PlacementStore> of(@Nullable Object store) {
    return store instanceof Source source ? source.placements() : Optional.empty();
  }

  /**
   * Whether a store is known to have served a group or outbox on a real broker. Waits for the
   * store, and returns false if that fails.
   */
  static boolean recordsRealBroker(
      @Nullable Object store, TopicBrokerPlacement.GroupOrOutbox owner) {
    try {
      return of(store).filter(placements -> !placements.read(owner).isEmpty()).isPresent();
    } catch (RuntimeException _) {
      return false;
    }
  }

  /** Whether the records of this store hold only an instance with the in-memory broker. */
  default boolean servesAnyRealBroker() {
    return false;
  }

  List<TopicBrokerPlacement> read(TopicBrokerPlacement.GroupOrOutbox owner);

  /** What a store has about some groups. */
  record GroupRecords(List<TopicBrokerPlacement> placements, List<GroupPause> pauses) {
    public Optional<GroupPause> pauseOf(String group) {
      return pauses.stream().filter(one -> one.group().equals(group)).findAny();
    }
  }

  /** Reads the placements and pauses of several groups, in one request if the store can. */
  default GroupRecords readGroups(List<TopicBrokerPlacement.GroupOrOutbox> groups) {
    return new GroupRecords(
        groups.stream().flatMap(group -> read(group).stream()).toList(), List.of());
  }

  /** Reads the pauses of all groups. Meant for tools, since it may scan a table. */
  default List<GroupPause> readAllPauses() {
    return List.of();
  }

  /**
   * Stores, changes or deletes the pause of a group, unless it has another than the expected one by
   * now. Null stands for no pause.
   */
  default boolean compareAndSetPause(
      String group, @Nullable GroupPause expected, @Nullable GroupPause next) {
    throw new UnsupportedOperationException("This store keeps no pauses");
  }

  /**
   * Reads which broker is recorded for each topic of all groups and outboxes. Meant for tools,
   * since it may scan a table.
   */
  List<TopicBrokerPlacement> readAll();

  /**
   * Stores a placement, unless its owner and topic have another than the expected one by now.
   *
   * @param expected null if there is none
   */
  boolean compareAndSet(@Nullable TopicBrokerPlacement expected, TopicBrokerPlacement next);

  /** Returns a view of the outboxes and stored retries in the same database, without a request. */
  default DatabaseInspector inspector() {
    return DatabaseInspector.EMPTY;
  }
}
