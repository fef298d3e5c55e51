// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.tables;

import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.dedupe.DedupeRows;
import io.bowline.jdbc.engine.inbox.InboxGroupRows;
import io.bowline.jdbc.engine.inbox.InboxRows;
import io.bowline.jdbc.engine.letters.RecordedLetterRows;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.runner.BorrowedConnection;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.InboxTimeIndex;
import io.bowline.jdbc.engine.sql.schema.InboxTimeIndex.RowLocator;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.version.VersionGuardKeyRows;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * What the tables of a database hold, for operators. Its queries may read a whole table, so they
 * may take 10 min. Tables that are missing or not readable are left out.
 */
public final class StoreTableAdmin {
  private static final TransactionTimeouts TIME_LIMITS =
      new TransactionTimeouts(600, Duration.ofSeconds(610), Duration.ofMinutes(1), false);

  /** The most rows that one transaction of a removal reads. */
  private static final int PAGE_SIZE = 10_000;

  private static final String GROUP_OWNER_COLUMNS = "group_name as row_owner, topic as row_topic";
  private static final String OUTBOX_OWNER_COLUMNS = "outbox as row_owner, '' as row_topic";
  private static final String NO_OWNER_COLUMNS = "'' as row_owner, '' as row_topic";
  private static final String COUNT_LIVE_RELAYS =
      "select count(*) from bowline_outbox_relay where outbox = ? and alive_until > ?";

  /**
   * The tables whose rows belong to a consumer group: those of the inbox, the version guard, the
   * dedupe store and the attempt store, and the recorded dead letters.
   */
  private static final List<TableLayout> GROUP_TABLES =
      List.of(
          new TableLayout("bowline_inbox", GROUP_OWNER_COLUMNS, _ -> "done_at"),
          new TableLayout(VersionGuardKeyRows.TABLE_NAME, GROUP_OWNER_COLUMNS, _ -> "touched_at"),
          new TableLayout(
              DedupeRows.TABLE_NAME, GROUP_OWNER_COLUMNS, _ -> DedupeRows.ROW_TIME_MILLIS_SQL),
          new TableLayout(
              "bowline_attempt", GROUP_OWNER_COLUMNS, dialect -> dialect.toMillisSql("touched_at")),
          new TableLayout(RecordedLetterRows.TABLE_NAME, GROUP_OWNER_COLUMNS, _ -> "changed_at"));

  /** The tables in which an outbox with {@code keepSent} records its sent messages. */
  private static final List<TableLayout> SENT_TABLES =
      List.of(
          new TableLayout("bowline_outbox_sent", OUTBOX_OWNER_COLUMNS, _ -> "sent_at"),
          new TableLayout("bowline_outbox_number", OUTBOX_OWNER_COLUMNS, _ -> "recorded"));

  /** The tables that can grow, apart from those of consumer groups and of sent messages. */
  private static final List<TableLayout> OTHER_GROWING_TABLES =
      List.of(
          new TableLayout("bowline_outbox", OUTBOX_OWNER_COLUMNS, _ -> "appended_at"),
          new TableLayout("bowline_outbox_parked", OUTBOX_OWNER_COLUMNS, _ -> "parked_at"),
          new TableLayout("bowline_outbox_scheduled", OUTBOX_OWNER_COLUMNS, _ -> "scheduled_at"),
          new TableLayout(
              "bowline_key_sequence",
              "source as row_owner, topic as row_topic",
              dialect -> dialect.toMillisSql("drawn_at")),
          new TableLayout("bowline_retry_key", NO_OWNER_COLUMNS, _ -> "first_stored_at"),
          new TableLayout("bowline_retry_message", NO_OWNER_COLUMNS, _ -> "stored_at"),
          new TableLayout(
              "bowline_gap_chain", NO_OWNER_COLUMNS, dialect -> dialect.toMillisSql("saved_at")),
          new TableLayout("bowline_sent_mark", NO_OWNER_COLUMNS, _ -> "marked / 1000"),
          new TableLayout("bowline_lock", NO_OWNER_COLUMNS, _ -> "free_at"),
          new TableLayout(
              "bowline_fence", NO_OWNER_COLUMNS, dialect -> dialect.toMillisSql("touched_at")));

  private final JdbcTransactionRunner transactions;

  /**
   * @param ownerColumns two expressions: the group, outbox or source of a row, and its topic
   * @param timeExpression an expression for the time of a row, in milliseconds since 1970
   */
  private record TableLayout(
      String name, String ownerColumns, Function<Dialect, String> timeExpression) {
    boolean isReadable(Transaction transaction) throws SQLException {
      return new RequiredTable(name, "").isReadable(transaction);
    }
  }

