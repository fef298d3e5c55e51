// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;

import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LanePages;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Parked;
import io.bowline.outbox.Pending;
import io.bowline.outbox.Scheduled;
import io.bowline.outbox.SeekableOutboxStore;
import io.bowline.outbox.Standing;
import io.bowline.testkit.BrokenKit.CaughtBy;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Outboxes with one defect each. */
final class BrokenOutboxes {
  private BrokenOutboxes() {}

  /** A healthy one, of which a defect overrides a part. */
  static class Healthy implements SeekableOutboxStore {
    final OutboxStore behind;

    Healthy(OutboxStore behind) {
      this.behind = behind;
    }

    static LaneSeek seekFrom(LaneSeek lane, long from) {
      return new LaneSeek(lane.read(), from, lane.except(), lane.sum());
    }

    LanePages readWholeLanes(List<LaneSeek> lanes) {
      return behind.readFrom(
          lanes.stream()
              .map(lane ->
                  LaneSeek.fromStart(new LaneRead(lane.lease(), Map.of(), 0, Integer.MAX_VALUE)))
              .toList(),
          Long.MAX_VALUE);
    }

    @Override
    public String name() {
      return behind.name();
    }

    @Override
    public int lanes() {
      return behind.lanes();
    }

    @Override
    public Standing beat(String relay, Duration lease) {
      return behind.beat(relay, lease);
    }

    @Override
    public List<LaneLease> take(String relay, int most, Duration lease) {
      return behind.take(relay, most, lease);
    }

    @Override
    public void giveBack(List<LaneLease> leases) {
      behind.giveBack(leases);
    }

    @Override
    public void leave(String relay) {
      behind.leave(relay);
    }

    @Override
    public List<Integer> ready(String relay) {
      return behind.ready(relay);
    }

    @Override
    public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
      return behind.readFrom(lanes, bytes);
    }

    @Override
    public Set<LaneLease> finishMessages(Map<LaneLease, Map<Long, String>> confirmed) {
      return behind.finishMessages(confirmed);
    }

    @Override
    public boolean park(LaneLease lease, OutboxRow row, String reason) {
      return behind.park(lease, row, reason);
    }

    @Override
    public List<Parked> parked(int most) {
      return behind.parked(most);
    }

    @Override
    public boolean unpark(String token) {
      return behind.unpark(token);
    }

    @Override
    public Pending pending() {
      return behind.pending();
    }

    @Override
    public Duration overdue() {
      return behind.overdue();
    }

    @Override
    public int releaseDue() {
      return behind.releaseDue();
    }

    @Override
    public long countScheduled(long most) {
      return behind.countScheduled(most);
    }

    @Override
    public boolean numbered() {
      return behind.numbered();
    }

