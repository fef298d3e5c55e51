// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.outbox.ParkedKeyNumbers.NumberedRow;
import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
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
public final class ParkedMessageRows {
  private static final String SELECT_LANE =
      "select lane from bowline_outbox_parked where outbox = ? and line_key = ?";
  private static final String WHERE_KEY = " where outbox = ? and lane in (?, ?) and line_key = ?";
  private static final String SELECT_ROWS =
      "select id, key_number, topic, key_name from bowline_outbox where outbox %s and lane = ?"
          + " and line_key = ?";
  private static final String SELECT_MESSAGE = "select message from bowline_outbox where id = ?";
  private static final String REPLACE_MESSAGE =
      "update bowline_outbox set message = ? where id = ?";
  private static final String SET_KEY_NUMBER =
      "update bowline_outbox set key_number = ? where id = ?";
  private static final String AND_NEVER_SENT = " and key_number >= 0";
  private static final String DELETE = "delete from bowline_outbox where id = ?";
  private static final String AND_LATER_WITH_HIGHER_NUMBER = " and id > ? and key_number > ?";
  private static final String DECREMENT_LATER_NUMBERS =
      "update bowline_outbox set key_number = key_number - 1"
          + WHERE_KEY
          + AND_LATER_WITH_HIGHER_NUMBER;

  private final Transaction transaction;
  private final String outboxName;
  private final byte[] keyDigest;

  public ParkedMessageRows(Transaction transaction, String outboxName, byte[] keyDigest) {
    this.transaction = transaction;
    this.outboxName = outboxName;
    this.keyDigest = keyDigest.clone();
  }

  /**
   * A row without its message.
   *
   * @param keyNumber negative if the message was sent before under that number
   * @param displayKey its topic and key, which may be truncated
   */
  private record ParkedRow(long id, long keyNumber, SequenceKey displayKey) {
    static ParkedRow fromRow(ResultSet row) throws SQLException {
      return new ParkedRow(
          row.getLong(1), row.getLong(2), new SequenceKey(row.getString(3), row.getString(4)));
    }
  }

  private Optional<Integer> findLane() throws SQLException {
    return transaction.queryFirst(SELECT_LANE, row -> row.getInt(1), outboxName, keyDigest);
  }

  private List<ParkedRow> readRows(String condition, int maxRows, Object... values)
      throws SQLException {
    Integer lane = findLane().orElse(null);
    if (lane == null) {
      return List.of();
    }
    // The key's outbox lane and its lane for parked rows are read by one statement, since a
    // relay may move rows meanwhile. Each part of the statement follows an index.
    List<Object> all = new ArrayList<>();
    for (int part : List.of(lane, OutboxTables.parkingLaneOf(lane))) {
      Collections.addAll(all, outboxName, part, keyDigest);
      Collections.addAll(all, values);
      all.add(maxRows);
    }
    String both =
        "("
            + rowsQuery(condition)
            + ") union all ("
            + rowsQuery(ParkedKeySql.AND_IN_PARKING_LANE + condition)
            + ")";
    return transaction.queryList(both, ParkedRow::fromRow, all.toArray()).stream()
        .sorted(Comparator.comparingLong(ParkedRow::id))
        .limit(maxRows)
        .toList();
  }

  private String rowsQuery(String condition) {
    return OutboxRows.withOutboxConditionAndLimit(
        transaction.dialect(), SELECT_ROWS + condition + OutboxRows.ORDER_BY_LANE_INDEX);
  }

  /** Reads the key's first messages, one query each, since they may be large. */
  public List<OutboxRow> readFirstMessages(int maxMessages, long maxBytes) throws SQLException {
    List<OutboxRow> first = new ArrayList<>();
    long size = 0;
    for (ParkedRow row : readRows("", maxMessages)) {
      Message message = size < maxBytes ? readMessage(row) : null;
      if (message != null) {
        first.add(new OutboxRow(row.id, Math.abs(row.keyNumber), message, row.keyNumber < 0));
        size += message.body().length;
      }
    }
    return first;
  }

  private @Nullable Message readMessage(ParkedRow parkedRow) throws SQLException {
    return transaction
        .queryFirst(SELECT_MESSAGE, row -> OutboxCodec.decode(row.getBytes(1)), parkedRow.id)
        .orElse(null);
  }

  private SequenceKey readUntruncatedKey(ParkedRow row) throws SQLException {
    try {
      Message message = readMessage(row);
      return message == null
          ? row.displayKey
          : new SequenceKey(message.topic(), message.key().orElse(""));
    } catch (IllegalStateException | IllegalArgumentException _) {
      return row.displayKey;
    }
  }

  /** Whether the rows have no numbers, or this source has a counter for their key. */
  public boolean isUnnumberedOrNumberedBy(@Nullable String source) throws SQLException {
    List<ParkedRow> numbered = readRows(" and key_number > 0", 1);
    return numbered.isEmpty()
        || (source != null
            && KeySequenceRows.readLastNumber(
                    transaction, source, readUntruncatedKey(numbered.getFirst()))
                > 0);
  }

  /**
   * Replaces the refused message, or deletes it. Locks the lane, and then the counter of the key.
   *
   * @param replacement the replacement; null to delete the message
   * @return false, and nothing is changed, if the key is not parked for this message
   */
  public boolean replaceOrDeleteRefusedMessage(
      String messageId, @Nullable Message replacement, @Nullable String source)
      throws SQLException {
    Integer lane = findLane().orElse(null);
    if (lane == null) {
      return false;
    }
    new OutboxLeaseRows(transaction, outboxName).lockLaneRow(lane);
    ParkedRow refused = findRefusedRow(lane, RowKey.truncateName(messageId));
    if (refused == null) {
      return false;
    }
    if (replacement != null) {
      transaction.update(REPLACE_MESSAGE, OutboxCodec.encode(replacement), refused.id);
    } else {
      if (refused.keyNumber > 0) {
        reassignDroppedNumber(lane, refused, source);
      }
      transaction.update(DELETE, refused.id);
    }
    return true;
  }