  /**
   * The rows of one owner in a table.
   *
   * @param owner a group, an outbox or a source; empty if the table does not name it
   * @param topic empty if the table does not name it
   */
  public record RowSummary(
      String table, String owner, String topic, long count, Instant oldest, Instant newest) {
    private RowSummary mergeWith(RowSummary other) {
      return new RowSummary(
          table,
          owner,
          topic,
          count + other.count,
          oldest.isBefore(other.oldest) ? oldest : other.oldest,
          newest.isAfter(other.newest) ? newest : other.newest);
    }
  }

  /**
   * The size of a table.
   *
   * @param bytes with indexes and free space, as the database reports it
   */
  public record TableSize(String table, long bytes, List<RowSummary> rows) {}

  private record GroupRow(RowLocator locator, RowSummary summary) {}

  public StoreTableAdmin(DataSource database) {
    this.transactions = new JdbcTransactionRunner(database);
  }

  /** The names of the tables whose rows belong to a consumer group. */
  public static List<String> groupTableNames() {
    return GROUP_TABLES.stream().map(TableLayout::name).toList();
  }

  /** The database's time. */
  public Instant readDatabaseTime() {
    return Instant.ofEpochMilli(runInTransaction(Transaction::queryNowMillis));
  }

  /** Measures each table that can grow. */
  public List<TableSize> measureSizes() {
    return measureSizes(
        Stream.of(GROUP_TABLES, SENT_TABLES, OTHER_GROWING_TABLES).flatMap(List::stream).toList());
  }

  private List<TableSize> measureSizes(List<TableLayout> tables) {
    return tables.stream()
        .flatMap(table -> runInTransaction(t -> measureTable(t, table)).stream())
        .toList();
  }

  private static Optional<TableSize> measureTable(Transaction transaction, TableLayout table)
      throws SQLException {
    if (!table.isReadable(transaction)) {
      return Optional.empty();
    }
    Dialect dialect = transaction.dialect();
    String query =
        ("select row_owner, row_topic, count(*), min(row_time), max(row_time)"
                + " from (select %s, %s as row_time from %s) r"
                + " group by row_owner, row_topic, %s, %s order by row_owner, row_topic")
            .formatted(
                table.ownerColumns,
                table.timeExpression.apply(dialect),
                table.name,
                dialect.collationIndependentExpression("row_owner"),
                dialect.collationIndependentExpression("row_topic"));
    List<RowSummary> rows = transaction.queryList(query, row -> readRowSummary(table, row));
    if (SENT_TABLES.contains(table)) {
      // The few rows without an outbox are notes about the others.
      rows = rows.stream().filter(summary -> !summary.owner.isEmpty()).toList();
    }
    long bytes = transaction.queryLong(dialect.tableBytesQuery(), table.name);
    return Optional.of(new TableSize(table.name, bytes, rows));
  }

  private static RowSummary readRowSummary(TableLayout table, ResultSet row) throws SQLException {
    return new RowSummary(
        table.name,
        row.getString(1),
        row.getString(2),
        row.getLong(3),
        Instant.ofEpochMilli(row.getLong(4)),
        Instant.ofEpochMilli(row.getLong(5)));
  }

  /**
   * Summarizes, for each table, the rows of sent messages that an outbox with {@code keepSent} has
   * kept.
   */
  public List<RowSummary> summarizeSent(String outbox) {
    return measureSizes(SENT_TABLES).stream()
        .flatMap(size -> size.rows.stream())
        .filter(rows -> rows.owner.equals(outbox))
        .toList();
  }

  /** Whether a relay of this outbox is running. */
  public boolean hasRunningRelay(String outbox) {
    return runInTransaction(transaction ->
        transaction.queryLong(COUNT_LIVE_RELAYS, outbox, transaction.queryNowMillis()))
        > 0;
  }

  /** The rows of a group in one of {@link #groupTableNames}; empty if it has none. */
  public Optional<RowSummary> summarizeGroup(String table, String topic, String group) {
    return summarizeAndOptionallyDelete(table, topic, group, Optional.empty());
  }

  /** Deletes the rows of a group, topic and table that were last written up to this time. */
  public void deleteUpTo(RowSummary rows, Instant upTo) {
    if (rows.table.equals(InboxRows.TABLE_NAME)) {
      // First, since the record says that the inbox has every row.
      runInTransaction(t -> {
        InboxGroupRows.deleteGroup(t, rows.topic, rows.owner);
        return true;
      });
    }
    var _ = summarizeAndOptionallyDelete(rows.table, rows.topic, rows.owner, Optional.of(upTo));
  }

