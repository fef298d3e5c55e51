// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.IdList;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Parked;
import io.bowline.sequence.SequenceKey;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The messages of one parked key as an operator reads and changes them, in one transaction. */
public final class ParkedRows {
  private static final String LANE =
      "select lane from bowline_outbox_parked where outbox = ? and line_key = ?";
  private static final String OF_KEY = " where outbox = ? and lane in (?, ?) and line_key = ?";
  private static final String ROWS =
      "select id, key_number, topic, key_name from bowline_outbox" + OF_KEY;
  private static final String MESSAGE = "select message from bowline_outbox where id = ?";
  private static final String REPLACE = "update bowline_outbox set message = ? where id = ?";
  private static final String NUMBER = "update bowline_outbox set key_number = ? where id = ?";
  private static final String NOT_SENT = " and key_number >= 0";
  private static final String DELETE = "delete from bowline_outbox where id = ?";
  private static final String LATER = OF_KEY + " and id > ? and key_number > 0";
  private static final String LOWER =
      "select count(*) from bowline_outbox" + LATER + " and key_number <= ?";
  private static final String SHIFT =
      "update bowline_outbox set key_number = key_number - 1" + LATER;

  private final Transaction transaction;
  private final String outbox;
  private final byte[] line;

  public ParkedRows(Transaction transaction, String outbox, byte[] line) {
    this.transaction = transaction;
    this.outbox = outbox;
    this.line = line.clone();
  }

  /**
   * A row without its message.
   *
   * @param number negative if the message was sent before under that number
   * @param shown its topic and key, which may be truncated
   */
  private record Row(long id, long number, SequenceKey shown) {
    static Row of(ResultSet row) throws SQLException {
      return new Row(
          row.getLong(1), row.getLong(2), new SequenceKey(row.getString(3), row.getString(4)));
    }
  }

  private Optional<Integer> lane() throws SQLException {
    return transaction.first(LANE, row -> row.getInt(1), outbox, line);
  }

  private List<Row> rows(String condition, int most) throws SQLException {
    Integer lane = lane().orElse(null);
    return lane == null
        ? List.of()
        : transaction.limit(
            ROWS + condition + " order by id",
            Row::of,
            outbox,
            lane,
            OutboxTables.aside(lane),
            line,
            most);
  }

  /** The first messages. Each is read by itself, since they may be large. */
  public List<OutboxRow> first(int most, long bytes) throws SQLException {
    List<OutboxRow> first = new ArrayList<>();
    long size = 0;
    for (Row row : rows("", most)) {
      Message message = size < bytes ? message(row) : null;
      if (message != null) {
        first.add(new OutboxRow(row.id, Math.abs(row.number), message, row.number < 0));
        size += message.body().length;
      }
    }
    return first;
  }

  private @Nullable Message message(Row of) throws SQLException {
    return transaction
        .first(MESSAGE, row -> OutboxCodec.decode(row.getBytes(1)), of.id)
        .orElse(null);
  }

  private SequenceKey key(Row row) throws SQLException {
    try {
      Message message = message(row);
      return message == null
          ? row.shown
          : new SequenceKey(message.topic(), message.key().orElse(""));
    } catch (IllegalStateException | IllegalArgumentException unreadable) {
      return row.shown;
    }
  }

  /** Whether the rows have no numbers, or this source has a counter for their key. */
  public boolean isNumberedBy(@Nullable String source) throws SQLException {
    List<Row> numbered = rows(" and key_number > 0", 1);
    return numbered.isEmpty()
        || (source != null && KeySequenceRows.last(transaction, source, key(numbered.get(0))) > 0);
  }

