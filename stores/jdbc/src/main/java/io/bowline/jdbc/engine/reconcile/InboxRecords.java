// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.reconcile;

import io.bowline.dedupe.DedupeKey;
import io.bowline.jdbc.engine.inbox.InboxGroupKeys;
import io.bowline.jdbc.engine.inbox.InboxRows;
import io.bowline.jdbc.engine.retry.RetryMessageRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.InboxTimeIndex;
import io.bowline.jdbc.engine.sql.schema.InboxTimeIndex.RowLocator;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.engine.DerivedMessageId;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import javax.sql.DataSource;

/**
 * Reads what the inbox of a group has recorded of one topic, in short transactions. Times are
 * milliseconds since 1970 by the database's clock. Thread-safe.
 */
public final class InboxRecords {
  private static final int PAGE_ROWS = 2_000;

  /** Pages have the rows of all topics, so that a rare topic makes no slow statement. */
  private static final String SELECT_PAGE =
      "select message_key, message_id, done_at, topic from %s where group_key = ?"
          + " and done_at >= ? and done_at < ? and (done_at > ? or message_key > ?)"
          + " order by done_at, message_key";

  private static final Comparator<Row> PAGE_ORDER =
      Comparator.<Row>comparingLong(row -> row.applied.at)
          .thenComparing(Row::keyBytes, Arrays::compareUnsigned);

  private static final RequiredTable VERSIONS =
      new RequiredTable("bowline_version", "group_key, topic");
  private static final String SELECT_VERSIONS =
      "select 1 as one from bowline_version where group_key = ? and topic = ?";

  private final JdbcTransactionRunner transactions;
  private final JdbcTransactionRunner transactionsWithoutInbox;
  private final String topic;
  private final String group;

  /**
   * A row of the inbox.
   *
   * @param idColumn the message's id, truncated to 255 characters
   */
  public record Applied(String idColumn, long at) {}

  private record Row(ByteBuffer key, Applied applied, String topic) {
    byte[] keyBytes() {
      byte[] bytes = new byte[key.capacity()];
      key.get(0, bytes);
      return bytes;
    }
  }

  public InboxRecords(DataSource database, String topic, String group) {
    this.transactions = new JdbcTransactionRunner(database, InboxRows.TABLE);
    this.transactionsWithoutInbox = new JdbcTransactionRunner(database);
    this.topic = topic;
    this.group = group;
  }

  public long queryNowMillis() {
    return transactions.run("Reading the clock of the inbox", Transaction::queryNowMillis);
  }

  /** Whether the database has the inbox's table, and does not hide it from the account. */
  public boolean hasTable() {
    return transactionsWithoutInbox.run("Looking for an inbox", InboxRows.TABLE::isReadable);
  }

  /** Whether the database has a retry store, and does not hide it from the account. */
  public boolean hasRetryStore() {
    return transactionsWithoutInbox.run(
        "Looking for a retry store", RetryMessageRows.TABLE::isReadable);
  }

  /** Whether a version guard has recorded messages of the group and topic in this database. */
  public boolean hasVersionGuard() {
    return transactionsWithoutInbox.run(
        "Looking for a version guard",
        t ->
            VERSIONS.isReadable(t)
                && t.countWithLimit(
                        SELECT_VERSIONS, RowKey.of(group), RowKey.truncateName(topic), 1)
                    > 0);
  }

  /** When those of these messages that have a row were applied, by their whole ids. */
  public Map<String, Long> findApplied(List<String> ids) {
    return transactions.run("Reading the inbox of group " + group, t -> findApplied(t, ids));
  }

  private Map<String, Long> findApplied(Transaction transaction, List<String> ids)
      throws SQLException {
    transaction.forceIndexes();
    List<RowLocator> locators =
        ids.stream()
            .map(id -> new RowLocator(RowKey.of(topic, group, id), RowKey.truncateName(id)))
            .toList();
    Map<ByteBuffer, Applied> rows = new HashMap<>();
    InboxTimeIndex.read(
            transaction,
            "message_key, message_id, done_at",
            row ->
                Map.entry(
                    ByteBuffer.wrap(row.getBytes(1)),
                    new Applied(row.getString(2), row.getLong(3))),
            locators)
        .forEach(row -> rows.put(row.getKey(), row.getValue()));
    Map<String, Long> applied = new HashMap<>();
    for (int i = 0; i < ids.size(); i++) {
      String id = ids.get(i);
      Applied row = rows.get(ByteBuffer.wrap(locators.get(i).rowKey()));
      // Messages with derived ids share the row of their base id, so the inbox's own rule decides.
      if (isDerived(id) || (row != null && isDerived(row.idColumn))) {
        InboxRows.findProcessedAt(transaction, new DedupeKey(topic, group, id))
            .ifPresent(at -> applied.put(id, at.toEpochMilli()));
      } else if (row != null) {
        applied.put(id, row.at);
      }
    }
    return applied;
  }

  private static boolean isDerived(String id) {
    return DerivedMessageId.parse(id).isPresent();
  }

  /** The first row from a time on. */
  public Optional<Applied> findOldest(long since) {
    List<Applied> first = new ArrayList<>();
    forEachPage(
        since,
        Long.MAX_VALUE,
        page -> {
          first.add(page.get(0));
          return false;
        });
    return first.stream().findFirst();
  }

  /**
   * Reads the rows that were written in a span, the oldest first.
   *
   * @param visitor receives pages that are not empty, and returns whether it wants more
   */
  public void forEachPage(long since, long until, Predicate<List<Applied>> visitor) {
    String topicColumn = RowKey.truncateName(topic);
    Row last = new Row(ByteBuffer.allocate(0), new Applied("", since - 1), "");
    for (long from = since; ; from = last.applied.at) {
      List<Row> page = readPage(from, until, last);
      List<Applied> ofTopic =
          page.stream().filter(row -> row.topic.equals(topicColumn)).map(Row::applied).toList();
      if ((!ofTopic.isEmpty() && !visitor.test(ofTopic)) || page.size() < PAGE_ROWS) {
        return;
      }
      last = page.get(PAGE_ROWS - 1);
    }
  }

  private List<Row> readPage(long from, long until, Row after) {
    return transactions.run(
        "Reading the inbox of group " + group,
        transaction -> {
          transaction.forceIndexes();
          List<Row> rows = new ArrayList<>();
          for (byte[] groupKey : InboxGroupKeys.current(group)) {
            rows.addAll(
                transaction.queryWithLimit(
                    SELECT_PAGE.formatted(
                        transaction.dialect().withIndexHint("bowline_inbox", "bowline_inbox_old")),
                    row ->
                        new Row(
                            ByteBuffer.wrap(row.getBytes(1)),
                            new Applied(row.getString(2), row.getLong(3)),
                            row.getString(4)),
                    groupKey,
                    from,
                    until,
                    after.applied.at,
                    after.keyBytes(),
                    PAGE_ROWS));
          }
          return rows.stream().sorted(PAGE_ORDER).limit(PAGE_ROWS).toList();
        });
  }
}
