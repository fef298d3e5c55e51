// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import io.bowline.jdbc.WaitingKey;
import io.bowline.jdbc.engine.sql.Dialect;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Table;
import io.bowline.jdbc.engine.sql.Transaction;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * The keys of one group's version guard in table {@code bowline_version}. Each has a row with its
 * {@link VersionState}, whose lock guards a second row with its {@link UnprovenNumbers}.
 */
public final class VersionRows {
  public static final String NAME = "bowline_version";
  public static final Table TABLE =
      new Table(
          NAME,
          "version_key, group_key, topic, group_name, source, epoch, key_name, last_number,"
              + " skipped, waits_first, waits_last, waits_since, touched_at");

  private static final String READ =
      "epoch, last_number, skipped, waits_first, waits_last, waits_since, touched_at";
  private static final String SAVE =
      "update "
          + NAME
          + " set epoch = ?, last_number = ?, skipped = ?, waits_first = ?, waits_last = ?,"
          + " waits_since = ?, touched_at = %s where version_key = ?";
  private static final String UNPROVEN =
      "select last_number, skipped, epoch, waits_first from " + NAME + " where version_key = ?";
  private static final String FOLLOW =
      "update "
          + NAME
          + " set last_number = ?, touched_at = %s where version_key = ? and last_number = ?";
  private static final String WAITING =
      "select version_key, topic, source, key_name, last_number, waits_first, waits_last,"
          + " waits_since from "
          + NAME
          + " where group_key = ? and waits_since > 0 order by waits_since";

  /** The second row of a key has no names, so that a query for a key by name finds one row. */
  private static final KeyOfSource UNNAMED = new KeyOfSource("", "", 0, "");

  private final String group;
  private final byte[] groupKey;
  private final String idleMillis;

  /** A row, and the database's times when it was last changed and when it was read. */
  public record Row(VersionState state, long touchedAt, long now) {}

  /**
   * @param timeout how long a transaction may be idle, where the database can limit that
   */
  public VersionRows(String group, Duration timeout) {
    this.group = group;
    this.groupKey = RowKey.of(group);
    this.idleMillis = Long.toString(timeout.toMillis());
  }

  String group() {
    return group;
  }

  private static String idleLimit(Dialect dialect) {
    return dialect.idleLimit().map(" and "::concat).orElse("");
  }

  /** Reads a row and locks it until the transaction ends; empty if it does not exist. */
  public Optional<Row> lock(Transaction transaction, byte[] key) throws SQLException {
    Dialect dialect = transaction.dialect();
    String select =
        "select "
            + READ
            + ", "
            + dialect.millis()
            + " from "
            + NAME
            + " where version_key = ?"
            + idleLimit(dialect)
            + " for update";
    try (PreparedStatement read = transaction.prepare(select)) {
      read.setBytes(1, key);
      if (dialect.idleLimit().isPresent()) {
        read.setString(2, idleMillis);
      }
      try (ResultSet row = read.executeQuery()) {
        return row.next()
            ? Optional.of(new Row(state(row), row.getLong(7), row.getLong(8)))
            : Optional.empty();
      }
    }
  }

  private static VersionState state(ResultSet row) throws SQLException {
    return new VersionState(
        row.getLong(1),
        row.getLong(2),
        NumberRanges.read(row.getString(3)),
        row.getLong(4),
        row.getLong(5),
        row.getLong(6));
  }

  /** Inserts the row of a new key; an existing one is not changed. */
  public void begin(Transaction transaction, byte[] key, KeyOfSource of) throws SQLException {
    insert(transaction, key, of, new VersionState(of.epoch(), 0, NumberRanges.NONE, 0, 0, 0));
  }

