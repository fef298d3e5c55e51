// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Handler;
import io.bowline.consumer.Unprocessable;
import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.OutboxKeys;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.dedupe.DedupeRows;
import io.bowline.jdbc.engine.outbox.ParkedKeyRows;
import io.bowline.jdbc.engine.outbox.ParkedMessageRows;
import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner.TransactionWork;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.versionguard.VersionFixture;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Parked;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.sequence.SequenceKey;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An update or a deletion changes only its own rows, in cases that no store's kit can set up. */
final class UnrelatedRowsTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final byte[] KEY_DIGEST = OutboxMessages.keyDigest("beans", "k");

  private final DataSource database = TestDatabases.h2();
  private final JdbcOutbox outbox = JdbcOutbox.in(database, "trades").keySequences("trades");

  @BeforeEach
  void createTables() {
    JdbcSchema.of(database).create();
  }

  private <T> T run(TransactionWork<T> work) {
    return new JdbcTransactionRunner(database).run("A test", work);
  }

  private List<Long> queryNumbers(String sql) {
    return run(t -> t.queryList(sql, row -> row.getLong(1)));
  }

  /** Appends messages of the key k, and returns the lease of their lane. */
  private LaneLease append(int count) throws Exception {
    List<Message> messages =
        IntStream.range(0, count).mapToObj(i -> Message.to("beans").key("k").id("m" + i)).toList();
    outbox.inTransaction(connection -> outbox.append(connection, messages));
    return outbox.take("relay", outbox.lanes(), HOUR).get(Lanes.of("k", outbox.lanes()));
  }

  private List<OutboxRow> read(LaneLease lane) {
    return readLane(outbox, lane, 1_000, Long.MAX_VALUE);
  }

  @Test
  void anInterruptedUnparkingChangesNoOtherParkedKey() throws Exception {
    LaneLease lane = append(ParkedKeyRows.UNPARK_BATCH_ROWS + 1);
    assertTrue(outbox.park(lane, read(lane).getFirst(), "too large"));
    assertEquals(List.of(), read(lane));
    OutboxKeys keys = OutboxKeys.in(database, "trades");
    keys.park("beans", "other key", "by hand");
    OutboxKeys.in(database, "other").park("beans", "k", "by hand");
    JdbcOutbox other = JdbcOutbox.in(database, "other");
    Parked ofOtherKey = outbox.findParked(keys.token("beans", "other key")).orElseThrow();
    List<Parked> ofOtherOutbox = other.parked(9);

    assertTrue(
        run(t -> new ParkedKeyRows(t, "trades").unparkNextBatch(KEY_DIGEST, "trades", null))
            .hasMoreRowsToUnpark());
    assertTrue(outbox.park(lane, read(lane).getFirst(), "still too large"));

    assertEquals(ofOtherKey, outbox.findParked(ofOtherKey.token()).orElseThrow());
    assertEquals(ofOtherOutbox, other.parked(9));
  }

  /** The first row is from before a restore, and the third is resent under its old number. */
  @Test
  void aDropRenumbersNeitherEarlierNorResentMessages() throws Exception {
    LaneLease lane = append(4);
    assertTrue(outbox.park(lane, read(lane).get(1), "too large"));
    run(t -> t.update("update bowline_outbox set key_number = 7 where message_id = 'm0'"));
    run(t -> t.update("update bowline_outbox set key_number = -1 where message_id = 'm2'"));
    boolean dropped =
        run(t ->
            new ParkedMessageRows(t, "trades", KEY_DIGEST)
                .replaceOrDeleteRefusedMessage("m1", null, "trades"));
    assertTrue(dropped);
    assertEquals(
        List.of(7L, -1L, 3L), queryNumbers("select key_number from bowline_outbox order by id"));
  }

  @Test
  void aCounterIsRaisedAloneAndNeverLowered() {
    SequenceKey key = new SequenceKey("beans", "k");
    List<SequenceKey> both = List.of(key, new SequenceKey("beans", "other"));
    List<Long> next =
        run(t -> {
          KeySequenceRows.assignNextNumbers(t, "trades", both);
          KeySequenceRows.raiseCounter(t, "trades", key, 7);
          KeySequenceRows.raiseCounter(t, "trades", key, 3);
          return KeySequenceRows.assignNextNumbers(t, "trades", both);
        });
    assertEquals(List.of(8L, 2L), next);
  }

  @Test
  void aPurgeLeavesTheSameLaneNumberOfAnotherOutbox() {
    String insert =
        "insert into bowline_outbox_number (chain_key, lane_number, outbox, message_id, recorded)"
            + " values (?, 1, ?, 'm', ?)";
    run(t -> t.update(insert, RowKey.of("trades"), "trades", 1L));
    run(t -> t.update(insert, RowKey.of("other"), "other", 2L));
    outbox.sent().purge(HOUR);
    assertEquals(List.of(2L), queryNumbers("select recorded from bowline_outbox_number"));
  }

  /** As when a member has read the claim as expired just before its owner extended it. */
  @Test
  void aRunningClaimIsNeitherTakenOverNorShortenedByAnother() {
    JdbcDedupeStore store = JdbcDedupeStore.in(database).lease(HOUR);
    DedupeKey message = new DedupeKey("beans", "billing", "m");
    assertInstanceOf(Answer.Mine.class, store.claim(message));
    Claim late = new Claim(message, "late");
    boolean taken =
        run(t -> {
          DedupeRows rows = new DedupeRows(t);
          DedupeRows.extendLeases(t, List.of(late), Duration.ZERO);
          return rows.tryTakeOverExpiredClaim(late, HOUR);
        });
    assertFalse(taken);
  }

  @Test
  void aVersionGuardAdvancesOnlyTheKeyOfItsMessage() throws Exception {
    VersionFixture fixture = new VersionFixture(database);
    Handler handler = JdbcVersionGuard.in(database, "billing").open().handler(fixture::apply);
    for (int number = 1; number <= 2; number++) {
      handler.handle(fixture.message("a", number));
      handler.handle(fixture.message("b", number));
    }
    assertEquals(List.of("1 2 ", "1 2 "), List.of(fixture.reported("a"), fixture.reported("b")));
  }

  /** The purge deletes the rows with a negative {@code waits_since}. */
  @Test
  void aRepeatedRefusalDoesNotMakeTheRowOfAKeyExpire() throws Exception {
    VersionFixture fixture = new VersionFixture(database);
    Handler handler =
        JdbcVersionGuard.in(database, "billing").throughEpochs().open().handler(fixture::apply);
    handler.handle(fixture.message("a", 1));
    Received reused = fixture.message("a", 2, new KeyNumber(1, 0, false));
    String countKept = "select count(*) from bowline_version where waits_since >= 0";
    assertThrows(Unprocessable.class, () -> handler.handle(reused));
    List<Long> kept = queryNumbers(countKept);
    assertThrows(Unprocessable.class, () -> handler.handle(reused));
    assertEquals(kept, queryNumbers(countKept));
  }
}
