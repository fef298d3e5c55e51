// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.released;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.gap.Gap;
import io.bowline.inbox.engine.InboxLedger;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.inbox.InboxLetterLog;
import io.bowline.jdbc.engine.inbox.JdbcInboxLedger;
import io.bowline.jdbc.engine.inbox.JdbcSelfCheckStore;
import io.bowline.jdbc.engine.repair.JdbcRepair;
import io.bowline.jdbc.engine.repair.JdbcSelfCheckSource;
import io.bowline.jdbc.engine.repair.MessageDismissals;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.AppendOrigin;
import io.bowline.message.engine.NumberRangeSet;
import io.bowline.message.engine.StampCodec;
import io.bowline.repair.engine.Effects;
import io.bowline.repair.engine.MessageVerdict;
import io.bowline.repair.engine.Receiver;
import io.bowline.repair.engine.RecordedLetters.Fate;
import io.bowline.repair.engine.RecordedLetters.Letter;
import io.bowline.repair.engine.SelfCheckStore;
import io.bowline.report.SentMark.SentChain;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** This version reads what a group has recorded beside its inbox in format 11. */
final class ReleasedInboxRecordsIT {
  private static final String TOPIC = "orders";
  private static final String GROUP = "reconciled";
  private static final long STORED_AT = ReleasedTables.STORED_AT.toEpochMilli();
  private static final AppendOrigin ORIGIN = new AppendOrigin("trade", 4711);
  private static final SelfCheckStore.State CHECKED =
      new SelfCheckStore.State(
          Map.of("outbox shop", 4712L),
          Map.of("lost", MessageVerdict.MISSING, "waiting", MessageVerdict.ON_ITS_WAY));

  /** Stores the records, for {@link ReleasedTablesWriter}. */
  static void storeRecords(DataSource database) throws Exception {
    try (JdbcInbox inbox = JdbcInbox.in(database, GROUP).purgeByHand().open()) {
      inbox.handler((_, _) -> {}).handle(received("applied"));
    }
    InboxLetterLog letters = new InboxLetterLog(database, GROUP, _ -> {}, (_, _) -> {});
    letters.record(received("failed"), "failed", "dead", false);
    letters.record(received("discarded"), "discarded", "dead", false);
    letters.record(received("shed"), "shed", "parking", true);
    InboxLedger ledger =
        new JdbcInboxLedger(
            database,
            GROUP,
            new JdbcSelfCheckSource(database, GROUP, List.of(), Duration.ZERO),
            () -> {});
    ledger.recordGroup(TOPIC, GROUP, "dead", Duration.ZERO);
    ledger.recordFiltered(
        Map.of(new Gap.Chain(TOPIC, GROUP, "shop", 7, 3), NumberRangeSet.between(5, 17)));
    ledger.discardLetters(TOPIC, List.of("discarded"));
    new JdbcSelfCheckStore(database, TOPIC, GROUP)
        .saveRun(new SelfCheckStore.State(Map.of(), Map.of()), CHECKED, OptionalLong.of(1), true);
    new MessageDismissals(database, TOPIC, GROUP).dismissMessages(List.of("dismissed"));
  }

  private static Received received(String id) {
    return Received.of(
        new Received.Origin(TOPIC, 0, "0", id),
        "anna",
        Map.of(StampCodec.HEADER, "1;i=" + id + ";s=shop;e=7;a=4711;b=trade"),
        id.getBytes(UTF_8));
  }

  @ParameterizedTest
  @EnumSource
  void effectsLettersAndTheStateOfTheCheckAreRead(TestDatabases kind) throws Exception {
    DataSource database = ReleasedTables.restored(kind, 11);
    Receiver group = JdbcRepair.openReceiver(database, TOPIC, GROUP);

    Effects effects = group.effects();
    assertEquals(
        Map.of("applied", new Effects.Effect("applied", STORED_AT, "trade", 4711)),
        effects.find(List.of("applied", "failed")));
    assertEquals(OptionalLong.of(STORED_AT), effects.findCompleteSince());
    assertEquals(
        NumberRangeSet.between(5, 17).ranges(),
        effects.findFilteredNumbers(new SentChain(TOPIC, 3, "shop", 7), 0, 100).ranges());
    assertTrue(effects.readDismissals().test("dismissed"));
    assertTrue(JdbcRepair.isDeadLetterTopic(database, "dead"));

    Letter failed = findLetter(group, "failed");
    assertEquals(
        new Letter(
            failed.reference(), "failed", "failed", "anna", Fate.OPEN, "dead", STORED_AT, true),
        failed);
    Message copy = group.letters().readCopy(failed.reference()).orElseThrow();
    assertEquals("failed", new String(copy.body(), UTF_8));
    assertEquals(ORIGIN, copy.appendOrigin());
    assertEquals(Fate.DISCARDED, findLetter(group, "discarded").fate());
    assertFalse(findLetter(group, "shed").hasCopy());

    SelfCheckStore check = new JdbcSelfCheckStore(database, TOPIC, GROUP);
    assertEquals(CHECKED, check.readState());
    assertEquals(OptionalLong.of(1), check.readStatus().orElseThrow().missing());
  }

  private static Letter findLetter(Receiver group, String id) {
    return Objects.requireNonNull(group.letters().find(List.of(id)).get(id), id);
  }
}
