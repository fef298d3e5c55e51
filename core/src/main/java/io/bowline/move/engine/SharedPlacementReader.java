// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.move.engine.PlacementStore.GroupRecords;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the placements and pauses of all consumers in this process that have the same store in one
 * request. Its answer only confirms what a consumer knows already. If that has changed, or the
 * request has failed, the consumer reads by itself. Thread-safe.
 */
final class SharedPlacementReader {
  private static final Logger log = LoggerFactory.getLogger(SharedPlacementReader.class);

  /** The readers that have a consumer. Guarded by the class. */
  private static final List<SharedPlacementReader> IN_USE = new ArrayList<>();

  private static final GroupRecords NOTHING = new GroupRecords(List.of(), List.of());

  private record Answer(GroupRecords records, long validUntilNanos) {}

  private final Machine machine;
  private final SteadyClock clock;
  private final PlacementStore store;

  /** Has an entry for each consumer, so a group may repeat. */
  private final List<GroupOrOutbox> groups = new CopyOnWriteArrayList<>();

  private final AtomicBoolean reading = new AtomicBoolean();
  private volatile Answer lastAnswer;

  private SharedPlacementReader(Machine machine, PlacementStore store) {
    this.machine = machine;
    this.clock = machine.newClock();
    this.store = store;
    this.lastAnswer = new Answer(NOTHING, clock.nanos());
  }

  /** Adds a consumer of this group to the reader of its store, until {@link #unregister}. */
  static synchronized SharedPlacementReader register(
      Machine machine, PlacementStore store, GroupOrOutbox group) {
    SharedPlacementReader reader =
        IN_USE.stream()
            .filter(one -> one.machine.equals(machine) && one.store.equals(store))
            .findAny()
            .orElseGet(() -> new SharedPlacementReader(machine, store));
    if (reader.groups.isEmpty()) {
      IN_USE.add(reader);
    }
    reader.groups.add(group);
    return reader;
  }

  void unregister(GroupOrOutbox group) {
    synchronized (SharedPlacementReader.class) {
      groups.remove(group);
      if (groups.isEmpty()) {
        IN_USE.remove(this);
      }
    }
  }

  boolean isReading() {
    return reading.get();
  }

  /**
   * Checks that a placement and its group's pause are unchanged, and asks the store if its last
   * answer is too old.
   *
   * @return the nanoseconds until the next check, which are 0 while another thread asks; empty if
   *     they are not confirmed
   */
  OptionalLong confirm(TopicBrokerPlacement known, Optional<GroupPause> knownPause) {
    if (clock.nanos() - lastAnswer.validUntilNanos >= 0) {
      if (!reading.compareAndSet(false, true)) {
        return OptionalLong.of(0);
      }
      try {
        GroupRecords found = read();
        lastAnswer =
            new Answer(found, clock.nanos() + TopicBrokerPlacementCheck.readIntervalNanos(true));
      } finally {
        reading.set(false);
      }
    }
    Answer answer = lastAnswer;
    return answer.records.placements().contains(known)
            && answer.records.pauseOf(known.owner().name()).equals(knownPause)
        ? OptionalLong.of(answer.validUntilNanos - clock.nanos())
        : OptionalLong.empty();
  }

  private GroupRecords read() {
    try {
      return store.readGroups(groups.stream().distinct().toList());
    } catch (RuntimeException failure) {
      log.debug("The brokers of {} could not be read together", groups, failure);
      return NOTHING;
    }
  }
}