    @Override
    public Listening listen(Runnable woken) {
      return behind.listen(woken);
    }
  }

  /** The kit on one memory, which outlives the process that opened it. */
  abstract static class Shared extends OutboxStoreConformance {
    private final Map<String, InMemoryOutboxStore> stores = new HashMap<>();
    private final Function<InMemoryOutboxStore, OutboxStore> broken;

    Shared(Function<InMemoryOutboxStore, OutboxStore> broken) {
      this.broken = broken;
    }

    @Override
    Duration awaitTimeout() {
      return Duration.ofSeconds(5);
    }

    private synchronized InMemoryOutboxStore behind(String name) {
      return stores.computeIfAbsent(name, InMemoryOutboxStore::new);
    }

    @Override
    protected OutboxStore open(String name) {
      return broken.apply(behind(name));
    }

    @Override
    protected void append(String name, List<Message> messages) {
      behind(name).append(messages);
    }

    @Override
    protected void schedule(String name, Message message, Instant due) {
      behind(name).schedule(message, due);
    }

    @Override
    protected boolean reschedule(String name, String id, Instant due) {
      return behind(name).reschedule(id, due);
    }

    @Override
    protected boolean cancel(String name, String id) {
      return behind(name).cancel(id);
    }
  }

  /** Takes away what any relay names, without a look at the epoch: what a zombie does is done. */
  @CaughtBy({
    "aFinishUnderAnEarlierEpochChangesNothing",
    "aFinishAfterTheReleaseOfTheLaneChangesNothing"
  })
  static final class TrustsZombies extends Shared {
    TrustsZombies() {
      super(memory ->
          new Healthy(memory) {
            @Override
            public Set<LaneLease> finishMessages(Map<LaneLease, Map<Long, String>> confirmed) {
              confirmed.values().forEach(rows -> memory.lose(List.copyOf(rows.keySet())));
              return Set.of();
            }
          });
    }
  }

  /** Deletes a confirmed row, whichever message it holds by now. */
  @CaughtBy("aFinishLeavesARowWhoseIdWasAssignedAgain")
  static final class DeletesByRowIdAlone extends Shared {
    DeletesByRowIdAlone() {
      super(memory ->
          new Healthy(memory) {
            @Override
            public Set<LaneLease> finishMessages(Map<LaneLease, Map<Long, String>> confirmed) {
              confirmed.values().forEach(rows -> memory.lose(List.copyOf(rows.keySet())));
              return Set.of();
            }
          });
    }
  }

  /** Releases the lease that a relay has of a lane, whichever epoch was named. */
  @CaughtBy("aReleaseEndsNeitherALaterLeaseNorThatOfAnotherLane")
  static final class ReleasesAnyEpoch extends Shared {
    ReleasesAnyEpoch() {
      super(memory ->
          new Healthy(memory) {
            @Override
            public void giveBack(List<LaneLease> leases) {
              for (LaneLease old : leases) {
                super.giveBack(
                    List.of(old, new LaneLease(old.lane(), old.relay(), old.epoch() + 1)));
              }
            }
          });
    }
  }

  /** Releases all parked keys with a drop. */
  @CaughtBy("aDropLeavesTheSameKeyOfAnotherTopicAndOfAnotherOutbox")
  static final class DropUnparksAllKeys extends Shared {
    DropUnparksAllKeys() {
      super(memory ->
          new Healthy(memory) {
            @Override
            public boolean drop(String token, String messageId, String who) {
              boolean dropped = memory.drop(token, messageId, who);
              memory.parked(9).forEach(key -> memory.unpark(key.token()));
              return dropped;
            }
          });
    }
  }

  /** Drops the refused message of a key, whichever was named. */
  @CaughtBy("onlyTheRefusedMessageIsCorrectedOrDroppedAndNoNumberIsMissing")
  static final class DropsAnyMessage extends Shared {
    DropsAnyMessage() {
      super(memory ->
          new Healthy(memory) {
            @Override
            public List<OutboxRow> parkedRows(String token, int most, long bytes) {
              return memory.parkedRows(token, most, bytes);
            }

            @Override
            public boolean drop(String token, String messageId, String who) {
              return memory.drop(token, memory.parked(1).getFirst().messageId(), who);
            }
          });
    }
  }

  /** Reads from the start of a lane, whatever the position. */
  @CaughtBy("aLaneIsReadBehindAnId")
  static final class IgnoresPositions extends Shared {
    IgnoresPositions() {
      super(behind ->
          new Healthy(behind) {
            @Override
            public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
              return behind.readFrom(lanes.stream().map(lane -> seekFrom(lane, 0)).toList(), bytes);
            }
          });
    }
  }

  /** Leaves the last id out of the sum. */
  @CaughtBy("theSumOfIdsIsThatOfTheWaitingRowsOfALane")
  static final class SumsOneTooFew extends Shared {
    SumsOneTooFew() {
      super(behind ->
          new Healthy(behind) {
            @Override
            public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
              List<LaneSeek> earlier =
                  lanes.stream().map(lane -> seekFrom(lane, Math.max(0, lane.from() - 1))).toList();
              return new LanePages(
                  behind.readFrom(lanes, bytes).rows(), behind.readFrom(earlier, bytes).sums());
            }
          });
    }
  }

  /** Adds known rows to the sum of a read. */
  @CaughtBy("aReadFromAnIdLeavesKnownRowsOutOfItsRowsAndItsSum")
  static final class SumsKnownRows extends Shared {
    SumsKnownRows() {
      super(behind ->
          new Healthy(behind) {
            @Override
            public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
              LaneSeek lane = lanes.getFirst();
              LaneSeek all =
                  new LaneSeek(
                      new LaneRead(lane.lease(), Map.of(), 0, 1),
                      lane.from(),
                      Set.of(),
                      LaneSeek.Sum.ALWAYS);
              return new LanePages(
                  behind.readFrom(lanes, bytes).rows(),
                  behind.readFrom(List.of(all), bytes).sums());
            }
          });
    }
  }

  /** Remembers how far it read, as a poller with a cursor does. */
  @CaughtBy({"aKeyLiesInOneLaneInTheOrderOfAppending"})
  static final class ReadsWithACursor extends Shared {
    ReadsWithACursor() {
      super(behind ->
          new Healthy(behind) {
            private final Map<Integer, Long> last = new HashMap<>();

            @Override
            public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
              LanePages pages =
                  behind.readFrom(
                      lanes.stream()
                          .map(lane ->
                              seekFrom(lane, last.getOrDefault(lane.lease().lane(), 0L) + 1))
                          .toList(),
                      bytes);
              pages
                  .rows()
                  .forEach((lease, rows) -> rows.forEach(row -> last.put(lease.lane(), row.id())));
              return pages;
            }
          });
    }
  }

  /** Reads only behind the rows that the relay knows, and so misses a late commit. */
  @CaughtBy({"onlyRowsThatAreKnownWithTheirMessagesAreLeftOut"})
  static final class ReadsBehindKnownRows extends Shared {
    ReadsBehindKnownRows() {
      super(behind ->
          new Healthy(behind) {
            @Override
            public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
              return behind.readFrom(
                  lanes.stream()
                      .map(lane ->
                          seekFrom(
                              lane,
                              lane.read().known().keySet().stream().reduce(lane.from(), Math::max)))
                      .toList(),
                  bytes);
            }
          });
    }
  }

  /** Leases a lane to every relay that asks. */
  @CaughtBy({"eachLaneIsLentToOneRelayAtATime", "ofRelaysThatTakeAtOnceOneHasEachLane"})
  static final class LendsTwice extends Shared {
    LendsTwice() {
      super(behind ->
          new Healthy(behind) {
            @Override
            public List<LaneLease> take(String relay, int most, Duration lease) {
              return IntStream.range(0, Math.min(most, lanes()))
                  .mapToObj(lane -> new LaneLease(lane, relay, 1))
                  .toList();
            }
          });
    }
  }

  /** Parks the message and lets the rest of its key pass. */
  @CaughtBy({"aParkedKeyIsPutAsideWithAllOfItAndNoOther", "unparkedMessagesKeepTheirOrder"})
  static final class ParksOneOfAKey extends Shared {
    ParksOneOfAKey() {
      super(behind ->
          new Healthy(behind) {
            @Override
            public boolean park(LaneLease lease, OutboxRow row, String reason) {
              return deleteRows(behind, lease, List.of(row));
            }
          });
    }
  }

  /** Forgets what a relay has with its beat. */
  @CaughtBy({"aHeartbeatRenewsTheLeasesOfItsRelay"})
  static final class DoesNotRenew extends Shared {
    DoesNotRenew() {
      super(behind ->
          new Healthy(behind) {
            @Override
            public Standing beat(String relay, Duration lease) {
              return super.beat(relay, Duration.ofMillis(1));
            }
          });
    }
  }

  /** Reads as much as there is. */
  @CaughtBy({"aReadIsBoundedByRowsAndBytesAndGivesOneAtLeast"})
  static final class ReadsAll extends Shared {
    ReadsAll() {
      super(behind ->
          new Healthy(behind) {
            @Override
            public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
              return readWholeLanes(lanes);
            }
          });
    }
  }

  /** Knows no age of what no relay has seen yet. */
  @CaughtBy({"waitingMessagesAreCountedWithTheirAge"})
  static final class KnowsNoAgeWithoutRelay extends Shared {
    KnowsNoAgeWithoutRelay() {
      super(behind ->
          new Healthy(behind) {
            private boolean relayed;

            @Override
            public List<LaneLease> take(String relay, int most, Duration lease) {
              relayed = true;
              return super.take(relay, most, lease);
            }

            @Override
            public Pending pending() {
              Pending all = super.pending();
              return relayed ? all : new Pending(all.rows(), Duration.ZERO, all.parked());
            }
          });
    }
  }

  /** Ignores due times. */
  @CaughtBy({
    "aScheduledMessageIsNotReleasedEarlyAndDelaysNothing",
    "aKeyIsReleasedByDueTimeThenByInsertionAndNumberedThen"
  })
  static final class ReleasesAtOnce extends Shared {
    ReleasesAtOnce() {
      super(Healthy::new);
    }

    @Override
    protected void schedule(String name, Message message, Instant due) {
      super.schedule(name, message, Instant.EPOCH);
    }
  }

  /** Reports a cancellation that came after the release as done. */
  @CaughtBy("onlyAScheduledMessageCanBeCancelled")
  static final class AlwaysCancels extends Shared {
    AlwaysCancels() {
      super(Healthy::new);
    }

    @Override
    protected boolean cancel(String name, String id) {
      super.cancel(name, id);
      return true;
    }
  }

  /** Keeps the first due time. */
  @CaughtBy("aRescheduledMessageIsReleasedAtItsNewTimeOnly")
  static final class KeepsTheDueTime extends Shared {
    KeepsTheDueTime() {
      super(Healthy::new);
    }

    @Override
    protected boolean reschedule(String name, String id, Instant due) {
      return true;
    }
  }

  /** Overwrites a scheduled message that has the same id. */
  @CaughtBy("theIdOfAScheduledMessageIsRefused")
  static final class OverwritesScheduledMessages extends Shared {
    OverwritesScheduledMessages() {
      super(Healthy::new);
    }

    @Override
    protected void schedule(String name, Message message, Instant due) {
      cancel(name, message.id().orElseThrow());
      super.schedule(name, message, due);
    }
  }

  /** Stores scheduled messages without their headers. */
  @CaughtBy("aScheduledMessageIsReleasedOnceAsItWas")
  static final class SchedulesWithoutHeaders extends Shared {
    SchedulesWithoutHeaders() {
      super(Healthy::new);
    }

    @Override
    protected void schedule(String name, Message message, Instant due) {
      super.schedule(name, message.withoutHeaders(_ -> true), due);
    }
  }

  /** Appends a due message twice, as two relays without a lock do. */
  @CaughtBy("relaysThatReleaseAtOnceReleaseEachMessageOnceAndInOrder")
  static final class ReleasesTwice extends Shared {
    ReleasesTwice() {
      super(memory ->
          new Healthy(memory) {
            @Override
            public int releaseDue() {
              List<Scheduled> due = memory.overdue().isZero() ? List.of() : memory.scheduled(1);
              due.forEach(one ->
                  memory.append(
                      List.of(Message.to(one.topic()).key(one.key()).id(one.messageId()))));
              return super.releaseDue();
            }
          });
    }
  }

  /** Counts the delay from the due time, however long before the scheduling that was. */
  @CaughtBy("aTimeInThePastIsOverdueSinceItsScheduling")
  static final class OverdueSinceTheDueTime extends Shared {
    OverdueSinceTheDueTime() {
      super(memory ->
          new Healthy(memory) {
            @Override
            public Duration overdue() {
              return super.overdue().isZero() ? Duration.ZERO : Duration.ofDays(9_000);
            }
          });
    }
  }

  /** Releases nothing while many messages wait, whatever their topic. */
  @CaughtBy("theBacklogOfATopicDoesNotStopTheScheduledMessagesOfAnother")
  static final class PausesAllTopics extends Shared {
    PausesAllTopics() {
      super(memory ->
          new Healthy(memory) {
            @Override
            public int releaseDue() {
              return pending().rows() < 10_000 ? super.releaseDue() : 0;
            }
          });
    }
  }

  /** Counts all scheduled messages, whatever the limit. */
  @CaughtBy("scheduledMessagesAreCountedUpToALimit")
  static final class CountsWithoutLimit extends Shared {
    CountsWithoutLimit() {
      super(memory ->
          new Healthy(memory) {
            @Override
            public long countScheduled(long most) {
              return super.countScheduled(Long.MAX_VALUE);
            }
          });
    }
  }

  @CaughtBy("tenTimesTheBacklogAndHistoryCostAtMostHalfAsMuchAgain")
  static final class ReadsWholeLanes extends Shared {
    private final AtomicLong reads = new AtomicLong();

    ReadsWholeLanes() {
      super(Healthy::new);
    }

    @Override
    protected OutboxStore open(String name) {
      return new Healthy(super.open(name)) {
        @Override
        public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
          readWholeLanes(lanes).rows().values().forEach(rows -> reads.addAndGet(rows.size()));
          return behind.readFrom(lanes, bytes);
        }
      };
    }

    @Override
    protected OptionalLong reads() {
      return OptionalLong.of(reads.get());
    }
  }

  /** Appends on a connection of its own, which the caller's rollback does not reach. */
  @CaughtBy("aMessageThatIsRolledBackIsNeverRead")
  static final class CommitsEachAppend extends Shared {
    CommitsEachAppend() {
      super(Healthy::new);
    }

    @Override
    protected AutoCloseable appendWithoutCommit(String name, Message message) {
      append(name, List.of(message));
      return () -> {};
    }
  }

  /** Locks its whole table for each transaction. */
  @CaughtBy("anOpenAppendDelaysNoMessageOfAnotherKey")
  static final class WaitsForOpenAppends extends Shared {
    private final Semaphore table = new Semaphore(1);

    WaitsForOpenAppends() {
      super(Healthy::new);
    }

    @Override
    protected AutoCloseable appendWithoutCommit(String name, Message message) {
      table.acquireUninterruptibly();
      return table::release;
    }

    @Override
    protected void append(String name, List<Message> messages) {
      table.acquireUninterruptibly();
      super.append(name, messages);
      table.release();
    }
  }

  /** Stores a missing body as an empty one. */
  @CaughtBy("aTombstoneAndAnEmptyBodyStayApart")
  static final class LosesTombstones extends Shared {
    LosesTombstones() {
      super(Healthy::new);
    }

    @Override
    protected void append(String name, List<Message> messages) {
      super.append(name, messages.stream().map(one -> one.body(one.body())).toList());
    }
  }
}
