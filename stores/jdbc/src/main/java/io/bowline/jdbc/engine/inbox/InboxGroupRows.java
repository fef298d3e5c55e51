// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.gap.FilteredNumberRows;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The groups that have an inbox in a database, in table {@code bowline_inbox_group}. A member
 * records its group soon after its start. A group that only version 1.10.0 has served has no row.
 */
public final class InboxGroupRows {
  public static final RequiredTable TABLE =
      new RequiredTable(
          "bowline_inbox_group",
          "reader_key, topic, group_name, inbox_name, dead_letter_topic, complete_since");

  private static final String SELECT =
      "select topic, group_name, inbox_name, dead_letter_topic, complete_since from"
          + " bowline_inbox_group";

  /** The most rows of other topics that the search for a topic's oldest row passes over. */
  private static final int MAX_SEARCHED_ROWS = 10_000;

  /**
   * A group that reads a topic.
   *
   * @param inboxName the group that its inbox names, which is usually the same
   * @param deadLetterTopic that of the member that started last; empty for none
   * @param completeSinceMillis the inbox has the row of each message that took effect since then,
   *     by the clock of its database. At first it is the time of the oldest row, or else of the
   *     group's start. The purge moves it
   */
  public record RecordedGroup(
      String topic,
      String group,
      String inboxName,
      String deadLetterTopic,
      long completeSinceMillis) {}

  private InboxGroupRows() {}

  /** All recorded groups; none if the table is missing or hidden from the account. */
  public static List<RecordedGroup> readAll(Transaction transaction) throws SQLException {
    return TABLE.isReadable(transaction)
        ? transaction.queryList(
            SELECT + " order by topic, group_name",
            row ->
                new RecordedGroup(
                    row.getString(1),
                    row.getString(2),
                    row.getString(3),
                    row.getString(4),
                    row.getLong(5)))
        : List.of();
  }

  /** The name of the inbox into which a group reads a topic; empty as for {@link #readAll}. */
  public static Optional<String> findInboxName(Transaction transaction, String topic, String group)
      throws SQLException {
    return readAll(transaction).stream()
        .filter(one -> one.topic.equals(topic) && one.group.equals(group))
        .map(RecordedGroup::inboxName)
        .findFirst();
  }

  /** The record of an inbox's topic; empty as for {@link #readAll}. */
  public static Optional<RecordedGroup> find(
      Transaction transaction, String topic, String inboxName) throws SQLException {
    return TABLE.isReadable(transaction) ? read(transaction, topic, inboxName) : Optional.empty();
  }

  private static Optional<RecordedGroup> read(
      Transaction transaction, String topic, String inboxName) throws SQLException {
    return transaction.queryFirst(
        SELECT + " where reader_key = ?",
        row ->
            new RecordedGroup(topic, row.getString(2), inboxName, row.getString(4), row.getLong(5)),
        keyOf(topic, inboxName));
  }

  /** The purge knows topics by their stored names. */
  static byte[] keyOf(String topic, String inboxName) {
    return RowKey.of(RowKey.truncateName(topic), inboxName);
  }

  /** Records a group, or its new dead-letter topic. */
  static void record(
      Transaction transaction,
      String topic,
      String group,
      String inboxName,
      @Nullable String deadLetterTopic,
      Duration sinceStart)
      throws SQLException {
    String storedGroup = RowKey.truncateName(group);
    String letters = deadLetterTopic == null ? "" : RowKey.truncateName(deadLetterTopic);
    Optional<RecordedGroup> known = read(transaction, topic, inboxName);
    if (known.isEmpty()) {
      long startedAt = transaction.queryNowMillis() - sinceStart.toMillis();
      var _ =
          transaction.insertIfAbsent(
              "insert into bowline_inbox_group (" + TABLE.columns() + ") values (?, ?, ?, ?, ?, ?)",
              keyOf(topic, inboxName),
              RowKey.truncateName(topic),
              storedGroup,
              RowKey.truncateName(inboxName),
              letters,
              Math.min(startedAt, findOldestRow(transaction, topic, inboxName)));
    } else if (!known.get().group.equals(storedGroup)
        || !known.get().deadLetterTopic.equals(letters)) {
      transaction.update(
          "update bowline_inbox_group set group_name = ?, dead_letter_topic = ? where reader_key ="
              + " ?",
          storedGroup,
          letters,
          keyOf(topic, inboxName));
    }
  }

  /** The greatest value if there is none. A later time than the true one only checks less. */
  private static long findOldestRow(Transaction transaction, String topic, String inboxName)
      throws SQLException {
    String oldestRows =
        transaction
            .dialect()
            .withLimit(
                "select topic, done_at from %s where group_key = ? order by done_at"
                    .formatted(
                        transaction
                            .dialect()
                            .withIndexHint(InboxRows.TABLE_NAME, "bowline_inbox_old")));
    long oldest = Long.MAX_VALUE;
    for (byte[] groupKey : InboxGroupKeys.current(inboxName)) {
      String query =
          "select coalesce(min(done_at), ?) from (" + oldestRows + ") oldest where topic = ?";
      oldest =
          Math.min(
              oldest,
              transaction.queryLong(
                  query, Long.MAX_VALUE, groupKey, MAX_SEARCHED_ROWS, RowKey.truncateName(topic)));
    }
    return oldest;
  }

  /** Deletes what a retired group has recorded for its reconciliation. */
  public static void deleteGroup(Transaction transaction, String topic, String inboxName)
      throws SQLException {
    for (RequiredTable table :
        List.of(TABLE, JdbcSelfCheckStore.POSITIONS, UnsettledMessageRows.TABLE)) {
      if (table.isReadable(transaction)) {
        transaction.update(
            "delete from " + table.name() + " where reader_key = ?", keyOf(topic, inboxName));
      }
    }
    if (FilteredNumberRows.TABLE.isReadable(transaction)) {
      transaction.update(
          "delete from bowline_inbox_filtered where group_key = ? and topic = ?",
          RowKey.of(inboxName),
          RowKey.truncateName(topic));
    }
  }

  /**
   * Records that this transaction deletes inbox rows.
   *
   * @param newestByTopic the time of the newest deleted row of each topic, in a fixed order
   */
  public static void recordPurge(
      Transaction transaction, String inboxName, Map<String, Long> newestByTopic)
      throws SQLException {
    if (newestByTopic.isEmpty() || !TABLE.isReadable(transaction)) {
      return;
    }
    for (Map.Entry<String, Long> newest : newestByTopic.entrySet()) {
      transaction.update(
          "update bowline_inbox_group set complete_since = ? where reader_key = ? and"
              + " complete_since <= ?",
          newest.getValue() + 1,
          keyOf(newest.getKey(), inboxName),
          newest.getValue());
    }
  }
}
