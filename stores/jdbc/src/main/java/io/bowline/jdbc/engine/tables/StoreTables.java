// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.tables;

import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.lease.DedupeRows;
import io.bowline.jdbc.engine.sql.BorrowedConnection;
import io.bowline.jdbc.engine.sql.Dialect;
import io.bowline.jdbc.engine.sql.InboxTimeIndex;
import io.bowline.jdbc.engine.sql.InboxTimeIndex.Locator;
import io.bowline.jdbc.engine.sql.Table;
import io.bowline.jdbc.engine.sql.TimeLimits;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.jdbc.engine.sql.Transactions;
import io.bowline.jdbc.engine.version.VersionRows;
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
public final class StoreTables {
  private static final TimeLimits LIMITS =
      new TimeLimits(600, Duration.ofSeconds(610), Duration.ofMinutes(1), false);

  /** The most rows that one transaction of a removal reads. */
  private static final int ROWS_AT_ONCE = 10_000;

  private static final String GROUP = "group_name as row_owner, topic as row_topic";
  private static final String OUTBOX = "outbox as row_owner, '' as row_topic";
  private static final String NO_OWNER = "'' as row_owner, '' as row_topic";
  private static final String LIVE_RELAYS =
      "select count(*) from bowline_outbox_relay where outbox = ? and alive_until > ?";

  /** The tables with the records of groups. */
  private static final List<Layout> OF_GROUPS =
      List.of(
          new Layout("bowline_inbox", GROUP, dialect -> "done_at"),
          new Layout(VersionRows.NAME, GROUP, dialect -> "touched_at"),
          new Layout(DedupeRows.TABLE, GROUP, dialect -> DedupeRows.TIME),
          new Layout("bowline_attempt", GROUP, dialect -> dialect.toMillis("touched_at")));

  /** The tables of {@code keepSent}. */
  private static final List<Layout> OF_SENT =
      List.of(
          new Layout("bowline_outbox_sent", OUTBOX, dialect -> "sent_at"),
          new Layout("bowline_outbox_number", OUTBOX, dialect -> "recorded"));

  /** The other tables that can grow. */
  private static final List<Layout> OTHERS =
      List.of(
          new Layout("bowline_outbox", OUTBOX, dialect -> "appended_at"),
          new Layout("bowline_outbox_parked", OUTBOX, dialect -> "parked_at"),
          new Layout("bowline_outbox_scheduled", OUTBOX, dialect -> "scheduled_at"),
          new Layout(
              "bowline_key_sequence",
              "source as row_owner, topic as row_topic",
              dialect -> dialect.toMillis("drawn_at")),
          new Layout("bowline_retry_key", NO_OWNER, dialect -> "first_stored_at"),
          new Layout("bowline_retry_message", NO_OWNER, dialect -> "stored_at"),
          new Layout("bowline_gap_chain", NO_OWNER, dialect -> dialect.toMillis("saved_at")),
          new Layout("bowline_sent_mark", NO_OWNER, dialect -> "marked / 1000"),
          new Layout("bowline_lock", NO_OWNER, dialect -> "free_at"),
          new Layout("bowline_fence", NO_OWNER, dialect -> dialect.toMillis("touched_at")));

  private final Transactions transactions;

  /**
   * @param owner two expressions: the group, outbox or source of a row, and its topic
   * @param time an expression for the time of a row, in milliseconds since 1970
   */
  private record Layout(String name, String owner, Function<Dialect, String> time) {
    boolean isReadable(Transaction transaction) throws SQLException {
      return new Table(name, "").isReadable(transaction);
    }
  }

