// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.schema.SchemaScript;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.retrystore.RetryQueues.Progress;
import io.bowline.retrystore.RetryQueues.Tried;
import io.bowline.retrystore.StoredMessage;
import io.bowline.retrystore.StoredMessage.Content;
import io.bowline.retrystore.engine.RetryEnvelopeCodec;
import io.bowline.retrystore.engine.StoredDuplicates;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The rows of {@code bowline_retry_message}. They change only while their queue is locked. */
public final class RetryMessageRows {
  /** The columns that {@link #readMessage} needs. */
  static final String MESSAGE_COLUMNS =
      "row_id, whole_id, envelope, body, attempts, deferrals, stored_at, skipped, edited_body";

  public static final RequiredTable TABLE =
      new RequiredTable(
          "bowline_retry_message",
          "queue_key, message_key, message_size, " + MESSAGE_COLUMNS,
          SchemaScript.RETRY);

  private static final int MAX_ROWS_PER_INSERT = 64;

  /**
   * The most bytes of one insert. This limit is far below the largest packet of MariaDB, which is
   * 16 MiB by default.
   */
  private static final int MAX_BYTES_PER_INSERT = 1 << 20;

  private static final int MAX_ROWS_PER_DELETE = 512;

  private static final String INSERT =
      "insert into bowline_retry_message (queue_key, message_key, message_size, row_id, whole_id,"
          + " envelope, body, attempts, deferrals, stored_at, skipped) values ";
  private static final String ROW_PLACEHOLDERS = "(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 0)";
  private static final String DELETE =
      "delete from bowline_retry_message where queue_key = ? and row_id between ? and ?"
          + " and row_id in (%s)";
  private static final String SELECT_RANGE =
      "select %s from bowline_retry_message where queue_key = ? and row_id between ? and ?"
          + " order by queue_key, row_id";
  private static final String UPDATE_ATTEMPTS_AND_DEFERRALS =
      "update bowline_retry_message set attempts = ?, deferrals = ?"
          + " where queue_key = ? and row_id = ?";
  private static final String UPDATE_ROW_NUMBER =
      "update bowline_retry_message set row_id = ? where queue_key = ? and row_id = ?";
  private static final String RESET_ATTEMPTS_AND_DEFERRALS =
      "update bowline_retry_message set attempts = 0, deferrals = 0"
          + " where queue_key = ? and row_id = ? and skipped = 0";
  private static final String COUNT_ROW_WITH_ID =
      "select count(*) from bowline_retry_message"
          + " where queue_key = ? and row_id = ? and message_key = ?";
  private static final String SELECT_ENVELOPES_WITH_ID =
      "select row_id, envelope from bowline_retry_message where message_key = ?";
  private static final String MARK_SKIPPED =
      "update bowline_retry_message set skipped = 1 where queue_key = ? and row_id = ?";
  private static final String SET_EDITED_BODY =
      "update bowline_retry_message set edited_body = ?,"
          + " message_size = octet_length(envelope) + octet_length(body) + ?"
          + " where queue_key = ? and row_id = ?";

  /** A message that has been given its row number in a retry queue, but is not inserted yet. */
  record NewMessage(LockedRetryQueue queue, long rowNumber, Content content) {
    long sizeBytes() {
      return (long) content.envelope().length + content.body().length;
    }
  }

  private record RowRenumbering(long oldRowNumber, long newRowNumber) {}

  private record QueueHead(long rowNumber, long storedAtMillis) {}

  private RetryMessageRows() {}

  private static byte[] digestOfQueueAndMessageId(LockedRetryQueue queue, String messageId) {
    return LosslessTextCodec.rowKeyOf(queue.id, messageId);
  }

