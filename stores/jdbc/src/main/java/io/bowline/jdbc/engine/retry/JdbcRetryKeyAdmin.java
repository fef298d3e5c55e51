// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.retry;

import static java.util.Comparator.comparing;

import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import io.bowline.retrystore.StoredMessage;
import io.bowline.retrystore.engine.StoredIdReader;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The operations by which operators inspect and change a group's keys in the retry store. Each is
 * one transaction. Thread-safe.
 */
public final class JdbcRetryKeyAdmin implements StoredKeys, StoredIdReader {
  private static final String SELECT_SUMMARY =
      "select count(*), count(due_at), sum(messages), min(first_stored_at), min(due_at), %s"
          + " from bowline_retry_key where group_key = ?";

  /** Joins the keys that a subquery selects with their first messages. */
  private static final String SELECT_WITH_FIRST_MESSAGE =
      "select k.whole_key, k.lane, k.messages, m.whole_id, m.attempts, k.first_stored_at, k.due_at,"
          + " k.token, k.whole_reason, %s from (%s) k join bowline_retry_message m"
          + " on m.queue_key = k.queue_key and m.row_id = k.first_row order by %s";

  private static final String SELECT_KEYS_WHERE =
      "select queue_key, whole_key, lane, entered, messages, first_row, first_stored_at, due_at,"
          + " token, whole_reason from bowline_retry_key where ";
  private static final String OLDEST_FIRST_SORT_COLUMNS = "first_stored_at, lane, entered";
  private static final String SELECT_PARKED =
      SELECT_KEYS_WHERE + "group_key = ? and due_at is null order by " + OLDEST_FIRST_SORT_COLUMNS;
  private static final String SELECT_WAITING =
      SELECT_KEYS_WHERE + "group_key = ? and due_at >= 0 order by group_key, due_at";
  private static final String SELECT_BY_QUEUE_KEYS = SELECT_KEYS_WHERE + "queue_key in (%s)";

  private static final int MAX_KEYS_PER_TRANSACTION = 512;
  private static final QueueChange RETRY = (_, queue, now) -> !queue.hasActiveLease(now);
  private static final String SELECT_IDS =
      "select m.queue_key, m.row_id, m.whole_id from bowline_retry_key k join bowline_retry_message"
          + " m on m.queue_key = k.queue_key where k.group_key = ? and k.queue_key >= ? and"
          + " (m.queue_key > ? or m.row_id > ?) order by m.queue_key, m.row_id";
  private static final int IDS_PER_PAGE = 10_000;

  private record StoredId(ByteBuffer queueKey, long row, String id) {}

  private final JdbcTransactionRunner transactions;
  private final RetryGroupKeys group;

  public JdbcRetryKeyAdmin(JdbcTransactionRunner transactions, String topic, String group) {
    this.transactions = transactions;
    this.group = new RetryGroupKeys(topic, group);
  }

  @Override
  public void forEachId(Consumer<String> visitor) {
    StoredId last = new StoredId(ByteBuffer.allocate(0), 0, "");
    while (true) {
      List<StoredId> page = readIdsAfter(last);
      page.forEach(stored -> visitor.accept(stored.id));
      if (page.size() < IDS_PER_PAGE) {
        return;
      }
      last = page.get(IDS_PER_PAGE - 1);
    }
  }

  @SuppressWarnings("ByteBufferBackingArray") // each buffer wraps a whole array
  private List<StoredId> readIdsAfter(StoredId last) {
    byte[] queue = last.queueKey.array();
    return transactions.run(
        "Reading the message ids of " + group,
        transaction ->
            transaction.queryWithLimit(
                SELECT_IDS,
                row ->
                    new StoredId(
                        ByteBuffer.wrap(row.getBytes(1)),
                        row.getLong(2),
                        LosslessTextCodec.decode(row.getBytes(3))),
                group.groupKey,
                queue,
                queue,
                last.row,
                IDS_PER_PAGE));
  }

