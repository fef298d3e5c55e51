// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;
import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.outbox.ParkedKeyRows;
import io.bowline.jdbc.engine.outbox.ParkedKeyRows.UnparkProgress;
import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Parked;
import io.bowline.sequence.SequenceKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** A parked key with many messages comes back in parts, between which its relay continues. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class UnparkingIT {
  private static final int PART = ParkedKeyRows.UNPARK_BATCH_ROWS;
  private static final int ROWS = 2 * PART + 10;
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final DataSource database;
  private final String name = "unpark-" + UUID.randomUUID();
  private final JdbcOutbox outbox;
  private LaneLease lane;
  private byte[] line;

  UnparkingIT(TestDatabases kind) {
    database = kind.pooled();
    JdbcSchema.of(database).create();
    outbox = JdbcOutbox.in(database, name).keySequences(name);
  }

  private void append(int from, int to) throws Exception {
    List<Message> messages =
        IntStream.range(from, to)
            .mapToObj(i -> Message.to("beans").key("k").id("m" + i).text("" + i))
            .toList();
    outbox.inTransaction(connection -> outbox.append(connection, messages));
  }

  /** The first message was refused, and what came later was put aside. */
  @BeforeEach
  void park() throws Exception {
    append(0, ROWS);
    outbox.beat("relay", MINUTE);
    lane =
        outbox.take("relay", outbox.lanes(), MINUTE).stream()
            .filter(lease -> !read(lease).isEmpty())
            .findFirst()
            .orElseThrow();
    assertTrue(outbox.park(lane, read(lane).getFirst(), "too large"));
    assertEquals(List.of(), read(lane));
    line = HexFormat.of().parseHex(outbox.parked(9).getFirst().token());
  }

  private List<OutboxRow> read(LaneLease lease) {
    return readLane(outbox, lease, 10 * ROWS, Long.MAX_VALUE);
  }

  private UnparkProgress unparkSome(@Nullable UnparkProgress before) {
    return new JdbcTransactionRunner(database)
        .run("A test", t -> new ParkedKeyRows(t, name).unparkNextBatch(line, name, before));
  }

  private void assertNext(List<OutboxRow> rows, int from, int to) {
    assertEquals(
        IntStream.range(from, to).mapToObj(i -> "m" + i).toList(),
        rows.stream().map(row -> row.message().id().orElseThrow()).toList());
  }

  private void finish(List<OutboxRow> rows) {
    assertTrue(deleteRows(outbox, lane, rows));
  }

  @Test
  void aRelaySendsTheFirstPartWhileTheRestIsParked() throws Exception {
    List<Long> numbers = new ArrayList<>();
    UnparkProgress part = unparkSome(null);
    assertTrue(part.hasMoreRowsToUnpark());
    append(ROWS, ROWS + 5);
    List<OutboxRow> first = read(lane);
    assertNext(first, 0, PART);
    first.forEach(row -> numbers.add(row.number()));
    finish(first);
    Parked still = outbox.parked(9).getFirst();
    assertEquals("", still.messageId());
    assertEquals("too large", still.reason());
    while (part.hasMoreRowsToUnpark()) {
      part = unparkSome(part);
    }
    append(ROWS + 5, ROWS + 6);
    assertEquals(List.of(), outbox.parked(9));
    List<OutboxRow> rest = read(lane);
    assertNext(rest, PART, ROWS + 6);
    rest.forEach(row -> numbers.add(row.number()));
    for (int i = 1; i < numbers.size(); i++) {
      assertTrue(numbers.get(i - 1) < numbers.get(i), "numbers of row " + i + ": " + numbers);
    }
  }

  @Test
  void allOfAKeyIsUnparkedByOneCall() throws Exception {
    assertTrue(outbox.unpark(HexFormat.of().formatHex(line)));
    assertNumbered(ROWS);
    assertFalse(outbox.unpark(HexFormat.of().formatHex(line)));
  }

  private void assertNumbered(int count) {
    List<OutboxRow> rows = read(lane);
    assertNext(rows, 0, count);
    assertEquals(
        LongStream.rangeClosed(1, count).boxed().toList(),
        rows.stream().map(OutboxRow::number).toList());
  }

  private void sql(String update) {
    new JdbcTransactionRunner(database)
        .run("A test", t -> t.update(update + " where outbox = ?", name));
  }

  @Test
  void aMessageWithoutANumberGetsOneAndNoneIsSkipped() throws Exception {
    Message plain = Message.to("beans").key("k").id("m" + ROWS);
    outbox.inTransaction(connection -> JdbcOutbox.in(database, name).append(connection, plain));
    append(ROWS + 1, ROWS + 3);
    assertTrue(outbox.unpark(HexFormat.of().formatHex(line)));
    append(ROWS + 3, ROWS + 4);
    assertNumbered(ROWS + 4);
  }

  @Test
  void messagesAreNumberedInPartsAlsoAfterAnInterruption() throws Exception {
    sql("update bowline_outbox set key_number = key_number - 1");
    new JdbcTransactionRunner(database)
        .run(
            "A test",
            t -> KeySequenceRows.decrementCounter(t, name, new SequenceKey("beans", "k")));
    assertTrue(unparkSome(null).hasMoreRowsToUnpark());
    List<OutboxRow> rows = outbox.parkedRows(HexFormat.of().formatHex(line), ROWS, Long.MAX_VALUE);
    assertEquals(ROWS - 1, rows.get(ROWS - 1).number(), "the last row is not rewritten yet");
    append(ROWS, ROWS + 1);
    assertTrue(outbox.unpark(HexFormat.of().formatHex(line)));
    assertNumbered(ROWS + 1);
  }

  /** Makes the counter start again, so that the next rows repeat numbers. */
  private void loseCounter() {
    new JdbcTransactionRunner(database)
        .run("A test", t -> t.update("delete from bowline_key_sequence where source = ?", name));
  }

  @Test
  void numbersThatWentBackContinueAfterTheEarlierOnes() throws Exception {
    loseCounter();
    append(ROWS, ROWS + 2);
    assertTrue(outbox.unpark(HexFormat.of().formatHex(line)));
    append(ROWS + 2, ROWS + 3);
    assertNumbered(ROWS + 3);
  }

  @Test
  void aDropLeavesNoHoleWhereNumbersWentBack() throws Exception {
    loseCounter();
    append(ROWS, ROWS + 2);
    assertDroppedWithoutAHole(ROWS + 1);
  }

  @Test
  void aMessageThatIsRefusedAgainIsDroppedWithoutAHole() {
    sql("update bowline_outbox_parked set reason = 'too large'"); // as a released relay stores it
    assertTrue(outbox.unpark(HexFormat.of().formatHex(line)));
    assertTrue(outbox.park(lane, read(lane).getFirst(), "still too large"));
    assertDroppedWithoutAHole(ROWS - 1);
  }

  private void assertDroppedWithoutAHole(int left) {
    assertTrue(outbox.drop(HexFormat.of().formatHex(line), "m0", "test"));
    List<OutboxRow> rows = read(lane);
    assertNext(rows, 1, left + 1);
    assertEquals(
        LongStream.rangeClosed(1, left).boxed().toList(),
        rows.stream().map(OutboxRow::number).toList());
  }

  @Test
  void aDropReleasesAllPartsUnderConsecutiveNumbers() throws Exception {
    assertTrue(outbox.drop(HexFormat.of().formatHex(line), "m0", "test"));
    append(ROWS, ROWS + 1);
    List<OutboxRow> rows = read(lane);
    assertNext(rows, 1, ROWS + 1);
    assertEquals(
        LongStream.rangeClosed(1, ROWS).boxed().toList(),
        rows.stream().map(OutboxRow::number).toList());
  }

  @Test
  void anUnparkingThatWasCutShortIsTakenUpAgain() throws Exception {
    assertTrue(unparkSome(null).hasMoreRowsToUnpark());
    assertTrue(outbox.unpark(HexFormat.of().formatHex(line)));
    assertNext(read(lane), 0, ROWS);
  }

  @Test
  void aRefusalEndsTheUnparkingAndParksTheWholeKeyAgain() {
    UnparkProgress part = unparkSome(null);
    assertTrue(outbox.park(lane, read(lane).getFirst(), "still too large"));
    assertFalse(unparkSome(part).keyFound());
    assertEquals(List.of(), read(lane));
    assertEquals("still too large", outbox.parked(9).getFirst().reason());
    assertTrue(outbox.unpark(HexFormat.of().formatHex(line)));
    assertNext(read(lane), 0, ROWS);
  }

  /** As commit 8379868 does, which takes a key for parked until its row is gone. */
  @Test
  void rowsThatAnOlderRelayMovesAsideAgainAreUnparkedToo() throws SQLException {
    UnparkProgress part = unparkSome(null);
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      int aside = OutboxTables.parkingLaneOf(lane.lane());
      int moved =
          statement.executeUpdate(
              "update bowline_outbox set lane = " + aside + " where outbox = '" + name + "'");
      assertTrue(moved >= PART);
    }
    assertFalse(unparkSome(part).hasMoreRowsToUnpark());
    assertNext(read(lane), 0, ROWS);
  }
}