  /** Inserts a row in which no number is waited for; false if it exists. */
  private boolean insert(Transaction transaction, byte[] key, KeyOfSource of, VersionState state)
      throws SQLException {
    Dialect dialect = transaction.dialect();
    String insert =
        "insert into %s (%s) values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 0, 0, %s)"
            .formatted(NAME, TABLE.columns(), dialect.millis());
    try (PreparedStatement row = transaction.prepare(dialect.unlessThere(insert))) {
      row.setBytes(1, key);
      row.setBytes(2, groupKey);
      row.setString(3, RowKey.shown(of.topic()));
      row.setString(4, RowKey.shown(group));
      row.setString(5, RowKey.shown(of.source()));
      row.setLong(6, state.epoch());
      row.setString(7, RowKey.shown(of.key()));
      row.setLong(8, state.last());
      row.setString(9, state.without().text());
      row.setLong(10, state.waitsFirst());
      return row.executeUpdate() > 0;
    } catch (SQLException failure) {
      if (dialect.isDuplicate(failure)) {
        return false;
      }
      throw failure;
    }
  }

  /** The key whose numbers a row counts, for people. */
  public record KeyOfSource(String topic, String source, long epoch, String key) {}

  /**
   * Updates the state of a key.
   *
   * @param known its locked row
   */
  public void save(Transaction transaction, byte[] key, Row known, VersionState next)
      throws SQLException {
    write(transaction, key, next);
    byte[] second = second(key);
    String follow = FOLLOW.formatted(transaction.dialect().millis());
    if (transaction.update(follow, next.last(), second, known.state().last()) == 0) {
      UnprovenNumbers unproven = unproven(transaction, key, known).following(next.last());
      VersionState columns =
          new VersionState(
              unproven.epoch(),
              unproven.followed(),
              unproven.numbers(),
              unproven.appliedBy(),
              0,
              0);
      if (!insert(transaction, second, UNNAMED, columns)) {
        write(transaction, second, columns);
      }
    }
  }

  /**
   * The numbers of a key that were applied without a proof.
   *
   * @param known its locked row
   */
  UnprovenNumbers unproven(Transaction transaction, byte[] key, Row known) throws SQLException {
    if (known.state().last() == 0) {
      return UnprovenNumbers.NONE;
    }
    try (PreparedStatement select = transaction.prepare(UNPROVEN)) {
      select.setBytes(1, second(key));
      try (ResultSet row = select.executeQuery()) {
        UnprovenNumbers stored =
            row.next()
                ? new UnprovenNumbers(
                    row.getLong(1),
                    NumberRanges.read(row.getString(2)),
                    row.getLong(3),
                    row.getLong(4))
                : UnprovenNumbers.NONE;
        return stored.upTo(known.state(), known.touchedAt());
      }
    }
  }

  private static byte[] second(byte[] key) {
    return RowKey.of("unproven", HexFormat.of().formatHex(key));
  }

  private static void write(Transaction transaction, byte[] key, VersionState state)
      throws SQLException {
    String save = SAVE.formatted(transaction.dialect().millis());
    try (PreparedStatement update = transaction.prepare(save)) {
      update.setLong(1, state.epoch());
      update.setLong(2, state.last());
      update.setString(3, state.without().text());
      update.setLong(4, state.waitsFirst());
      update.setLong(5, state.waitsLast());
      update.setLong(6, state.waitsSince());
      update.setBytes(7, key);
      update.executeUpdate();
    }
  }

  /** The keys whose next number is missing, those that wait longest first. */
  public List<WaitingKey> waiting(Transaction transaction, int most) throws SQLException {
    List<WaitingKey> waiting = new ArrayList<>();
    try (PreparedStatement select = transaction.prepare(transaction.dialect().limit(WAITING))) {
      select.setBytes(1, groupKey);
      select.setInt(2, most);
      try (ResultSet row = select.executeQuery()) {
        while (row.next()) {
          waiting.add(
              new WaitingKey(
                  HexFormat.of().formatHex(row.getBytes(1)),
                  row.getString(2),
                  row.getString(3),
                  row.getString(4),
                  row.getLong(5),
                  row.getLong(6),
                  row.getLong(7),
                  Instant.ofEpochMilli(row.getLong(8))));
        }
      }
    }
    return List.copyOf(waiting);
  }
}
