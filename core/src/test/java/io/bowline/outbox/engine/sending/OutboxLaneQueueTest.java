// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.reading.OutboxLaneReadPlanner;
import io.bowline.outbox.engine.reading.OutboxReadRequest;
import io.bowline.outbox.engine.reading.OutboxReadScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What one lane of an outbox may send when. */
final class OutboxLaneQueueTest {
  private static final long SECOND = 1_000_000_000;
  private static final RowOrderingKey KEY_A = TestDestinations.key("a");

  private final OutboxLaneQueue queue = TestDestinations.queue();

  private static OutboxRow row(long id, String key) {
    return new OutboxRow(id, 0, Message.to("t").key(key).id("m" + id).text("abc"));
  }

  private static OutboxRow unkeyed(long id) {
    return new OutboxRow(id, 0, Message.to("t").id("m" + id));
  }

  /** All that may be sent now. */
  private List<Long> sent(long now) {
    return sent(queue, now);
  }

  private static List<Long> sent(OutboxLaneQueue queue, long now) {
    List<Long> all = new ArrayList<>();
    for (List<OutboxRow> run = queue.takeRowsOfNextKey(now);
        !run.isEmpty();
        run = queue.takeRowsOfNextKey(now)) {
      run.forEach(row -> all.add(row.id()));
    }
    return all;
  }

  private void deleteConfirmed() {
    queue.confirmedRows().endDeletion(queue.confirmedRows().beginDeletion(), true);
  }

  @Test
  void oneMessageOfAKeyIsInFlightUntilItsConfirm() {
    queue.add(List.of(row(1, "a"), row(2, "a"), row(3, "b"), unkeyed(4), unkeyed(5)));
    assertEquals(List.of(1L, 3L, 4L, 5L), sent(0));
    queue.recordConfirm(1);
    assertEquals(List.of(2L), sent(0));
    assertEquals(Map.of(1L, "m1"), queue.confirmedRows().copyMessageIdsByRow());
    assertEquals(4, queue.unconfirmedCount());
  }

  private static OutboxLaneQueue withRuns() {
    RelayDestination proven = TestDestinations.one();
    proven.tryAdmitSend(TestDestinations.key("earlier"), 0);
    proven.recordConfirm(0);
    proven.recordConfirmedSize(100);
    return new OutboxLaneQueue(_ -> proven);
  }

  @Test
  void aRunEndsWithAMessageThatIsLargerThanAnyStoredOne() {
    OutboxLaneQueue runs = withRuns();
    OutboxRow large = new OutboxRow(2, 0, row(2, "a").message().header("h", "x".repeat(100)));
    runs.add(List.of(row(1, "a"), large, row(3, "a")));
    assertEquals(List.of(1L, 2L), runs.takeRowsOfNextKey(0).stream().map(OutboxRow::id).toList());
    runs.recordConfirm(1);
    assertEquals(List.of(), runs.takeRowsOfNextKey(0));
  }

  @Test
  void aRunThatFailsAfterTheLaneWasLostIsDroppedOnceAllItsRowsHaveResults() {
    OutboxLaneQueue runs = withRuns();
    runs.add(List.of(row(1, "a"), row(2, "a"), row(3, "a")));
    assertEquals(3, runs.takeRowsOfNextKey(0).size());
    runs.recordFailure(2, 100);
    runs.dropUnsentRows();
    runs.recordFailure(3, 0);
    assertEquals(List.of(), runs.takeRowsOfNextKey(100));
    assertFalse(runs.getAndResetHasDroppedRows());
    runs.recordConfirm(1);
    assertTrue(runs.getAndResetHasDroppedRows());
    assertEquals(Set.of(1L), runs.messageIdsByRow().keySet());
  }

  @Test
  void aRowThatIsReadTwiceIsSentOnce() {
    List<OutboxRow> rows = List.of(row(1, "a"), row(2, "b"));
    queue.add(rows);
    assertEquals(List.of(1L, 2L), sent(0));
    queue.recordConfirm(1);
    queue.add(rows);
    assertEquals(List.of(), sent(0));
    deleteConfirmed();
    assertEquals(Map.of(2L, "m2"), queue.messageIdsByRow());
    assertEquals(1, queue.unconfirmedCount());
  }