  /**
   * Replaces the refused message, or deletes it. Locks the lane, and then the counter of the key.
   *
   * @param by null to delete it
   * @return false, and nothing is changed, if the key is not parked for it
   */
  public boolean replace(String messageId, @Nullable Message by, @Nullable String source)
      throws SQLException {
    Integer lane = lane().orElse(null);
    if (lane == null) {
      return false;
    }
    new OutboxLanes(transaction, outbox).lock(lane);
    Row refused = refused(lane, RowKey.shown(messageId));
    if (refused == null) {
      return false;
    }
    int aside = OutboxTables.aside(lane);

    if (by != null) {
      transaction.update(REPLACE, OutboxCodec.encode(by), refused.id);
    } else {
      if (refused.number > 0 && !goesBack(lane, refused)) {
        takeBack(refused, source);
        transaction.update(SHIFT, outbox, lane, aside, line, refused.id);
      }
      transaction.update(DELETE, refused.id);
    }
    return true;
  }

  /** Whether a later row has no higher number, as after a restore of the database. */
  private boolean goesBack(int lane, Row from) throws SQLException {
    int aside = OutboxTables.aside(lane);
    return transaction.number(LOWER, outbox, lane, aside, line, from.id, from.number) > 0;
  }

  /**
   * Prepares the rows for a relay. They keep their numbers where that is possible, since a version
   * guard would wait for a skipped one. The caller has locked the lane.
   *
   * @param marksFirst whether the first row is marked as sent before under its number
   */
  void prepareNumbers(@Nullable String source, boolean marksFirst) throws SQLException {
    int lane = lane().orElseThrow();
    List<Row> numbered = rows(" and key_number > 0", 1);
    boolean wentBack = !numbered.isEmpty() && goesBack(lane, numbered.get(0));
    if (wentBack && source == null) {
      throw new IllegalStateException(
          "Unparking a key of outbox %s, whose messages need new sequence numbers: set the source as for its relays (keySequences)"
              .formatted(outbox));
    }
    if (source != null && (wentBack || !rows(" and key_number = 0", 1).isEmpty())) {
      renumber(source, !wentBack);
    } else if (marksFirst && !numbered.isEmpty() && numbered.equals(rows("", 1))) {
      transaction.update(NUMBER, -numbered.get(0).number, numbered.get(0).id);
    }
  }

  /**
   * Numbers all rows that were not sent before. Appends wait meanwhile, so that none is missed.
   *
   * @param reuses whether the first rows get the numbers that the rows have now
   */
  private void renumber(String source, boolean reuses) throws SQLException {
    Message first = message(rows(NOT_SENT, 1).get(0));
    if (first == null || first.key().isEmpty()) {
      return;
    }
    SequenceKey key = new SequenceKey(first.topic(), first.key().orElseThrow());
    KeySequenceRows.lock(transaction, source, key);
    List<Row> rows = rows(NOT_SENT, Integer.MAX_VALUE);
    List<Long> numbers = new ArrayList<>();
    rows.stream().filter(row -> reuses && row.number > 0).forEach(row -> numbers.add(row.number));
    var lacking = Collections.nCopies(rows.size() - numbers.size(), key);
    numbers.addAll(KeySequenceRows.assigned(transaction, source, lacking));
    Iterator<Long> next = numbers.iterator();
    for (List<Row> some : IdList.parts(rows, OutboxParking.AT_ONCE)) {
      transaction.batch(NUMBER, some, row -> List.of(next.next(), row.id));
    }
  }

  private @Nullable Row refused(int lane, String id) throws SQLException {
    Optional<Parked> key = new OutboxParking(transaction, outbox).find(line);
    if (id.isEmpty() || !key.map(Parked::messageId).equals(Optional.of(id))) {
      return null;
    }
    int aside = OutboxTables.aside(lane);
    String query = transaction.dialect().limit(ROWS + " and message_id = ? order by id", "1");
    return transaction.first(query, Row::of, outbox, aside, aside, line, id).orElse(null);
  }

  /** Appends to the key wait from here on, so that none is missed when the numbers are shifted. */
  private void takeBack(Row dropped, @Nullable String source) throws SQLException {
    if (source == null || !KeySequenceRows.takeBack(transaction, source, key(dropped))) {
      throw new IllegalStateException(
          "Dropping a message of outbox %s, token %s, which has a sequence number: set the source as for its relays (keySequences)"
              .formatted(outbox, HexFormat.of().formatHex(line)));
    }
  }
}
