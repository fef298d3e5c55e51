// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.dedupe;

import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeKey;
import io.bowline.jdbc.engine.lease.LeaseOwnerCodec;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows;
import io.bowline.jdbc.engine.sql.purge.PurgeableRows.TimeColumn;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.SingleRowStatements;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The rows of claimed and processed messages.
 *
 * <p>The last 13 digits of {@code until_at} are a time. In the row of a processed message, the
 * digits before them come from its topic and group. So each group has a range of the index for
 * itself, beyond the reach of versions up to 1.0.0, which delete every row with an early time.
 */
public final class DedupeRows {
  public static final String TABLE_NAME = "bowline_dedupe";

  /** The columns that the dedupe store uses. */
  public static final String COLUMNS =
      "message_key, topic, group_name, message_id, token, done, until_at";

  public static final RequiredTable REQUIRED_TABLE = new RequiredTable(TABLE_NAME, COLUMNS);

  private static final int STATE_CLAIMED = 0;
  private static final int STATE_DONE = 1;

  private static final long TIME_COLUMN_RANGE_PER_GROUP = 10_000_000_000_000L;

  /** An expression for the time of a row. */
  public static final String ROW_TIME_MILLIS_SQL =
      "mod(until_at, " + TIME_COLUMN_RANGE_PER_GROUP + ")";

  /**
   * How many separate ranges of {@code until_at} values, one for each consumer group, fit into a
   * {@code bigint}. Groups that share a range are distinguished by their names.
   */
  private static final int TIME_COLUMN_RANGE_COUNT = 900_000;

  private final SingleRowStatements statements;
  private final String nowMillisSql;

  public DedupeRows(SingleRowStatements statements) {
    this.statements = statements;
    this.nowMillisSql = statements.dialect().nowMillisSql();
  }

  /**
   * The row of a message.
   *
   * @param leaseLeftMillis milliseconds until its lease ends
   * @param claimToken of its claim
   * @param leaseEndOrDoneAtMillis when its lease ends, or when it was done
   */
  public record DedupeRow(
      boolean done, long leaseLeftMillis, String claimToken, long leaseEndOrDoneAtMillis) {
    public boolean isExpiredClaim() {
      return !done && leaseLeftMillis <= 0;
    }
  }

  public static byte[] rowKey(DedupeKey message) {
    return RowKey.of(message.topic(), message.group(), message.messageId());
  }

  /** Reserves a message for its handler by inserting its row; returns false if the row exists. */
  public boolean tryClaimNew(Claim claim, Duration lease) throws SQLException {
    return insertIfAbsent(claim, STATE_CLAIMED, lease.toMillis());
  }

  /**
   * Inserts the row of a message, and returns false if it exists. An existing row does not end the
   * transaction.
   */
  private boolean insertIfAbsent(Claim claim, int state, long offsetFromNowMillis)
      throws SQLException {
    String insert =
        "insert into %s (%s) values (?, ?, ?, ?, ?, ?, %s + ?)"
            .formatted(TABLE_NAME, COLUMNS, nowMillisSql);
    DedupeKey message = claim.message();
    return statements.insertIfAbsent(
        insert,
        rowKey(message),
        RowKey.truncateName(message.topic()),
        RowKey.truncateName(message.group()),
        RowKey.truncateName(message.messageId()),
        claim.token(),
        state,
        offsetFromNowMillis);
  }

  /**
   * Claims a message whose lease has expired. The condition avoids deadlocks: on MariaDB all
   * transactions whose insert failed share a lock on the row, and several that then update it would
   * wait for each other.
   */
  public boolean tryTakeOverExpiredClaim(Claim claim, Duration lease) throws SQLException {
    String update =
        "update %s set token = ?, until_at = %s + ? where message_key = ? and done = 0 and until_at <= %s"
            .formatted(TABLE_NAME, nowMillisSql, nowMillisSql);
    return statements.update(update, claim.token(), lease.toMillis(), rowKey(claim.message())) == 1;
  }