  @Test
  void aLateCommitIsSentBeforeWaitingRowsWithHigherIds() {
    queue.add(List.of(row(5, "a"), row(7, "a")));
    assertEquals(List.of(5L), sent(0));
    queue.add(List.of(row(3, "a"), row(5, "a"), row(6, "a"), row(7, "a")));
    for (long expected : List.of(3L, 6L, 7L)) {
      queue.recordConfirm(queue.confirmedRows().count() == 0 ? 5 : lastSent);
      lastSent = sent(0).getFirst();
      assertEquals(expected, lastSent);
    }
  }

  private long lastSent;

  @Test
  void afterAFailureTheKeyWaitsAndTheSameOneIsFirst() {
    queue.add(List.of(row(1, "a"), row(2, "a"), row(3, "b"), row(4, "b")));
    assertEquals(List.of(1L, 3L), sent(0));
    queue.recordFailure(1, 100);
    assertEquals(List.of(), sent(99));
    queue.recordConfirm(3);
    assertEquals(List.of(4L), sent(99));
    assertEquals(List.of(1L), sent(100));
    queue.recordConfirm(1);
    assertEquals(List.of(2L), sent(100));
  }

  @Test
  void aRefusedMessageStopsItsKeyUntilThatIsParked() {
    queue.add(List.of(row(1, "a"), row(2, "a"), row(3, "b")));
    assertEquals(List.of(1L, 3L), sent(0));
    queue.recordRefusal(1, "too large");
    queue.add(List.of(row(1, "a"), row(2, "a"), row(4, "a")));
    assertEquals(List.of(), sent(1_000));
    OutboxLaneQueue.RefusedRow refused = queue.refusedRows().getFirst();
    assertEquals("too large", refused.reason());
    queue.removeParked(refused);
    assertEquals(List.of(), queue.refusedRows());
    assertEquals(1, queue.unconfirmedCount());
    assertEquals(3, queue.unconfirmedBytes());
    queue.add(List.of(row(1, "a"), row(2, "a"))); // it was unparked
    assertEquals(List.of(1L), sent(0));
  }

  @Test
  void aFailedDeleteIsRetriedWithoutResending() {
    List<OutboxRow> rows = List.of(row(1, "a"));
    queue.add(rows);
    assertEquals(List.of(1L), sent(0));
    queue.recordConfirm(1);
    Map<Long, String> deleting = queue.confirmedRows().beginDeletion();
    assertFalse(queue.confirmedRows().hasRowsAwaitingDeletion());
    queue.confirmedRows().endDeletion(deleting, false);
    assertEquals(Map.of(1L, "m1"), queue.confirmedRows().beginDeletion());
    queue.add(rows);
    assertEquals(List.of(), sent(0));
  }

  @Test
  void whenTheLaneIsLostNothingIsSentTwiceByThisRelay() {
    queue.add(List.of(row(1, "a"), row(2, "a"), row(3, "b"), row(4, "c")));
    assertEquals(List.of(1L, 3L, 4L), sent(0));
    queue.recordConfirm(3);
    queue.recordRefusal(4, "no");
    queue.dropUnsentRows();
    assertEquals(List.of(), queue.refusedRows());
    assertEquals(1, queue.unconfirmedCount());
    assertEquals(3, queue.unconfirmedBytes());
    queue.add(List.of(row(1, "a"), row(2, "a"), row(3, "b"), row(4, "c")));
    assertEquals(List.of(4L), sent(0));
    queue.recordConfirm(1);
    assertEquals(List.of(2L), sent(0));
  }

  /** As after a restore of the database. */
  @Test
  void aNewRowUnderAKnownIdWaitsWithItsKeyAndIsSent() {
    queue.add(List.of(row(1, "a")));
    assertEquals(List.of(1L), sent(0));
    OutboxRow other = new OutboxRow(1, 0, Message.to("t").key("b").id("other"));
    List<OutboxRow> restored = List.of(other, row(2, "b"), row(3, "c"));
    queue.add(restored);
    assertEquals(List.of(3L), sent(0));
    queue.recordConfirm(1);
    queue.add(restored);
    assertEquals(List.of(), sent(0));
    deleteConfirmed();
    queue.add(restored);
    assertEquals(List.of(other), queue.takeRowsOfNextKey(0));
  }

  @Test
  void messagesInFlightAreBounded() {
    queue.add(LongStream.rangeClosed(1, 1_000).mapToObj(OutboxLaneQueueTest::unkeyed).toList());
    assertEquals(OutboxLaneQueue.MAX_KEYS_IN_FLIGHT, sent(0).size());
    assertEquals(List.of(), sent(0));
    queue.recordConfirm(7);
    assertEquals(1, sent(0).size());
  }