  @Override
  public Summary summary() {
    return transactions.run(
        "Counting the keys of " + group,
        transaction -> {
          String query = SELECT_SUMMARY.formatted(transaction.dialect().nowMillisSql());
          return transaction
              .queryFirst(query, JdbcRetryKeyAdmin::readSummary, group.groupKey)
              .orElseThrow();
        });
  }

  private static Summary readSummary(ResultSet row) throws SQLException {
    long keys = row.getLong(1);
    long now = row.getLong(6);
    return new Summary(
        keys, keys - row.getLong(2), row.getLong(3), readAge(row, 4, now), readAge(row, 5, now));
  }

  /** The age of the time in a column; zero if the column is null or its time is in the future. */
  private static Duration readAge(ResultSet row, int column, long nowMillis) throws SQLException {
    long then = row.getLong(column);
    return row.wasNull() ? Duration.ZERO : Duration.ofMillis(Math.max(0, nowMillis - then));
  }

  @Override
  public List<StoredKey> parked(int maxKeys) {
    return listKeys("parked", SELECT_PARKED, OLDEST_FIRST_SORT_COLUMNS, maxKeys);
  }

  @Override
  public List<StoredKey> waiting(int maxKeys) {
    return listKeys("waiting", SELECT_WAITING, "due_at", maxKeys);
  }

  private List<StoredKey> listKeys(
      String stateNameInErrors, String keysQuery, String sortColumns, int maxKeys) {
    requirePositiveLimit(maxKeys);
    return transactions.run(
        "Listing the " + stateNameInErrors + " keys of " + group,
        transaction -> {
          transaction.forceIndexes();
          String query =
              withFirstMessageSql(
                  transaction, transaction.dialect().withLimit(keysQuery), sortColumns);
          return transaction.queryList(
              query, JdbcRetryKeyAdmin::readStoredKey, group.groupKey, maxKeys);
        });
  }

  private static void requirePositiveLimit(int limit) {
    if (limit < 1) {
      throw new IllegalArgumentException("A limit is at least 1, but it was " + limit);
    }
  }

  private static String withFirstMessageSql(
      Transaction transaction, String keysQuery, String sortColumns) {
    return SELECT_WITH_FIRST_MESSAGE.formatted(
        transaction.dialect().nowMillisSql(), keysQuery, sortColumns);
  }

  private static StoredKey readStoredKey(ResultSet row) throws SQLException {
    Optional<Long> dueAt = Optional.ofNullable(row.getObject(7, Long.class));
    boolean leased = row.getObject(8) != null;
    return new StoredKey(
        Optional.ofNullable(row.getBytes(1)).map(LosslessTextCodec::decode),
        row.getInt(2),
        row.getLong(3),
        LosslessTextCodec.decode(row.getBytes(4)),
        row.getInt(5),
        Instant.ofEpochMilli(row.getLong(6)),
        dueAt.map(Instant::ofEpochMilli),
        leased && dueAt.orElse(0L) > row.getLong(10),
        LosslessTextCodec.decode(row.getBytes(9)));
  }

  @Override
  public Optional<StoredKey> find(String key) {
    return transactions.run(
        "Reading " + describeKey(key),
        transaction -> findInAllLanes(transaction, key).stream().findFirst());
  }

  private String describeKey(String key) {
    return "key " + RowKey.truncateName(key) + " of " + group;
  }

  /** Returns the id that this key's retry queue would have in each lane of the group. */
  private List<String> possibleQueueIds(Transaction transaction, String key) throws SQLException {
    return RetryLaneRows.readAll(transaction, group).stream()
        .map(lane -> group.queueId(lane.number(), key))
        .toList();
  }

  /**
   * Finds the queues of a key in all lanes, beginning with the queue that has the oldest message.
   */
  private List<StoredKey> findInAllLanes(Transaction transaction, String key) throws SQLException {
    transaction.forceIndexes();
    List<byte[]> queues =
        possibleQueueIds(transaction, key).stream().map(HexFormat.of()::parseHex).toList();
    String query =
        withFirstMessageSql(transaction, SELECT_BY_QUEUE_KEYS, OLDEST_FIRST_SORT_COLUMNS);
    return SqlInClause.queryInParts(transaction, query, JdbcRetryKeyAdmin::readStoredKey, queues)
        .stream()
        .sorted(comparing(StoredKey::since))
        .toList();
  }

