// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.released;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.gap.Gap;
import io.bowline.gap.engine.WatermarkLedger;
import io.bowline.gap.engine.WatermarkLedger.ComparedSource;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.ConfirmedNumbers;
import io.bowline.outbox.engine.store.RecordedChains;
import io.bowline.report.SentMark.SentChain;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** This version reads the chains of a relay and the watermarks of a group in format 12. */
final class ReleasedWatermarksIT {
  private static final String TOPIC = ReleasedTablesWriter.TOPIC;
  private static final String GROUP = "comparing";
  private static final long BROKER = 0xb10c;
  private static final long EPOCH = ReleasedTablesWriter.EPOCH;
  private static final SentChain SHORT = ReleasedTablesWriter.SENT_CHAIN;
  private static final SentChain LONG = new SentChain("t".repeat(240), 1, "shop;\u00e4", EPOCH);
  private static final List<Range> NUMBERS = List.of(new Range(1, 6), new Range(8, 8));

  /** Stores the records, for {@link ReleasedTablesWriter}. */
  static void storeRecords(DataSource database) {
    chains(database).record(List.of(SHORT, LONG), BROKER);
    WatermarkLedger ledger = ledger(database);
    ledger.recordStart(BROKER, 1_000, Duration.ofMillis(100));
    ledger.recordBreak(2_000);
    ledger.saveWatermarks(
        List.of(new ConfirmedNumbers("shop", EPOCH, 3, NUMBERS, 500, 3_000)), 4_000);
  }

  private static RecordedChains chains(DataSource database) {
    return ReleasedTablesWriter.numberedOutbox(database).recordedChains();
  }

  private static WatermarkLedger ledger(DataSource database) {
    return new WatermarkLedger(JdbcGapStore.in(database), TOPIC, GROUP);
  }

  @ParameterizedTest
  @EnumSource
  void chainsWatermarksAndTheRecordOfAGroupAreRead(TestDatabases kind) throws Exception {
    DataSource database = ReleasedTables.restored(kind, 12);

    assertEquals(Set.of(SHORT, LONG), Set.copyOf(chains(database).readChains(BROKER)));
    assertEquals(
        List.of(new Range(11, 13)),
        chains(database).readNumbers(List.of(SHORT)).getFirst().ranges());
    WatermarkLedger ledger = ledger(database);
    assertEquals(List.of(new ConfirmedNumbers("shop", EPOCH, 3, NUMBERS)), ledger.readWatermarks());
    assertEquals(
        9,
        ledger
            .readFirstOwedNumbers(Map.of())
            .applyAsLong(new Gap.Chain(TOPIC, GROUP, "shop", EPOCH, 3)));
    assertEquals(
        List.of(
            new ComparedSource("shop", Instant.ofEpochMilli(2_100), Instant.ofEpochMilli(4_000))),
        ledger.readComparedSources());
  }
}
