// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.gap.InMemoryGapStore;
import io.bowline.report.GapReport;
import io.bowline.report.GapReport.Scope;
import io.bowline.report.SentLog;
import io.bowline.report.SentMark;
import io.bowline.report.SentMark.SentChain;
import io.bowline.report.SourceReport;
import io.bowline.testkit.engine.Seed;
import io.bowline.testkit.engine.store.ConcurrentTaskRunner;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests for implementations of {@link SentLog}. Each test uses its own topics.
 *
 * <pre>{@code
 * final class MySentLogIT extends SentLogConformance {
 *   @Override
 *   protected SentLog open() {
 *     return new MySentLog(database);
 *   }
 * }
 * }</pre>
 */
@ExtendWith(Seed.class)
public abstract class SentLogConformance {
  private static final int THREADS = 8;
  private static final int WRITES_PER_THREAD = 20;

  private final Random random = new Random(Seed.value());
  private final Instant baseTime = Instant.now().truncatedTo(ChronoUnit.MILLIS).minusSeconds(3_600);
  private final String topic = "topic-" + UUID.randomUUID();
  private final SentChain chain = sentChain(topic, 0, "shop", 1);

  /** Lets a subclass run these tests against its log of sent messages. */
  protected SentLogConformance() {}

  /**
   * Opens a log. Each call returns a new one on the same data, as for a process that restarts after
   * a crash. The subclass closes them.
   */
  protected abstract SentLog open();

  private static SentChain sentChain(String topic, int lane, String source, long epoch) {
    return new SentChain(topic, lane, source, epoch);
  }

  private Instant baseTimePlusSeconds(long second) {
    return baseTime.plusSeconds(second);
  }

  private SentMark newLogEntry(SentChain markedChain, long sequenceNumber, long secondsAfterBase) {
    return new SentMark(markedChain, sequenceNumber, baseTimePlusSeconds(secondsAfterBase));
  }

  /** Reads the log's entries of a topic in a time range, sorted by chain and time. */
  private List<SentMark> readSortedLogEntries(
      SentLog log, String topicName, long fromSecond, long toSecond) {
    List<SentMark> read =
        new ArrayList<>(
            log.read(topicName, baseTimePlusSeconds(fromSecond), baseTimePlusSeconds(toSecond)));
    read.sort(
        Comparator.comparing((SentMark mark) -> mark.chain().toString())
            .thenComparing(SentMark::at));
    return read;
  }

  private List<Long> readSequenceNumbers(SentLog log, long fromSecond, long toSecond) {
    return readSortedLogEntries(log, topic, fromSecond, toSecond).stream()
        .map(SentMark::number)
        .toList();
  }

  @Test
  final void aReadBeginsWithTheLastEarlierMark() {
    SentLog log = open();
    log.add(
        List.of(
            newLogEntry(chain, 1, 1),
            newLogEntry(chain, 2, 2),
            newLogEntry(chain, 4, 4),
            newLogEntry(chain, 6, 6)));
    assertEquals(List.of(2L, 4L), readSequenceNumbers(log, 3, 5));
    assertEquals(List.of(1L, 2L, 4L), readSequenceNumbers(log, 2, 4), "both ends are included");
    assertEquals(List.of(), readSequenceNumbers(log, -2, 0));
    assertEquals(List.of(6L), readSequenceNumbers(log, 9, 10));
  }

  @Test
  final void aMarkIsReadAsItWasWritten() {
    SentLog log = open();
    SentMark first = new SentMark(chain, 0, baseTimePlusSeconds(1).plusMillis(17));
    SentMark last = new SentMark(chain, 1L << 53, baseTimePlusSeconds(2).plusMillis(999));
    log.add(List.of(first, last));
    assertEquals(List.of(first, last), readSortedLogEntries(log, topic, 0, 9));
  }

  @Test
  final void aMarkThatIsThereAlreadyChangesNothing() {
    SentLog log = open();
    log.add(List.of(newLogEntry(chain, 5, 1)));
    log.add(List.of(newLogEntry(chain, 5, 1), newLogEntry(chain, 5, 1)));
    assertEquals(List.of(5L), readSequenceNumbers(log, 0, 9));
  }

  @Test
  final void ofTwoAtOneTimeTheGreaterStays() {
    SentLog log = open();
    log.add(List.of(newLogEntry(chain, 5, 1)));
    log.add(List.of(newLogEntry(chain, 4, 1)));
    assertEquals(List.of(5L), readSequenceNumbers(log, 0, 9));
    open().add(List.of(newLogEntry(chain, 7, 1)));
    assertEquals(List.of(7L), readSequenceNumbers(log, 0, 9));
    log.add(List.of(newLogEntry(chain, 9, 2), newLogEntry(chain, 8, 2)));
    assertEquals(List.of(7L, 9L), readSequenceNumbers(log, 0, 9));
  }