  @Override
  public List<StoredMessage> messages(String key, int maxMessages) {
    requirePositiveLimit(maxMessages);
    return transactions.run(
        "Reading the messages of " + describeKey(key),
        transaction -> {
          List<StoredMessage> messages = new ArrayList<>();
          for (StoredKey ofLane : findInAllLanes(transaction, key)) {
            byte[] queue = HexFormat.of().parseHex(group.queueId(ofLane.lane(), key));
            messages.addAll(
                RetryMessageRows.readFirstMessages(
                    transaction, queue, maxMessages - messages.size()));
          }
          return messages;
        });
  }

  @Override
  public boolean retry(String key) {
    return changeAndMakeDue("Retrying ", key, RETRY);
  }

  @Override
  public Set<String> retryAll(List<String> keys) {
    Set<String> due = new HashSet<>();
    for (List<String> some : SqlInClause.partition(keys, MAX_KEYS_PER_TRANSACTION)) {
      due.addAll(changeAndMakeDue("Retrying " + some.size() + " keys of " + group, some, RETRY));
    }
    return due;
  }

  @Override
  public boolean skip(String key, String messageId) {
    return changeAndMakeDue(
        "Skipping a message of ",
        key,
        (transaction, queue, _) -> {
          boolean applies = isParkedWithFirstMessage(transaction, queue, messageId);
          if (applies) {
            RetryMessageRows.markSkipped(
                transaction, queue, messageId, List.of(queue.firstRowNumber));
          }
          return applies;
        });
  }

  @Override
  public boolean edit(String key, String messageId, byte[] body) {
    return changeAndMakeDue(
        "Editing a message of ",
        key,
        (transaction, queue, _) -> {
          boolean applies = isParkedWithFirstMessage(transaction, queue, messageId);
          if (applies) {
            RetryMessageRows.editBody(transaction, queue, messageId, body);
          }
          return applies;
        });
  }

  private static boolean isParkedWithFirstMessage(
      Transaction transaction, LockedRetryQueue queue, String messageId) throws SQLException {
    return queue.dueAtMillis == null
        && RetryMessageRows.isFirstInQueue(transaction, queue, messageId);
  }

  private interface QueueChange {
    /** Applies the change to a queue, and returns false if the change does not apply to it. */
    boolean apply(Transaction transaction, LockedRetryQueue queue, long nowMillis)
        throws SQLException;
  }

  /**
   * Applies a change to the retry queues of a key, and makes each changed queue due for an
   * immediate retry.
   */
  private boolean changeAndMakeDue(String descriptionPrefix, String key, QueueChange change) {
    return !changeAndMakeDue(descriptionPrefix + describeKey(key), List.of(key), change).isEmpty();
  }

  private Set<String> changeAndMakeDue(String description, List<String> keys, QueueChange change) {
    return transactions.run(
        description,
        transaction -> {
          transaction.requireDurableCommit();
          transaction.forceIndexes();
          Map<String, String> keysByQueueId = new HashMap<>();
          RetryLaneRows.readAll(transaction, group)
              .forEach(lane ->
                  keys.forEach(key -> keysByQueueId.put(group.queueId(lane.number(), key), key)));
          Collection<LockedRetryQueue> queues =
              RetryQueueRows.lockQueues(transaction, keysByQueueId.keySet()).values();
          long now = transaction.queryNowMillis();
          List<LockedRetryQueue> changed = new ArrayList<>();
          for (LockedRetryQueue queue : queues) {
            if (change.apply(transaction, queue, now)) {
              queue.releaseAndScheduleOrPark(
                  new Wait(Optional.of(Duration.ZERO), queue.waitReason), now);
              changed.add(queue);
            }
          }
          RetryMessageRows.resetAttemptsOfFirstMessages(transaction, changed);
          RetryQueueRows.saveOrDeleteIfEmpty(transaction, changed);
          return changed.stream()
              .map(queue -> keysByQueueId.get(queue.id))
              .collect(Collectors.toSet());
        });
  }
}
