// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import static java.util.Comparator.comparingLong;

import io.bowline.jdbc.engine.sql.statement.RowReader;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.retrystore.RetryQueues.Leased;
import io.bowline.retrystore.RetryQueues.Limits;
import io.bowline.retrystore.StoredMessage;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * Reads the first messages of the retry queues that a member leases in one call: first their sizes,
 * and then the messages that fit the call's limits. This class also deletes them. It asks for
 * ranges of row numbers, so that no plan of the database reads the rest of a long queue.
 */
final class RetryQueueHeads {
  private static final int MAX_QUEUES_PER_QUERY = 32;

  private static final String SELECT_RANGE =
      "select %s, queue_key from bowline_retry_message"
          + " where queue_key = ? and row_id between ? and ?";

  private static final String DELETE_RANGE =
      "delete from bowline_retry_message where queue_key = ? and row_id between ? and ?";

  private final Transaction transaction;
  private final Limits limits;
  private long remainingByteBudget;
  private boolean hasSelectedMessage;

  /** The first messages of a retry queue, up to and including the given row number. */
  record HeadRange(LockedRetryQueue queue, long lastRow) {}

  private record MessageSize(long rowNumber, long bytes) {}

  RetryQueueHeads(Transaction transaction, Limits limits) {
    this.transaction = transaction;
    this.limits = limits;
    this.remainingByteBudget = limits.bytes();
  }

  /**
   * The most messages that can fit into this many bytes; at least 1, since the first message is
   * always taken.
   */
  static long maxMessagesFittingIn(long bytes) {
    return Math.max(1, bytes / StoredMessage.OVERHEAD);
  }

  /**
   * Selects the first messages of these locked queues, queue by queue, until the lease's limits are
   * reached.
   */
  List<HeadRange> selectWithinLimits(List<LockedRetryQueue> queues) throws SQLException {
    List<HeadRange> fitting = new ArrayList<>();
    for (List<LockedRetryQueue> some : SqlInClause.partition(queues, MAX_QUEUES_PER_QUERY)) {
      Map<String, List<MessageSize>> sizes = readSizesByQueue(some);
      for (LockedRetryQueue queue : some) {
        List<MessageSize> ofQueue = sizes.get(queue.id);
        if (ofQueue == null) { // the queue's first messages were deleted manually
          RetryMessageRows.refreshFirstRow(transaction, queue);
          RetryQueueRows.saveOrDeleteIfEmpty(transaction, List.of(queue));
          continue;
        }
        long lastRow = takeFittingAndReturnLastRow(ofQueue);
        if (lastRow == 0) {
          return fitting;
        }
        fitting.add(new HeadRange(queue, lastRow));
      }
    }
    return fitting;
  }

  private Map<String, List<MessageSize>> readSizesByQueue(List<LockedRetryQueue> queues)
      throws SQLException {
    return queryRanges(
        transaction,
        "row_id, message_size",
        row -> new MessageSize(row.getLong(1), StoredMessage.OVERHEAD + row.getLong(2)),
        queues.stream().map(this::candidateRange).toList());
  }

  private HeadRange candidateRange(LockedRetryQueue queue) {
    long most =
        queue.waitReason.isEmpty()
            ? Math.min(limits.messagesOfQueue(), maxMessagesFittingIn(remainingByteBudget))
            : 1;
    return new HeadRange(queue, queue.firstRowNumber + most - 1);
  }

  /**
   * Selects a queue's first messages that fit into the remaining byte budget, and returns the row
   * number of the last one; 0 if none fits.
   */
  private long takeFittingAndReturnLastRow(List<MessageSize> sizes) {
    sizes.sort(comparingLong(MessageSize::rowNumber));
    long lastRow = 0;
    for (MessageSize size : sizes) {
      if (hasSelectedMessage && size.bytes > remainingByteBudget) {
        break;
      }
      hasSelectedMessage = true;
      remainingByteBudget -= size.bytes;
      lastRow = size.rowNumber;
    }
    return lastRow;
  }

  /**
   * Reads these ranges of messages from their retry queues. A queue that another member has taken
   * over and drained is left out.
   */
  static List<Leased> readRanges(Transaction transaction, List<HeadRange> ranges)
      throws SQLException {
    transaction.forceIndexes();
    List<Leased> leased = new ArrayList<>();
    for (List<HeadRange> some : SqlInClause.partition(ranges, MAX_QUEUES_PER_QUERY)) {
      Map<String, List<StoredMessage>> read =
          queryRanges(
              transaction, RetryMessageRows.MESSAGE_COLUMNS, RetryMessageRows::readMessage, some);
      for (HeadRange range : some) {
        List<StoredMessage> messages = read.get(range.queue.id);
        if (messages != null) {
          messages.sort(comparingLong(StoredMessage::row));
          leased.add(new Leased(range.queue.id, range.queue.waitReason, messages));
        }
      }
    }
    return leased;
  }

  /**
   * Deletes these ranges of messages from their retry queues, and updates each queue's count and
   * first message.
   */
  static void deleteRanges(Transaction transaction, List<HeadRange> ranges) throws SQLException {
    transaction.executeBatch(
        DELETE_RANGE,
        ranges,
        one -> List.of(one.queue.rowKey, one.queue.firstRowNumber, one.lastRow));
    List<HeadRange> next = new ArrayList<>();
    for (HeadRange range : ranges) {
      range.queue.messageCount -= range.lastRow - range.queue.firstRowNumber + 1;
      range.queue.firstRowNumber = range.lastRow + 1;
      if (range.queue.messageCount > 0) {
        next.add(new HeadRange(range.queue, range.queue.firstRowNumber));
      }
    }
    for (List<HeadRange> some : SqlInClause.partition(next, MAX_QUEUES_PER_QUERY)) {
      Map<String, List<Long>> times =
          queryRanges(transaction, "stored_at", row -> row.getLong(1), some);
      for (HeadRange range : some) {
        List<Long> time = times.get(range.queue.id);
        if (time == null) { // the queue's next message was deleted manually
          RetryMessageRows.refreshFirstRow(transaction, range.queue);
        } else {
          range.queue.firstStoredAtMillis = time.getFirst();
        }
      }
    }
  }

  /** Reads all ranges in one query, and returns the rows by queue id, in any order. */
  private static <T> Map<String, List<T>> queryRanges(
      Transaction transaction, String columns, RowReader<T> reader, List<HeadRange> ranges)
      throws SQLException {
    Map<String, List<T>> byQueue = new HashMap<>();
    List<Object> values = new ArrayList<>();
    ranges.forEach(
        one -> values.addAll(List.of(one.queue.rowKey, one.queue.firstRowNumber, one.lastRow)));
    transaction.queryList(
        String.join(
            " union all ", Collections.nCopies(ranges.size(), SELECT_RANGE.formatted(columns))),
        row -> {
          String id = HexFormat.of().formatHex(row.getBytes("queue_key"));
          return byQueue.computeIfAbsent(id, _ -> new ArrayList<>()).add(reader.read(row));
        },
        values.toArray());
    return byQueue;
  }
}