  @Test
  final void marksMayComeInAnyOrder() {
    SentLog log = open();
    log.add(List.of(newLogEntry(chain, 6, 6), newLogEntry(chain, 2, 2)));
    log.add(List.of(newLogEntry(chain, 4, 4), newLogEntry(chain, 1, 1)));
    assertEquals(List.of(2L, 4L), readSequenceNumbers(log, 3, 5));
  }

  @Test
  final void chainsAreKeptApart() {
    SentLog log = open();
    List<SentChain> chains =
        List.of(
            sentChain(topic, 0, "shop", 1),
            sentChain(topic, 1, "shop", 1),
            sentChain(topic, 0, "Shop", 1),
            sentChain(topic, 0, "shop", Long.MAX_VALUE));
    for (int i = 0; i < chains.size(); i++) {
      log.add(
          List.of(newLogEntry(chains.get(i), 10 + i, 1), newLogEntry(chains.get(i), 20 + i, 3)));
    }
    log.add(List.of(newLogEntry(sentChain(topic + "-2", 0, "shop", 1), 99, 3)));
    List<SentMark> expected = new ArrayList<>();
    for (int i = 0; i < chains.size(); i++) {
      expected.add(newLogEntry(chains.get(i), 10 + i, 1));
      expected.add(newLogEntry(chains.get(i), 20 + i, 3));
    }
    expected.sort(
        Comparator.comparing((SentMark mark) -> mark.chain().toString())
            .thenComparing(SentMark::at));
    assertEquals(expected, readSortedLogEntries(log, topic, 2, 4));
  }

  @Test
  final void theNextProcessReadsEarlierMarks() {
    open().add(List.of(newLogEntry(chain, 1, 1)));
    open().add(List.of(newLogEntry(chain, 2, 2)));
    assertEquals(List.of(1L, 2L), readSequenceNumbers(open(), 0, 9));
  }

  @Test
  final void nothingIsWrittenAndReadWithoutHarm() {
    SentLog log = open();
    log.add(List.of());
    assertEquals(List.of(), readSequenceNumbers(log, 0, 9));
    assertEquals(List.of(), log.read(topic, Instant.EPOCH, Instant.EPOCH));
  }

  @Test
  final void namesMayBeLongAndOfAnyLetters() {
    SentLog log = open();
    String odd = "orders/3/17 'quoted' \"twice\"; -- \u00e4\u4e2d \\ % _ {x}";
    String longOne = odd + "x".repeat(1_000);
    for (String name : List.of(odd, longOne, longOne + "x")) {
      SentChain named = sentChain(topic + name, 0, name, 1);
      log.add(List.of(newLogEntry(named, 3, 1)));
      assertEquals(
          List.of(newLogEntry(named, 3, 1)), readSortedLogEntries(log, topic + name, 0, 9));
    }
  }

  @Test
  final void manyMarksAreWrittenAtOnce() {
    SentLog log = open();
    List<SentMark> many =
        IntStream.range(0, 500)
            .mapToObj(i -> newLogEntry(sentChain(topic, i, "shop", 1), 7, 1))
            .toList();
    log.add(many);
    assertEquals(500, readSequenceNumbers(log, 0, 9).size());
  }

  /**
   * Checks that no log entry is lost when several threads and processes write entries for the same
   * chains at once, as consumers that read watermarks do.
   */
  @Test
  final void threadsAndProcessesAtOnceLoseNoMark() throws Exception {
    List<SentLog> logs = List.of(open(), open());
    ConcurrentTaskRunner.run(
        THREADS, thread -> writeLogEntriesOfThread(logs.get(thread % 2), thread));
    assertEquals(
        5 * WRITES_PER_THREAD * THREADS,
        readSequenceNumbers(open(), 0, 2L * WRITES_PER_THREAD * THREADS).size());
  }

  private void writeLogEntriesOfThread(SentLog log, int thread) {
    List<SentChain> lanes =
        new ArrayList<>(
            IntStream.range(0, 5).mapToObj(lane -> sentChain(topic, lane, "shop", 1)).toList());
    for (int i = 1; i <= WRITES_PER_THREAD; i++) {
      int number = i * THREADS + thread;
      Collections.shuffle(lanes, random);
      log.add(lanes.stream().map(lane -> newLogEntry(lane, number, number)).toList());
    }
  }

  @Test
  final void aReportCountsWhatSeveralProcessesSentBeforeAndAfterARestart() {
    SentChain after = sentChain(topic, 0, "shop", 2);
    open().add(List.of(newLogEntry(chain, 10, 1), newLogEntry(chain, 15, 5)));
    open().add(List.of(newLogEntry(after, 7, 6)));
    GapReport report =
        GapReport.make(
            new Scope(topic, "billing", baseTimePlusSeconds(2), baseTimePlusSeconds(9)),
            open(),
            new InMemoryGapStore());
    assertEquals(List.of(12L), report.sources().stream().map(SourceReport::sent).toList());
  }
}