  private void reassignDroppedNumber(int lane, ParkedRow droppedRow, @Nullable String source)
      throws SQLException {
    List<ParkedRow> next = readRows(AND_NEVER_SENT + " and id > ?", 1, droppedRow.id);
    if (!next.isEmpty() && next.getFirst().keyNumber <= droppedRow.keyNumber) {
      // The next row needs a new number.
      transaction.update(SET_KEY_NUMBER, droppedRow.keyNumber, next.getFirst().id);
    } else {
      decrementKeyCounter(droppedRow, source);
      transaction.update(
          DECREMENT_LATER_NUMBERS,
          outboxName,
          lane,
          OutboxTables.parkingLaneOf(lane),
          keyDigest,
          droppedRow.id,
          droppedRow.keyNumber);
    }
  }

  private Optional<NumberedRow> findFirstWithNumber(long afterId, long minNumber, long maxNumber)
      throws SQLException {
    return readRows(" and id > ? and key_number between ? and ?", 1, afterId, minNumber, maxNumber)
        .stream()
        .findFirst()
        .map(row -> new NumberedRow(row.id, row.keyNumber));
  }

  /**
   * Renumbers a batch of the key's rows, if a row has no key number or the numbers are out of
   * order. No number is skipped, since a version guard would wait for it. The caller has locked the
   * lane.
   *
   * @param fromRowId what the previous transaction returned; 0 for the first
   * @return the id of the row at which to continue; 0 if all are done
   */
  long renumberNextBatch(@Nullable String source, long fromRowId) throws SQLException {
    ParkedKeyNumbers waiting = this::findFirstWithNumber;
    if (fromRowId == 0 && !waiting.needsNewNumbers(source != null)) {
      return 0;
    }
    if (source == null) {
      throw new IllegalStateException(
          "Unparking a key of outbox %s, whose messages need new sequence numbers: set the source as for its relays (keySequences)"
              .formatted(outboxName));
    }
    List<ParkedRow> any = readRows(AND_NEVER_SENT, 1);
    Message first = any.isEmpty() ? null : readMessage(any.getFirst());
    if (first == null || first.key().isEmpty()) {
      return 0;
    }
    SequenceKey key = new SequenceKey(first.topic(), first.key().orElseThrow());
    // The lock blocks appends, so that no row is missed.
    KeySequenceRows.lockOrCreateCounter(transaction, source, key);
    List<ParkedRow> part =
        readRows(AND_NEVER_SENT + " and id >= ?", ParkedKeyRows.UNPARK_BATCH_ROWS, fromRowId);
    Iterator<Long> numbers = assignMissingNumbers(part, source, key).iterator();
    transaction.executeBatch(SET_KEY_NUMBER, part, row -> List.of(numbers.next(), row.id));
    return part.size() < ParkedKeyRows.UNPARK_BATCH_ROWS ? 0 : part.getLast().id;
  }

  /**
   * Collects ascending key numbers for a batch of rows: first their own, then numbers taken from
   * later rows, which are renumbered in their own batch, and then new ones.
   */
  private List<Long> assignMissingNumbers(List<ParkedRow> batch, String source, SequenceKey key)
      throws SQLException {
    List<Long> numbers = new ArrayList<>();
    long highest = 0;
    for (List<ParkedRow> some = batch; !some.isEmpty(); ) {
      for (ParkedRow row : some) {
        if (row.keyNumber > highest) {
          highest = row.keyNumber;
          numbers.add(highest);
        }
      }
      int lacking = batch.size() - numbers.size();
      some =
          lacking == 0
              ? List.of()
              : readRows(AND_LATER_WITH_HIGHER_NUMBER, lacking, some.getLast().id, highest);
      if (!some.isEmpty()) {
        transaction.executeBatch(SET_KEY_NUMBER, some, row -> List.of(0L, row.id));
      }
    }
    KeySequenceRows.raiseCounter(transaction, source, key, highest);
    var rest = Collections.nCopies(batch.size() - numbers.size(), key);
    numbers.addAll(KeySequenceRows.assignNextNumbers(transaction, source, rest));
    return numbers;
  }

  private @Nullable ParkedRow findRefusedRow(int lane, String messageId) throws SQLException {
    Optional<Parked> key = new ParkedKeyRows(transaction, outboxName).findParked(keyDigest);
    if (messageId.isEmpty() || !key.map(Parked::messageId).equals(Optional.of(messageId))) {
      return null;
    }
    String query = rowsQuery(ParkedKeySql.AND_IN_PARKING_LANE + " and message_id = ?");
    return transaction
        .queryFirst(
            query,
            ParkedRow::fromRow,
            outboxName,
            OutboxTables.parkingLaneOf(lane),
            keyDigest,
            messageId,
            1)
        .orElse(null);
  }

  /** Decrements the key's counter, whose lock blocks appends while the numbers are shifted. */
  private void decrementKeyCounter(ParkedRow droppedRow, @Nullable String source)
      throws SQLException {
    if (source == null
        || !KeySequenceRows.decrementCounter(transaction, source, readUntruncatedKey(droppedRow))) {
      throw new IllegalStateException(
          "Dropping a message of outbox %s, token %s, which has a sequence number: set the source as for its relays (keySequences)"
              .formatted(outboxName, HexFormat.of().formatHex(keyDigest)));
    }
  }
}