  /**
   * Inserts several rows with each statement, since MySQL's driver sends a batch row by row. Their
   * number is a power of two, so that the database can reuse its plans.
   */
  static void insert(Transaction transaction, List<NewMessage> messages, long nowMillis)
      throws SQLException {
    for (int from = 0; from < messages.size(); ) {
      int rows =
          Integer.highestOneBit(countRowsForOneInsert(messages.subList(from, messages.size())));
      List<Object> values = new ArrayList<>();
      messages
          .subList(from, from + rows)
          .forEach(one -> values.addAll(insertValues(one, nowMillis)));
      transaction.update(
          INSERT + String.join(", ", Collections.nCopies(rows, ROW_PLACEHOLDERS)),
          values.toArray());
      from += rows;
    }
  }

  /** How many of these messages fit into one statement; at least the first. */
  private static int countRowsForOneInsert(List<NewMessage> messages) {
    int most = Math.min(MAX_ROWS_PER_INSERT, messages.size());
    long bytes = messages.getFirst().sizeBytes();
    for (int rows = 1; rows < most; rows++) {
      bytes += messages.get(rows).sizeBytes();
      if (bytes > MAX_BYTES_PER_INSERT) {
        return rows;
      }
    }
    return most;
  }

  private static List<Object> insertValues(NewMessage message, long nowMillis) {
    return List.of(
        message.queue.rowKey,
        digestOfQueueAndMessageId(message.queue, message.content.id()),
        message.sizeBytes(),
        message.rowNumber,
        LosslessTextCodec.encode(message.content.id()),
        message.content.envelope(),
        message.content.body(),
        message.content.attempts(),
        message.content.deferrals(),
        nowMillis);
  }

  static StoredMessage readMessage(ResultSet row) throws SQLException {
    Content content =
        new Content(
            LosslessTextCodec.decode(row.getBytes(2)),
            row.getBytes(3),
            row.getBytes(4),
            row.getInt(5),
            row.getInt(6));
    return new StoredMessage(
        row.getLong(1),
        content,
        Instant.ofEpochMilli(row.getLong(7)),
        row.getInt(8) != 0,
        Optional.ofNullable(row.getBytes(9)));
  }

  /** The first messages of a queue. */
  static List<StoredMessage> readFirstMessages(
      Transaction transaction, byte[] queueRowKey, int maxMessages) throws SQLException {
    return transaction.queryWithLimit(
        SELECT_RANGE.formatted(MESSAGE_COLUMNS),
        RetryMessageRows::readMessage,
        queueRowKey,
        0,
        Long.MAX_VALUE,
        maxMessages);
  }

  /**
   * Deletes the given rows of a queue, if they exist. The statements name a range of rows: with
   * outdated statistics a database would otherwise read the whole queue.
   */
  static void delete(Transaction transaction, LockedRetryQueue queue, List<Long> rows)
      throws SQLException {
    long deleted = 0;
    for (List<Long> some : SqlInClause.partition(rows, MAX_ROWS_PER_DELETE)) {
      deleted +=
          SqlInClause.updateInParts(
              transaction,
              DELETE,
              some,
              queue.rowKey,
              Collections.min(some),
              Collections.max(some));
    }
    queue.messageCount -= deleted;
    if (deleted > 0
        && queue.messageCount > 0
        && !tryRefreshFirstRow(transaction, queue, queue.firstRowNumber + deleted)) {
      refreshFirstRow(transaction, queue);
    }
  }

  /** Notes which message of a queue is the first one now, or that it has none. */
  static void refreshFirstRow(Transaction transaction, LockedRetryQueue queue) throws SQLException {
    if (!tryRefreshFirstRow(transaction, queue, queue.lastRowNumber)) {
      queue.messageCount = 0;
    }
  }

  /**
   * Notes which message of a queue is the first one now. Returns false if the queue has no message
   * up to this row.
   */
  private static boolean tryRefreshFirstRow(
      Transaction transaction, LockedRetryQueue queue, long lastRow) throws SQLException {
    String query =
        transaction.dialect().withLimit(SELECT_RANGE.formatted("row_id, stored_at"), "1");
    Optional<QueueHead> first =
        transaction.queryFirst(
            query,
            row -> new QueueHead(row.getLong(1), row.getLong(2)),
            queue.rowKey,
            queue.firstRowNumber,
            lastRow);
    first.ifPresent(place -> {
      queue.firstRowNumber = place.rowNumber;
      queue.firstStoredAtMillis = place.storedAtMillis;
    });
    return first.isPresent();
  }

