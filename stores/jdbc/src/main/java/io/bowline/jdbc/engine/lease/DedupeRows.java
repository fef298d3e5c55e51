// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.lease;

import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeKey;
import io.bowline.jdbc.engine.sql.AgedRows;
import io.bowline.jdbc.engine.sql.AgedRows.Time;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Table;
import io.bowline.jdbc.engine.sql.Transaction;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The rows of claimed and processed messages, in one transaction.
 *
 * <p>The last 13 digits of {@code until_at} are a time. In the row of a processed message, the
 * digits before them come from its topic and group. So each group has a range of the index for
 * itself, beyond the reach of versions up to 1.0.0, which delete every row with an early time.
 */
public final class DedupeRows {
  public static final String TABLE = "bowline_dedupe";

  /** The columns that the dedupe store uses. */
  public static final String COLUMNS =
      "message_key, topic, group_name, message_id, token, done, until_at";

  public static final Table CHECKED = new Table(TABLE, COLUMNS);

  private static final int CLAIMED = 0;
  private static final int DONE = 1;

  private static final long RANGE = 10_000_000_000_000L;

  /** An expression for the time of a row. */
  public static final String TIME = "mod(until_at, " + RANGE + ")";

  /**
   * The number of group ranges that fit into a {@code bigint}. Groups that share a range are
   * distinguished by their names.
   */
  private static final int RANGES = 900_000;

  private final Transaction transaction;
  private final String now;

  public DedupeRows(Transaction transaction) {
    this.transaction = transaction;
    this.now = transaction.dialect().millis();
  }

  /**
   * The row of a message.
   *
   * @param left milliseconds until its lease ends
   * @param token of its claim
   * @param until when its lease ends, or when it was done
   */
  public record Found(boolean done, long left, String token, long until) {
    public boolean isExpired() {
      return !done && left <= 0;
    }
  }

  public static byte[] key(DedupeKey message) {
    return RowKey.of(message.topic(), message.group(), message.messageId());
  }

  /** Claims a message that has no row. */
  public boolean claimedNew(Claim claim, Duration lease) throws SQLException {
    return inserted(claim, CLAIMED, lease.toMillis());
  }

  /**
   * Inserts the row of a message, and returns false if it exists. An existing row does not end the
   * transaction.
   */
  private boolean inserted(Claim claim, int done, long millis) throws SQLException {

    String insert =
        "insert into %s (%s) values (?, ?, ?, ?, ?, ?, %s + ?)".formatted(TABLE, COLUMNS, now);
    DedupeKey message = claim.message();
    return transaction.insertIfAbsent(
        insert,
        key(message),
        RowKey.shown(message.topic()),
        RowKey.shown(message.group()),
        RowKey.shown(message.messageId()),
        claim.token(),
        done,
        millis);
  }

  /**
   * Claims a message whose lease has expired. The condition avoids deadlocks: on MariaDB all
   * transactions whose insert failed share a lock on the row, and several that then update it would
   * wait for each other.
   */
  public boolean takenOver(Claim claim, Duration lease) throws SQLException {
    String update =
        "update %s set token = ?, until_at = %s + ? where message_key = ? and done = 0 and until_at <= %s"
            .formatted(TABLE, now, now);
    return transaction.update(update, claim.token(), lease.toMillis(), key(claim.message())) == 1;
  }

  public Optional<Found> found(DedupeKey message) throws SQLException {
    String select =
        "select done, until_at - %s, token, until_at from %s where message_key = ?"
            .formatted(now, TABLE);
    return transaction.first(
        select,
        row -> {
          boolean done = row.getInt(1) == DONE;
          long until = done ? row.getLong(4) % RANGE : row.getLong(4);
          return new Found(done, row.getLong(2), row.getString(3), until);
        },
        key(message));
  }

  /** When a message was processed; empty if no row records that. */
  public Optional<Instant> doneAt(DedupeKey message) throws SQLException {
    return found(message).filter(Found::done).map(row -> Instant.ofEpochMilli(row.until));
  }

  /** Shortens a lease that ends later than its length from now, as {@link LeaseOwner} describes. */
  public void shorten(DedupeKey message, Found found) throws SQLException {
    long longest = LeaseOwner.end(found.token, found.left, 0);
    if (!found.done && longest < found.left) {
      transaction.update(lasts(), longest, key(message), found.token);
    }
  }

  /** The statement that sets how long a claim lasts from now. */
  private String lasts() {
    return "update %s set until_at = %s + ? where message_key = ? and token = ? and done = 0"
        .formatted(TABLE, now);
  }

  public void extend(List<Claim> claims, Duration lease) throws SQLException {
    transaction.batch(
        lasts(), claims, claim -> List.of(lease.toMillis(), key(claim.message()), claim.token()));
  }

  public boolean done(Claim claim) throws SQLException {
    String update =
        "update %s set done = 1, until_at = %s + ? where message_key = ? and token = ?"
            .formatted(TABLE, now);
    long range = range(claim.message().topic(), claim.message().group());
    boolean ours = transaction.update(update, range, key(claim.message()), claim.token()) == 1;
    if (!ours) {
      inserted(claim, DONE, range);
    }
    return ours;
  }

  public void release(Claim claim) throws SQLException {
    String delete =
        "delete from %s where message_key = ? and token = ? and done = 0".formatted(TABLE);
    transaction.update(delete, key(claim.message()), claim.token());
  }

  private static long range(String topic, String group) {
    long hash = ByteBuffer.wrap(RowKey.of(topic, group)).getLong();
    return (1 + Math.floorMod(hash, RANGES)) * RANGE;
  }

  /** The processed messages of a group, and of any other that shares its range. */
  public static AgedRows processed(String topic, String group) {
    return aged(range(topic, group));
  }

  /** The abandoned claims of all groups, together with what earlier versions have recorded. */
  public static AgedRows withoutRange() {
    return aged(0);
  }

  private static AgedRows aged(long start) {
    return AgedRows.of(TABLE, Time.scaled("until_at", start, 1), "message_key")
        .ownedBy("topic", "group_name");
  }
}
