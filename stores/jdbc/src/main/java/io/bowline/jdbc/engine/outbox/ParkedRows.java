// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Parked;
import io.bowline.outbox.engine.store.OutboxCodec;
import io.bowline.sequence.SequenceKey;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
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
      "select id, key_number, topic, key_name from bowline_outbox where outbox %s and lane = ?"
          + " and line_key = ?";
  private static final String MESSAGE = "select message from bowline_outbox where id = ?";
  private static final String REPLACE = "update bowline_outbox set message = ? where id = ?";
  private static final String NUMBER = "update bowline_outbox set key_number = ? where id = ?";
  private static final String NOT_SENT = " and key_number >= 0";
  private static final String DELETE = "delete from bowline_outbox where id = ?";
  private static final String HIGHER = " and id > ? and key_number > ?";
  private static final String SHIFT =
      "update bowline_outbox set key_number = key_number - 1" + OF_KEY + HIGHER;

  private final Transaction transaction;
  private final String outbox;
  private final byte[] keyDigest;

  public ParkedRows(Transaction transaction, String outbox, byte[] keyDigest) {
    this.transaction = transaction;
    this.outbox = outbox;
    this.keyDigest = keyDigest.clone();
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

  private Optional<Integer> findLane() throws SQLException {
    return transaction.first(LANE, row -> row.getInt(1), outbox, keyDigest);
  }

  private List<Row> readRows(String condition, int most, Object... values) throws SQLException {
    Integer lane = findLane().orElse(null);
    if (lane == null) {
      return List.of();
    }
    // Both lanes are read by one statement, since a relay may move rows meanwhile. Each part
    // follows an index.
    List<Object> all = new ArrayList<>();
    for (int part : List.of(lane, OutboxTables.aside(lane))) {
      Collections.addAll(all, outbox, part, keyDigest);
      Collections.addAll(all, values);
      all.add(most);
    }
    String both =
        "(" + query(condition) + ") union all (" + query(ParkedKeys.ASIDE + condition) + ")";
    return transaction.list(both, Row::of, all.toArray()).stream()
        .sorted(Comparator.comparingLong(Row::id))
        .limit(most)
        .toList();
  }

  private String query(String condition) {
    return OutboxRows.byIndex(transaction.dialect(), ROWS + condition + OutboxRows.IN_ORDER);
  }

  /** Reads the key's first messages, one query each, since they may be large. */
  public List<OutboxRow> first(int most, long bytes) throws SQLException {
    List<OutboxRow> first = new ArrayList<>();
    long size = 0;
    for (Row row : readRows("", most)) {
      Message message = size < bytes ? readMessage(row) : null;
      if (message != null) {
        first.add(new OutboxRow(row.id, Math.abs(row.number), message, row.number < 0));
        size += message.body().length;
      }
    }
    return first;
  }

  private @Nullable Message readMessage(Row of) throws SQLException {
    return transaction
        .first(MESSAGE, row -> OutboxCodec.decode(row.getBytes(1)), of.id)
        .orElse(null);
  }

  private SequenceKey key(Row row) throws SQLException {
    try {
      Message message = readMessage(row);
      return message == null
          ? row.shown
          : new SequenceKey(message.topic(), message.key().orElse(""));
    } catch (IllegalStateException | IllegalArgumentException unreadable) {
      return row.shown;
    }
  }

  /** Whether the rows have no numbers, or this source has a counter for their key. */
  public boolean isNumberedBy(@Nullable String source) throws SQLException {
    List<Row> numbered = readRows(" and key_number > 0", 1);
    return numbered.isEmpty()
        || (source != null && KeySequenceRows.last(transaction, source, key(numbered.get(0))) > 0);
  }

  /**
   * Replaces the refused message, or deletes it. Locks the lane, and then the counter of the key.
   *
   * @param by the replacement; null to delete the message
   * @return false, and nothing is changed, if the key is not parked for this message
   */
  public boolean replace(String messageId, @Nullable Message by, @Nullable String source)
      throws SQLException {
    Integer lane = findLane().orElse(null);
    if (lane == null) {
      return false;
    }
    new OutboxLanes(transaction, outbox).lock(lane);
    Row refused = findRefusedRow(lane, RowKey.shown(messageId));
    if (refused == null) {
      return false;
    }
    if (by != null) {
      transaction.update(REPLACE, OutboxCodec.encode(by), refused.id);
    } else {
      if (refused.number > 0) {
        passOnNumber(lane, refused, source);
      }
      transaction.update(DELETE, refused.id);
    }
    return true;
  }

  private void passOnNumber(int lane, Row dropped, @Nullable String source) throws SQLException {
    List<Row> next = readRows(NOT_SENT + " and id > ?", 1, dropped.id);
    if (!next.isEmpty() && next.get(0).number <= dropped.number) {
      transaction.update(NUMBER, dropped.number, next.get(0).id); // the next row needs a new number
    } else {
      takeBack(dropped, source);
      transaction.update(
          SHIFT, outbox, lane, OutboxTables.aside(lane), keyDigest, dropped.id, dropped.number);
    }
  }

  /** Whether a later row has no higher number than the first, as after the loss of a counter. */
  private boolean hasNumbersOutOfOrder() throws SQLException {
    List<Row> first = readRows(" and key_number > 0", 1);
    String lower = " and id > ? and key_number between 1 and ?";
    return !first.isEmpty() && !readRows(lower, 1, first.get(0).id, first.get(0).number).isEmpty();
  }

  /**
   * Renumbers a batch of the key's rows, if a row has no key number or the numbers are out of
   * order. No number is skipped, since a version guard would wait for it. The caller has locked the
   * lane.
   *
   * @param from what the previous transaction returned; 0 for the first
   * @return the id of the row at which to continue; 0 if all are done
   */
  long numberSome(@Nullable String source, long from) throws SQLException {
    if (source == null) {
      if (hasNumbersOutOfOrder()) {
        throw new IllegalStateException(
            "Unparking a key of outbox %s, whose messages need new sequence numbers: set the source as for its relays (keySequences)"
                .formatted(outbox));
      }
      return 0;
    }
    if (from == 0 && !hasNumbersOutOfOrder() && readRows(" and key_number = 0", 1).isEmpty()) {
      return 0;
    }
    List<Row> any = readRows(NOT_SENT, 1);
    Message first = any.isEmpty() ? null : readMessage(any.get(0));
    if (first == null || first.key().isEmpty()) {
      return 0;
    }
    SequenceKey key = new SequenceKey(first.topic(), first.key().orElseThrow());
    KeySequenceRows.lock(transaction, source, key); // blocks appends, so that no row is missed
    List<Row> part = readRows(NOT_SENT + " and id >= ?", OutboxParking.AT_ONCE, from);
    Iterator<Long> numbers = assignMissingNumbers(part, source, key).iterator();
    transaction.batch(NUMBER, part, row -> List.of(numbers.next(), row.id));
    return part.size() < OutboxParking.AT_ONCE ? 0 : part.get(part.size() - 1).id;
  }

  /**
   * Collects ascending key numbers for a batch of rows: first their own, then numbers taken from
   * later rows, which are renumbered in their own batch, and then new ones.
   */
  private List<Long> assignMissingNumbers(List<Row> part, String source, SequenceKey key)
      throws SQLException {
    List<Long> numbers = new ArrayList<>();
    long highest = 0;
    for (List<Row> some = part; !some.isEmpty(); ) {
      for (Row row : some) {
        if (row.number > highest) {
          highest = row.number;
          numbers.add(highest);
        }
      }
      int lacking = part.size() - numbers.size();
      some =
          lacking == 0
              ? List.of()
              : readRows(HIGHER, lacking, some.get(some.size() - 1).id, highest);
      if (!some.isEmpty()) {
        transaction.batch(NUMBER, some, row -> List.of(0L, row.id));
      }
    }
    KeySequenceRows.raise(transaction, source, key, highest);
    var rest = Collections.nCopies(part.size() - numbers.size(), key);
    numbers.addAll(KeySequenceRows.assigned(transaction, source, rest));
    return numbers;
  }

  private @Nullable Row findRefusedRow(int lane, String id) throws SQLException {
    Optional<Parked> key = new OutboxParking(transaction, outbox).find(keyDigest);
    if (id.isEmpty() || !key.map(Parked::messageId).equals(Optional.of(id))) {
      return null;
    }
    String query = query(ParkedKeys.ASIDE + " and message_id = ?");
    return transaction
        .first(query, Row::of, outbox, OutboxTables.aside(lane), keyDigest, id, 1)
        .orElse(null);
  }

  /** Decrements the key's counter, whose lock blocks appends while the numbers are shifted. */
  private void takeBack(Row dropped, @Nullable String source) throws SQLException {
    if (source == null || !KeySequenceRows.takeBack(transaction, source, key(dropped))) {
      throw new IllegalStateException(
          "Dropping a message of outbox %s, token %s, which has a sequence number: set the source as for its relays (keySequences)"
              .formatted(outbox, HexFormat.of().formatHex(keyDigest)));
    }
  }
}
