// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.engine.reading.OutboxReadScheduler.ReadOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a relay reads. */
final class OutboxReadSchedulerTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;

  private final OutboxReadScheduler pace = new OutboxReadScheduler(Duration.ZERO, 0);
  private long now;
  private int rows;

  /** Waits until a read is due, and returns for how many milliseconds. */
  private long read(ReadOutcome outcome, long millis) {
    long begun = Math.max(now, pace.pollDueAtNanos());
    long waited = begun - now;
    pace.recordReadStart(begun);
    now = begun + millis * MILLI;
    pace.recordReadEnd(outcome, rows, begun, now);
    return waited / MILLI;
  }

  private long pauseAfterEmptyReads(int count) {
    for (int i = 0; i < count; i++) {
      read(ReadOutcome.EMPTY, 0);
    }
    return (pace.pollDueAtNanos() - now) / MILLI;
  }

  @Test
  void anEmptyOutboxIsAskedLessAndLessOftenUntilAnAppend() {
    assertEquals(1_000, pauseAfterEmptyReads(10));
    pace.recordAppend();
    List<Long> pauses = new ArrayList<>();
    for (int i = 0; i < 9; i++) {
      pauses.add(read(ReadOutcome.EMPTY, 0));
    }
    assertEquals(List.of(0L, 10L, 20L, 40L, 80L, 160L, 320L, 640L, 1_000L), pauses);
  }

  @Test
  void aSharedOutboxIsAskedOftenUntilItIsIdle() {
    pace.setRelayCount(3);
    assertEquals(80, pauseAfterEmptyReads(700));
    assertEquals(250, pauseAfterEmptyReads(100));
    pace.setRelayCount(10);
    assertEquals(1_000, pauseAfterEmptyReads(2));
    assertTrue(pace.isIdle(now));
    read(ReadOutcome.FOUND, 0);
    assertFalse(pace.isIdle(now));
  }

  @Test
  void steadyAppendsAreReadFortyTimesASecondAndTheFirstAfterAQuietSecondAtOnce() {
    int reads = 0;
    for (; now < 10 * SECOND; reads++) {
      pace.recordAppend();
      read(reads % 2 == 0 ? ReadOutcome.FOUND : ReadOutcome.EMPTY, 1);
    }
    assertEquals(409, reads);

    for (long quietUntil = now + SECOND; pace.pollDueAtNanos() < quietUntil; ) {
      read(ReadOutcome.EMPTY, 1);
    }
    now = pace.pollDueAtNanos() - MILLI;
    pace.recordAppend();
    assertEquals(0, read(ReadOutcome.FOUND, 1));
  }

  @ParameterizedTest
  @CsvSource({"2, 379", "14, 205", "500, 205"})
  void readsThatFindMoreRowsComeLessOftenDownToTwentyASecond(int found, int inTenSeconds) {
    rows = found;
    int reads = 0;
    for (; now < 10 * SECOND; reads++) {
      pace.recordAppend();
      read(ReadOutcome.FOUND, 1);
    }
    assertEquals(inTenSeconds, reads);
  }

  private long pauseAfterReadsOf(long... millis) {
    for (long one : millis) {
      read(ReadOutcome.FOUND, one);
      pace.recordAppend();
    }
    return read(ReadOutcome.FOUND, 0);
  }

  @Test
  void expensiveReadsAreFollowedByARestButAnOutlierIsNot() {
    assertEquals(0, pauseAfterReadsOf(100, 100));
    assertEquals(600, pauseAfterReadsOf(100, 100, 100));
    assertEquals(5_000, pauseAfterReadsOf(9_000, 9_000, 9_000));
  }

  @Test
  void readsThatAreSlowForTheirManyRowsCauseNoRest() {
    rows = 200;
    assertEquals(0, pauseAfterReadsOf(100, 100, 100));
  }

  @Test
  void aStoreThatIsOnlyFarAwayOrShortOfConnectionsCausesNoRest() {
    pace.recordDeletion(100 * MILLI);
    pace.recordDeletion(MILLI);
    assertEquals(0, pauseAfterReadsOf(100, 100, 100));
  }

  @Test
  void aMillionSkippedRowsAreSummedEveryTwoSecondsAndWithoutNewRowsEveryTwenty() {
    pace.adjustSkippedRowCount(1_000_000);

    assertEquals(2 * SECOND, pace.earliestIdSumCheckNanos(0));
    assertFalse(pace.isIdSumCheckDue(0, 19 * SECOND));
    assertTrue(pace.isIdSumCheckDue(0, 20 * SECOND));
  }

  @Test
  void searchesTakeATenthOfTheTime() {
    assertEquals(SECOND, pace.scheduleNextOtherKeysSearch(0, 100 * MILLI));
    assertEquals(2 * SECOND, pace.scheduleNextOtherKeysSearch(100 * MILLI, 200 * MILLI));
  }

  @Test
  void aLaneWithManyKnownRowsIsPolledRarelyUnlessItIsBehind() {
    Map<Long, String> known =
        LongStream.range(0, 2_000).boxed().collect(Collectors.toMap(id -> id, id -> "m" + id));
    LaneRead read = new LaneRead(new LaneLease(0, "relay", 1), known, 0, 1);
    LaneSeek seek = new LaneSeek(read, 0, Set.of(), LaneSeek.Sum.NEVER);

    assertEquals(
        400 * MILLI,
        OutboxReadScheduler.laneReadDueAtNanos(new OutboxReadRequest(seek, false, 0, 0, 0), 0));
    assertEquals(
        0, OutboxReadScheduler.laneReadDueAtNanos(new OutboxReadRequest(seek, true, 0, 0, 0), 0));
  }
}