  static void saveAttemptCounts(Transaction transaction, Map<LockedRetryQueue, Progress> progress)
      throws SQLException {
    List<List<?>> rows = new ArrayList<>();
    progress.forEach((queue, of) -> {
      for (Tried one : of.tried()) {
        rows.add(List.of(one.attempts(), one.deferrals(), queue.rowKey, one.row()));
      }
    });
    transaction.executeBatch(UPDATE_ATTEMPTS_AND_DEFERRALS, rows, values -> values);
  }

  /**
   * Moves a message to the front of its retry queue: its row gets the first number, and each
   * earlier row takes the number of its successor.
   */
  static void moveToFront(Transaction transaction, LockedRetryQueue queue, long row)
      throws SQLException {
    List<Long> rows =
        transaction.queryList(
            SELECT_RANGE.formatted("row_id"),
            found -> found.getLong(1),
            queue.rowKey,
            queue.firstRowNumber,
            row);
    if (!rows.contains(row)) {
      return;
    }
    long unused = 0;
    List<RowRenumbering> moves = new ArrayList<>(List.of(new RowRenumbering(row, unused)));
    for (int i = rows.size() - 2; i >= 0; i--) {
      moves.add(new RowRenumbering(rows.get(i), rows.get(i + 1)));
    }
    moves.add(new RowRenumbering(unused, rows.getFirst()));
    transaction.executeBatch(
        UPDATE_ROW_NUMBER,
        moves,
        move -> List.of(move.newRowNumber, queue.rowKey, move.oldRowNumber));
  }

  /**
   * Resets the attempts and deferrals of a queue's first message. A skipped message keeps its
   * counts, since its dead letter says how often it was tried.
   */
  static void resetAttemptsOfFirstMessages(Transaction transaction, List<LockedRetryQueue> queues)
      throws SQLException {
    transaction.executeBatch(
        RESET_ATTEMPTS_AND_DEFERRALS, queues, queue -> List.of(queue.rowKey, queue.firstRowNumber));
  }

  static boolean isFirstInQueue(Transaction transaction, LockedRetryQueue queue, String messageId)
      throws SQLException {
    return transaction.queryLong(
            COUNT_ROW_WITH_ID,
            queue.rowKey,
            queue.firstRowNumber,
            digestOfQueueAndMessageId(queue, messageId))
        > 0;
  }

  /** Marks as skipped the last of these rows that has this id, and its duplicates. */
  static void markSkipped(
      Transaction transaction, LockedRetryQueue queue, String messageId, List<Long> rows)
      throws SQLException {
    transaction.executeBatch(
        MARK_SKIPPED,
        findWithDuplicates(transaction, queue, messageId, rows),
        row -> List.of(queue.rowKey, row));
  }

  /** Gives another body to the first message of a queue, which has this id, and its duplicates. */
  static void editBody(
      Transaction transaction, LockedRetryQueue queue, String messageId, byte[] body)
      throws SQLException {
    for (long row :
        findWithDuplicates(transaction, queue, messageId, List.of(queue.firstRowNumber))) {
      transaction.update(SET_EDITED_BODY, body, body.length, queue.rowKey, row);
    }
  }

  private static List<Long> findWithDuplicates(
      Transaction transaction, LockedRetryQueue queue, String messageId, List<Long> candidateRows)
      throws SQLException {
    Map<Long, String> databasesByRow = new HashMap<>();
    transaction
        .queryList(
            SELECT_ENVELOPES_WITH_ID,
            row -> Map.entry(row.getLong(1), RetryEnvelopeCodec.databaseOf(row.getBytes(2))),
            digestOfQueueAndMessageId(queue, messageId))
        .forEach(row -> databasesByRow.put(row.getKey(), row.getValue()));
    return StoredDuplicates.findRows(databasesByRow, candidateRows);
  }
}