  public Optional<DedupeRow> findRow(DedupeKey message) throws SQLException {
    String select =
        "select done, until_at - %s, token, until_at from %s where message_key = ?"
            .formatted(nowMillisSql, TABLE_NAME);
    return statements.queryFirst(
        select,
        row -> {
          boolean done = row.getInt(1) == STATE_DONE;
          long timeMillis = done ? row.getLong(4) % TIME_COLUMN_RANGE_PER_GROUP : row.getLong(4);
          return new DedupeRow(done, row.getLong(2), row.getString(3), timeMillis);
        },
        rowKey(message));
  }

  /** When a message was processed; empty if no row records that. */
  public Optional<Instant> findProcessedAt(DedupeKey message) throws SQLException {
    return findRow(message)
        .filter(DedupeRow::done)
        .map(row -> Instant.ofEpochMilli(row.leaseEndOrDoneAtMillis));
  }

  /**
   * Shortens a lease that ends later than its length from now, as {@link LeaseOwnerCodec}
   * describes.
   */
  public void shortenOverlongLease(DedupeKey message, DedupeRow found) throws SQLException {
    long maxLeaseLeftMillis =
        LeaseOwnerCodec.latestEndMillis(found.claimToken, found.leaseLeftMillis, 0);
    if (!found.done && maxLeaseLeftMillis < found.leaseLeftMillis) {
      statements.update(setLeaseSql(), maxLeaseLeftMillis, rowKey(message), found.claimToken);
    }
  }

  /** The statement that sets for how long from now a message stays reserved for its handler. */
  private String setLeaseSql() {
    return "update %s set until_at = %s + ? where message_key = ? and token = ? and done = 0"
        .formatted(TABLE_NAME, nowMillisSql);
  }

  public static void extendLeases(Transaction transaction, List<Claim> claims, Duration lease)
      throws SQLException {
    transaction.executeBatch(
        new DedupeRows(transaction).setLeaseSql(),
        claims,
        claim -> List.of(lease.toMillis(), rowKey(claim.message()), claim.token()));
  }

  public boolean markProcessed(Claim claim) throws SQLException {
    String update =
        "update %s set done = 1, until_at = %s + ? where message_key = ? and token = ?"
            .formatted(TABLE_NAME, nowMillisSql);
    long groupOffset = timeColumnOffsetOfGroup(claim.message().topic(), claim.message().group());
    boolean ownsClaim =
        statements.update(update, groupOffset, rowKey(claim.message()), claim.token()) == 1;
    if (!ownsClaim) {
      insertIfAbsent(claim, STATE_DONE, groupOffset);
    }
    return ownsClaim;
  }

  public void release(Claim claim) throws SQLException {
    String delete =
        "delete from %s where message_key = ? and token = ? and done = 0".formatted(TABLE_NAME);
    statements.update(delete, rowKey(claim.message()), claim.token());
  }

  private static long timeColumnOffsetOfGroup(String topic, String group) {
    long hash = ByteBuffer.wrap(RowKey.of(topic, group)).getLong();
    return (1 + Math.floorMod(hash, TIME_COLUMN_RANGE_COUNT)) * TIME_COLUMN_RANGE_PER_GROUP;
  }

  /**
   * Describes for the purge the rows of a group's processed messages, and those of any other group
   * that shares its range of {@code until_at} values.
   */
  public static PurgeableRows processedRowsOf(String topic, String group) {
    return purgeableRowsFrom(timeColumnOffsetOfGroup(topic, group));
  }

  /**
   * Describes for the purge the rows of messages that any group reserved but never completed,
   * together with the rows of earlier versions of Bowline.
   */
  public static PurgeableRows abandonedAndLegacyRows() {
    return purgeableRowsFrom(0);
  }

  private static PurgeableRows purgeableRowsFrom(long timeColumnOffset) {
    return PurgeableRows.of(
            TABLE_NAME, TimeColumn.scaledColumn("until_at", timeColumnOffset, 1), "message_key")
        .withOwnerColumns("topic", "group_name");
  }
}