  /**
   * The rows of one owner in a table.
   *
   * @param owner a group, an outbox or a source; empty if the table does not name it
   * @param topic empty if the table does not name it
   */
  public record Rows(
      String table, String owner, String topic, long count, Instant oldest, Instant newest) {
    private Rows and(Rows other) {
      return new Rows(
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
  public record Size(String table, long bytes, List<Rows> rows) {}

  private record GroupRow(Locator locator, Rows itself) {}

  public StoreTables(DataSource database) {
    this.transactions = new Transactions(database);
  }

  /** The names of the tables with the records of groups. */
  public static List<String> ofGroups() {
    return OF_GROUPS.stream().map(Layout::name).toList();
  }

  /** The database's time. */
  public Instant now() {
    return Instant.ofEpochMilli(run(Transaction::now));
  }

  /** Measures each table that can grow. */
  public List<Size> sizes() {
    return sizes(Stream.of(OF_GROUPS, OF_SENT, OTHERS).flatMap(List::stream).toList());
  }

  private List<Size> sizes(List<Layout> tables) {
    return tables.stream().flatMap(table -> run(t -> size(t, table)).stream()).toList();
  }

  private static Optional<Size> size(Transaction transaction, Layout table) throws SQLException {
    if (!table.isReadable(transaction)) {
      return Optional.empty();
    }
    Dialect dialect = transaction.dialect();
    String query =
        ("select row_owner, row_topic, count(*), min(row_time), max(row_time)"
                + " from (select %s, %s as row_time from %s) r"
                + " group by row_owner, row_topic, %s, %s order by row_owner, row_topic")
            .formatted(
                table.owner,
                table.time.apply(dialect),
                table.name,
                dialect.exact("row_owner"),
                dialect.exact("row_topic"));
    List<Rows> rows = transaction.list(query, row -> rows(table, row));
    long bytes = transaction.number(dialect.tableBytes(), table.name);
    return Optional.of(new Size(table.name, bytes, rows));
  }

  private static Rows rows(Layout table, ResultSet row) throws SQLException {
    return new Rows(
        table.name,
        row.getString(1),
        row.getString(2),
        row.getLong(3),
        Instant.ofEpochMilli(row.getLong(4)),
        Instant.ofEpochMilli(row.getLong(5)));
  }

  /** What {@code keepSent} has kept for an outbox. */
  public List<Rows> sent(String outbox) {
    return sizes(OF_SENT).stream()
        .flatMap(size -> size.rows.stream())
        .filter(rows -> rows.owner.equals(outbox))
        .toList();
  }

  /** Whether a relay of this outbox is running. */
  public boolean hasRelay(String outbox) {
    return run(transaction -> transaction.number(LIVE_RELAYS, outbox, transaction.now())) > 0;
  }

  /** The rows of a group in one of {@link #ofGroups}; empty if it has none. */
  public Optional<Rows> ofGroup(String table, String topic, String group) {
    return walk(table, topic, group, Optional.empty());
  }

  /** Deletes the rows of a group, topic and table that were last written up to this time. */
  public void remove(Rows rows, Instant upTo) {
    var unused = walk(rows.table, rows.topic, rows.owner, Optional.of(upTo));
  }

  /** Reads the rows of a group by their unique index, and deletes those up to a time if given. */
  private Optional<Rows> walk(String name, String topic, String group, Optional<Instant> upTo) {
    Layout table = OF_GROUPS.get(ofGroups().indexOf(name));
    if (!run(table::isReadable)) {
      return Optional.empty();
    }
    Optional<Rows> all = Optional.empty();
    boolean byTime = name.equals("bowline_inbox") && run(InboxTimeIndex::exists);
    Locator position = new Locator(new byte[0], "");
    while (true) {
      Locator after = position;
      List<GroupRow> page =
          run(
              t ->
                  byTime
                      ? readByTime(t, table, topic, group, after)
                      : read(t, table, topic, group, after.key()));
      // Some collations treat different letters as equal.
      List<GroupRow> own =
          page.stream()
              .filter(row -> row.itself.owner.equals(group) && row.itself.topic.equals(topic))
              .toList();
      upTo.ifPresent(
          time -> run(t -> byTime ? deleteByTime(t, own, time) : delete(t, table, own, time)));
      all = Stream.concat(all.stream(), own.stream().map(GroupRow::itself)).reduce(Rows::and);
      if (page.size() < ROWS_AT_ONCE) {
        return all;
      }
      position = page.get(page.size() - 1).locator;
    }
  }

  private static String key(Layout table) {
    return table.name.equals(VersionRows.NAME) ? "version_key" : "message_key";
  }

  private static List<GroupRow> read(
      Transaction transaction, Layout table, String topic, String group, byte[] after)
      throws SQLException {
    transaction.useIndexes();
    String query =
        "select %1$s, 1, %2$s, %2$s, %3$s from %4$s where topic = ? and group_name = ? and %3$s > ? order by %3$s"
            .formatted(GROUP, table.time.apply(transaction.dialect()), key(table), table.name);
    return transaction.limit(
        query,
        row -> new GroupRow(new Locator(row.getBytes(6), ""), rows(table, row)),
        topic,
        group,
        after,
        ROWS_AT_ONCE);
  }

  private static List<GroupRow> readByTime(
      Transaction transaction, Layout inbox, String topic, String group, Locator after)
      throws SQLException {
    transaction.useIndexes();
    String query =
        ("select %1$s, 1, done_at, done_at, message_key, message_id from bowline_inbox"
                + " where topic = ? and group_name = ? and (%2$s) > (%3$s) order by %2$s")
            .formatted(GROUP, InboxTimeIndex.COLUMNS, InboxTimeIndex.POSITION);
    return transaction.limit(
        query,
        row -> new GroupRow(new Locator(row.getBytes(6), row.getString(7)), rows(inbox, row)),
        topic,
        group,
        after.id(),
        after.key(),
        ROWS_AT_ONCE);
  }

  private static int deleteByTime(Transaction transaction, List<GroupRow> rows, Instant upTo)
      throws SQLException {
    transaction.useIndexes();
    return InboxTimeIndex.delete(
        transaction, rows.stream().map(GroupRow::locator).toList(), upTo.toEpochMilli());
  }

  private static int delete(
      Transaction transaction, Layout table, List<GroupRow> rows, Instant upTo)
      throws SQLException {
    transaction.useIndexes();
    List<byte[]> keys = new ArrayList<>();
    for (GroupRow row : rows) {
      keys.add(row.locator.key());
      if (table.name.equals(VersionRows.NAME)) {
        // The scan misses this row, which names no topic.
        keys.add(VersionRows.second(row.locator.key()));
      }
    }
    Dialect dialect = transaction.dialect();
    String unchanged = table.time.apply(dialect) + " <= ?";
    return dialect.deleteByKeys(
        transaction, table.name, key(table), keys, unchanged, upTo.toEpochMilli());
  }

  private <T> T run(Transactions.Work<T> work) {
    try {
      Connection connection = transactions.connection();
      BorrowedConnection borrowed = transactions.lend(connection, LIMITS);
      try {
        T result = work.in(borrowed.transaction());
        connection.commit();
        return result;
      } catch (SQLException | RuntimeException failure) {
        transactions.undo(borrowed, failure);
        throw failure;
      } finally {
        borrowed.giveBack();
      }
    } catch (SQLException failure) {
      throw new JdbcStoreException(
          "Reading or removing rows of Bowline's tables failed: " + failure.getMessage(),
          failure,
          false);
    }
  }
}