  @Test
  void anAnswerThatComesTwiceOrLateChangesNothing() {
    queue.add(List.of(row(1, "a"), row(2, "a")));
    assertEquals(List.of(1L), sent(0));
    queue.recordConfirm(1);
    queue.recordConfirm(1);
    queue.recordFailure(1, 0);
    queue.recordRefusal(2, "it is not in flight");
    assertEquals(List.of(2L), sent(0));
    assertEquals(1, queue.keysInFlight());
  }

  /** Reads that repeat, answers of all kinds, lost lanes: whatever comes, keys stay in order. */
  @Test
  void firstConfirmsOfAKeyAlwaysFollowTheOrderOfIds() {
    for (long seed = 0; seed < 300; seed++) {
      Run run = new Run(new Random(seed));
      run.all();
      assertTrue(run.inOrder(), "seed " + seed + ": " + run.arrivals);
    }
  }

  /** A table, a broker and a relay of one lane, by chance. */
  private static final class Run {
    final Random random;
    final OutboxLaneQueue queue = TestDestinations.queue();
    final TreeMap<Long, OutboxRow> table = new TreeMap<>();
    final List<Long> inFlight = new ArrayList<>();
    final List<OutboxRow> arrivals = new ArrayList<>();
    final Set<Long> arrived = new HashSet<>();
    final Set<Long> confirmed = new HashSet<>();
    final LaneLease lease = new LaneLease(0, "r", 1);
    final OutboxLaneReadPlanner requests =
        new OutboxLaneReadPlanner(
            queue, TestDestinations.all(), new OutboxReadScheduler(Duration.ZERO, 0), 0);

    /** The request that the store has answered, and its rows, which the lane has not seen yet. */
    @Nullable OutboxReadRequest answered;

    List<OutboxRow> result = List.of();

    Run(Random random) {
      this.random = random;
      for (long id = 1; id <= 60; id++) {
        table.put(id, row(id, "k" + random.nextInt(5)));
      }
    }

    void all() {
      for (long now = 0; !table.isEmpty() && now < 100_000; now++) {
        switch (random.nextInt(7)) {
          case 0 -> request();
          case 1 -> queue.takeRowsOfNextKey(now).forEach(this::send);
          case 2 -> answer(now);
          case 3 -> {
            Map<Long, String> rows = queue.confirmedRows().beginDeletion();
            rows.keySet().forEach(table::remove);
            queue.confirmedRows().endDeletion(rows, true);
          }
          case 4 -> read();
          case 5 -> deliver();
          default -> {
            if (random.nextInt(10) == 0) {
              requests.withdrawRequest();
              queue.dropUnsentRows();
            }
          }
        }
      }
      assertTrue(table.isEmpty(), () -> "left " + table.keySet());
    }

    private void request() {
      requests.markRequestOutdated();
      requests.requestRows(lease, false, 0);
    }

    private void read() {
      OutboxReadRequest request = requests.nextRequest();
      if (request != null) {
        LaneRead read = request.seek().read();
        result =
            table.values().stream()
                .filter(row -> !read.knows(row))
                .limit(1 + random.nextInt(20))
                .toList();
        answered = request;
        requests.markAnswered();
      }
    }

    private void deliver() {
      if (answered != null) {
        requests.acceptReadResult(
            answered, new OutboxReadRequest.ReadResult(result, false, null, 0), lease, 0);
      }
      answered = null;
    }

    private void send(OutboxRow row) {
      assertFalse(confirmed.contains(row.id()), () -> row + " was confirmed, and is sent again");
      inFlight.add(row.id());
    }

    private void answer(long now) {
      if (inFlight.isEmpty()) {
        return;
      }
      long id = inFlight.remove(random.nextInt(inFlight.size()));
      boolean stored = random.nextInt(3) > 0;
      OutboxRow row = table.get(id);
      if (stored && row != null && arrived.add(id)) {
        arrivals.add(row);
      }
      if (stored && random.nextInt(4) > 0) {
        queue.recordConfirm(id);
        confirmed.add(id);
      } else {
        queue.recordFailure(id, now + random.nextInt(10));
      }
      if (queue.getAndResetHasDroppedRows()) {
        requests.withdrawRequest();
      }
    }

