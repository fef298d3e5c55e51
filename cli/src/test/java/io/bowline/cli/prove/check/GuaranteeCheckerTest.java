// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.fail;

import io.bowline.testkit.servers.JavaCommand;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The checker, on ledgers written by hand. Messages 0 and 1 have the same key. */
final class GuaranteeCheckerTest {
  private static final String SENT = "INTENDED 0 7, INTENDED 1 7, CONFIRMED 0, CONFIRMED 1, ";

  private final Path ledger;

  GuaranteeCheckerTest(@TempDir Path folder) {
    ledger = folder.resolve("ledger.txt");
  }

  /** With a broker that has kept every confirmed message. */
  private GuaranteeChecker after(boolean inbox, String entries) throws IOException {
    Files.write(ledger, Stream.of(entries.split(", ")).map(entry -> "0 process " + entry).toList());
    GuaranteeChecker checker = new GuaranteeChecker(ledger, Instant.EPOCH, inbox);
    checker.readNewEntries();
    Stream.of(entries.split(", "))
        .filter(entry -> entry.startsWith("CONFIRMED "))
        .forEach(
            entry -> checker.recordStored(Long.parseLong(entry.substring("CONFIRMED ".length()))));
    return checker;
  }

  private static String found(GuaranteeChecker checker) throws IOException {
    List<String> found = new ArrayList<>();
    checker.findViolationsAndCount(one -> found.add(one.promise() + " " + one.message()));
    return String.join(", ", found);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          HANDLED 0, HANDLED 1                                          | ''
          HANDLED 0, HANDLED 1, HANDLED 0, HANDLED 1                    | ''
          HANDLED 1                                                     | NOT_LOST 0
          HANDLED 0, RECEIVED 1 9 2, POISON 1                           | NOT_LOST 1
          HANDLED 1, HANDLED 0                                          | IN_ORDER 0
          HANDLED 0, HANDLED 1, DAMAGED 1                               | INTACT 1
          HANDLED 0, HANDLED 1, HANDLED 5                               | INTACT 5
          HANDLED 0, HANDLED 1, INTENDED 2 7, UNKNOWN 2                 | ''
          HANDLED 0, HANDLED 1, INTENDED 2 7, HANDLED 2, REJECTED 2     | REJECTED_ABSENT 2
          HANDLED 0, HANDLED 1, INTENDED 2 7, ROLLED_BACK 2, HANDLED 2  | REJECTED_ABSENT 2
          INTENDED 2 8, CONFIRMED 2, HANDLED 2, HANDLED 0, HANDLED 1    | ''
          GAP 9 0 1 1, RECEIVED 0 9 1, HANDLED 0, HANDLED 1             | GAPS_REAL 0
          RECEIVED 0 9 1, HANDLED 0, HANDLED 1, GAP 9 0 1 1             | GAPS_REAL 0
          RECEIVED 1 9 2, HANDLED 1, GAP 9 0 1 1                        | NOT_LOST 0
          """)
  void eachContradictionNamesItsMessage(String entries, String expected) throws IOException {
    GuaranteeChecker checker = after(false, SENT + entries);
    assertEquals(expected, found(checker));
    assertEquals(Map.of(), checker.uncheckedReasons());
  }

  @Test
  void deadAndWaitingMessagesAreNotLost() throws IOException {
    GuaranteeChecker checker = after(false, SENT + "INTENDED 2 7, CONFIRMED 2, HANDLED 1");
    checker.recordDeadLetter(0);
    checker.recordWaiting(2);
    assertEquals(
        new ProofMessageCounts(3, 3, 0, 0, 1, 0, 1, 1, 0, 0),
        checker.findViolationsAndCount(one -> fail(one.toString())));
  }

  @Test
  void aWaitingMessageCanBeOvertaken() throws IOException {
    GuaranteeChecker checker = after(false, SENT + "HANDLED 1");
    checker.recordWaiting(0);
    assertEquals("IN_ORDER 0", found(checker));
  }

  @Test
  void withAnInboxOnlyRowsAreEffects() throws IOException {
    GuaranteeChecker checker = after(true, SENT + "HANDLED 0, HANDLED 1");
    checker.recordEffect(0);
    checker.recordEffect(0);
    assertEquals("ONCE 0, NOT_LOST 1", found(checker));
  }

  @Test
  void anUnreadBrokerProvesNoLoss() throws IOException {
    GuaranteeChecker checker = after(false, SENT + "HANDLED 0");
    checker.recordMissingEvidence("away", CheckedGuarantee.NOT_LOST);
    assertEquals("", found(checker));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {SENT + "HANDLED 0, HAND", SENT + "HANDLED 0, HANDLED 1, GAP 9 0 4 4", "READY"})
  void aDamagedLineAnUnexplainedGapOrAnEmptyRunIsInconclusive(String entries) throws IOException {
    GuaranteeChecker checker = after(false, entries);
    assertEquals("", found(checker));
    assertFalse(checker.uncheckedReasons().isEmpty());
  }

  @Test
  void aLineIsReadWhenItIsComplete() throws IOException {
    GuaranteeChecker checker = after(false, "INTENDED 12 7");
    for (String part : List.of("0 process CONFIRMED 1", "2\n")) {
      Files.writeString(ledger, part, StandardOpenOption.APPEND);
      checker.readNewEntries();
    }
    checker.recordStored(12);
    assertEquals("NOT_LOST 12", found(checker));
  }

  @Test
  void lateMessagesAndFailedSendsThatOverlapAreOneOutage() {
    ProofTimeline timeline = new ProofTimeline();
    timeline.recordHandled(0, 5_000);
    timeline.recordFailedSend(9_000, 11_000);
    timeline.recordHandled(10_000, 20_000);
    timeline.recordHandled(15_000, 21_000);
    timeline.extendTo(60_000);
    timeline.recordUnfinished(40_000);
    assertEquals(
        List.of(new Outage(9_000, 21_000, 2, 1, true), new Outage(40_000, 60_000, 1, 0, false)),
        timeline.outages());
  }

  @Test
  void aLongRunHasFewSamplesWithTheSameRate() {
    ProofTimeline timeline = new ProofTimeline();
    LongStream.range(0, 4_096).forEach(second -> timeline.recordConfirmed(second * 1_000));
    assertEquals(
        Collections.nCopies(512, 1.0),
        timeline.samples().stream().map(ProofTimeline.Sample::confirmedPerSecond).toList());
  }

  @Test
  @Tag("long")
  void tenMillionMessagesFitInHalfAGibibyte() throws IOException {
    Process process =
        new ProcessBuilder(
                JavaCommand.of(TenMillion.class, ledger.toString()).maxHeap("512m").toList())
            .redirectErrorStream(true)
            .start();
    assertEquals(
        "10000000 NOT_LOST 9999998", new String(process.getInputStream().readAllBytes(), UTF_8));
  }

  /** Writes and checks a ledger with one lost message. */
  static final class TenMillion {
    public static void main(String[] args) throws IOException {
      Path ledger = Path.of(args[0]);
      try (Writer out = Files.newBufferedWriter(ledger)) {
        for (long n = 0; n < 10_000_000; n++) {
          out.write(
              n
                  + " s INTENDED "
                  + n
                  + " "
                  + n % GuaranteeChecker.MAX_KEYS
                  + "\n"
                  + n
                  + " s CONFIRMED "
                  + n
                  + "\n");
          if (n != 9_999_998) {
            out.write(n + " m RECEIVED " + n + " 9 " + n + "\n" + n + " m HANDLED " + n + "\n");
          }
        }
      }
      GuaranteeChecker checker = new GuaranteeChecker(ledger, Instant.EPOCH, false);
      checker.readNewEntries();
      LongStream.range(0, checker.nextMessageNumber()).forEach(checker::recordStored);
      System.out.print(checker.confirmedCount() + " " + found(checker));
    }
  }
}