  /** Reads the rows of a group by their unique index, and deletes those up to a time if given. */
  private Optional<RowSummary> summarizeAndOptionallyDelete(
      String tableName, String topic, String group, Optional<Instant> deleteUpTo) {
    TableLayout table = GROUP_TABLES.get(groupTableNames().indexOf(tableName));
    if (!runInTransaction(table::isReadable)) {
      return Optional.empty();
    }
    Optional<RowSummary> all = Optional.empty();
    boolean byTime = tableName.equals("bowline_inbox") && runInTransaction(InboxTimeIndex::exists);
    RowLocator position = new RowLocator(new byte[0], "");
    while (true) {
      RowLocator after = position;
      List<GroupRow> page =
          runInTransaction(t ->
              byTime
                  ? readPageByInboxTimeIndex(t, table, topic, group, after)
                  : readPage(t, table, topic, group, after.rowKey()));
      // Some collations treat different letters as equal.
      List<GroupRow> own =
          page.stream()
              .filter(row -> row.summary.owner.equals(group) && row.summary.topic.equals(topic))
              .toList();
      deleteUpTo.ifPresent(time ->
          runInTransaction(t ->
              byTime ? deleteByInboxTimeIndex(t, own, time) : deleteRows(t, table, own, time)));
      all =
          Stream.concat(all.stream(), own.stream().map(GroupRow::summary))
              .reduce(RowSummary::mergeWith);
      if (page.size() < PAGE_SIZE) {
        return all;
      }
      position = page.getLast().locator;
    }
  }

  private static String primaryKeyColumn(TableLayout table) {
    return switch (table.name) {
      case VersionGuardKeyRows.TABLE_NAME -> "version_key";
      case RecordedLetterRows.TABLE_NAME -> "letter_key";
      default -> "message_key";
    };
  }

  private static List<GroupRow> readPage(
      Transaction transaction, TableLayout table, String topic, String group, byte[] afterRowKey)
      throws SQLException {
    transaction.forceIndexes();
    String query =
        "select %1$s, 1, %2$s, %2$s, %3$s from %4$s where topic = ? and group_name = ? and %3$s > ? order by %3$s"
            .formatted(
                GROUP_OWNER_COLUMNS,
                table.timeExpression.apply(transaction.dialect()),
                primaryKeyColumn(table),
                table.name);
    return transaction.queryWithLimit(
        query,
        row -> new GroupRow(new RowLocator(row.getBytes(6), ""), readRowSummary(table, row)),
        topic,
        group,
        afterRowKey,
        PAGE_SIZE);
  }

  private static List<GroupRow> readPageByInboxTimeIndex(
      Transaction transaction, TableLayout inbox, String topic, String group, RowLocator after)
      throws SQLException {
    transaction.forceIndexes();
    String query =
        ("select %1$s, 1, done_at, done_at, message_key, message_id from bowline_inbox"
                + " where topic = ? and group_name = ? and (%2$s) > (%3$s) order by %2$s")
            .formatted(
                GROUP_OWNER_COLUMNS,
                InboxTimeIndex.COLUMNS,
                InboxTimeIndex.INDEX_POSITION_PLACEHOLDERS);
    return transaction.queryWithLimit(
        query,
        row ->
            new GroupRow(
                new RowLocator(row.getBytes(6), row.getString(7)), readRowSummary(inbox, row)),
        topic,
        group,
        after.messageId(),
        after.rowKey(),
        PAGE_SIZE);
  }

  private static int deleteByInboxTimeIndex(
      Transaction transaction, List<GroupRow> rows, Instant upTo) throws SQLException {
    transaction.forceIndexes();
    return InboxTimeIndex.delete(
        transaction, rows.stream().map(GroupRow::locator).toList(), upTo.toEpochMilli());
  }

  private static int deleteRows(
      Transaction transaction, TableLayout table, List<GroupRow> rows, Instant upTo)
      throws SQLException {
    transaction.forceIndexes();
    List<byte[]> keys = new ArrayList<>();
    for (GroupRow row : rows) {
      keys.add(row.locator.rowKey());
      if (table.name.equals(VersionGuardKeyRows.TABLE_NAME)) {
        // Also deletes the row with the key's numbers that were applied without a record of
        // their message ids. The scan by topic misses that row, since it names no topic.
        keys.add(VersionGuardKeyRows.legacyAppliedNumbersRowKey(row.locator.rowKey()));
      }
    }
    Dialect dialect = transaction.dialect();
    String unchanged = table.timeExpression.apply(dialect) + " <= ?";
    return dialect.deleteByKeys(
        transaction, table.name, primaryKeyColumn(table), keys, unchanged, upTo.toEpochMilli());
  }

  private <T> T runInTransaction(JdbcTransactionRunner.TransactionWork<T> work) {
    try {
      Connection connection = transactions.openConnection();
      BorrowedConnection borrowed = transactions.beginOn(connection, TIME_LIMITS);
      try {
        T result = work.runIn(borrowed.transaction());
        connection.commit();
        return result;
      } catch (SQLException | RuntimeException failure) {
        transactions.rollBackAfterFailure(borrowed, failure);
        throw failure;
      } finally {
        borrowed.restoreAndClose();
      }
    } catch (SQLException failure) {
      throw new JdbcStoreException(
          "Reading or removing rows of Bowline's tables failed: " + failure.getMessage(),
          failure,
          false);
    }
  }
}