    boolean inOrder() {
      TreeMap<String, Long> last = new TreeMap<>();
      return arrivals.stream()
          .allMatch(row -> {
            Long before = last.put(row.message().key().orElseThrow(), row.id());
            return before == null || before < row.id();
          });
    }
  }

  @Test
  void aRetryOnRequestDoesNotWaitAndKeepsTheOrder() {
    queue.add(List.of(row(1, "a"), row(2, "a"), row(3, "b")));
    assertEquals(List.of(1L, 3L), sent(0));
    queue.recordFailure(1, 1_000);
    queue.recordFailure(3, 1_000);
    assertEquals(List.of(), sent(999));
    queue.retryNow();
    assertEquals(List.of(1L, 3L), sent(0));
    queue.retryNow();
    assertEquals(List.of(), sent(0));
    queue.recordConfirm(1);
    assertEquals(List.of(2L), sent(0));
  }

  @Test
  void aRowWhoseNumberWasUsedIsRetriedAsSentBefore() {
    queue.add(List.of(row(1, "a"), row(2, "a"), row(3, "b")));
    sent(0);
    queue.retryWithReusedKeyNumber(1, SECOND);
    queue.recordFailure(3, "offline", 0);
    assertEquals(List.of(), sent(SECOND - 1));
    assertNext(1, true);
    assertNext(3, false);
  }

  @Test
  void anEvictedKeyKeepsItsFirstRowAndReadsTheOthersAgain() {
    queue.add(List.of(row(1, "a"), row(2, "a"), row(3, "a"), row(4, "b"), row(5, "b")));
    assertEquals(Map.of(2L, KEY_A, 3L, KEY_A), evict(queue, KEY_A));
    assertTrue(queue.messageIdsByRow().containsKey(1L));
    assertFalse(queue.messageIdsByRow().containsKey(2L));
    assertEquals(Set.of(1L, 4L, 5L), queue.messageIdsByRow().keySet());

    queue.add(List.of(row(2, "a")));
    assertEquals(List.of(1L, 4L), sent(0));
    queue.recordConfirm(1);
    assertEquals(List.of(2L), sent(0));
  }

  @Test
  void anEvictedKeyKeepsOnlyItsRowInFlight() {
    queue.add(List.of(row(1, "a"), row(2, "a")));
    sent(0);
    assertEquals(Map.of(2L, KEY_A), evict(queue, KEY_A));

    queue.add(List.of(row(2, "a")));
    assertEquals(List.of(), sent(0));
    queue.recordConfirm(1);
    assertEquals(List.of(2L), sent(0));
  }

  @Test
  void anEvictedDestinationKeepsFourKeysAndSendsTheOthersOnceAfterTheyAreReadAgain() {
    RelayDestination offline = TestDestinations.one();
    OutboxLaneQueue lane = new OutboxLaneQueue(_ -> offline);
    List<OutboxRow> rows = LongStream.rangeClosed(1, 12).mapToObj(id -> row(id, "k" + id)).toList();
    lane.add(rows);
    for (int i = 0; i < 6; i++) {
      lane.recordFailure(lane.takeRowsOfNextKey(0).getFirst().id(), SECOND);
    }

    Map<Long, KeyOrDestination> evicted = evict(lane, offline);
    assertEquals(8, evicted.size());
    assertEquals(Set.of(offline), Set.copyOf(evicted.values()));

    lane.add(rows);
    assertEquals(
        rows.stream().map(OutboxRow::id).toList(), sent(lane, SECOND).stream().sorted().toList());
  }

  private void assertNext(long id, boolean sentBefore) {
    OutboxRow next = queue.takeRowsOfNextKey(SECOND).getFirst();
    assertEquals(id, next.id());
    assertEquals(sentBefore, next.again());
  }

  private static Map<Long, KeyOrDestination> evict(OutboxLaneQueue lane, KeyOrDestination group) {
    Map<Long, KeyOrDestination> evicted = new HashMap<>();
    lane.evictStalledRows(Set.of(group), (of, id) -> evicted.put(id, of));
    return evicted;
  }

  @Test
  void onlyAnotherMessageUnderAKnownIdShowsARestore() {
    queue.add(List.of(row(1, "a")));
    assertTrue(queue.isRowIdReused(new OutboxRow(1, 0, row(9, "a").message())));
    assertFalse(queue.isRowIdReused(row(1, "a")));
    assertFalse(queue.isRowIdReused(row(2, "a")));
  }
}
