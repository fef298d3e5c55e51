// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import io.bowline.jdbc.WaitingKey;
import io.bowline.jdbc.engine.sql.Dialect;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Table;
import io.bowline.jdbc.engine.sql.Transaction;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * The keys of one group's version guard in table {@code bowline_version}. Each has a row with its
 * {@link VersionState}, whose lock guards a second row with its {@link UnprovenNumbers}. A key may
 * have a third row, with the numbers that have arrived but were not applied then.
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

  /** A row, and the database's times when it was last changed and when it was read. */
  public record Row(VersionState state, long touchedAt, long now) {}

  public VersionRows(String group) {
    this.group = group;
    this.groupKey = RowKey.of(group);
  }

  String group() {
    return group;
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
            + " where version_key = ? for update";
    return transaction.first(
        select, row -> new Row(state(row), row.getLong(7), row.getLong(8)), key);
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
    return transaction.insertIfAbsent(
        insert,
        key,
        groupKey,
        RowKey.shown(of.topic()),
        RowKey.shown(group),
        RowKey.shown(of.source()),
        state.epoch(),
        RowKey.shown(of.key()),
        state.last(),
        state.without().text(),
        state.waitsFirst());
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
    return transaction
        .first(
            UNPROVEN,
            row ->
                new UnprovenNumbers(
                    row.getLong(1),
                    NumberRanges.read(row.getString(2)),
                    row.getLong(3),
                    row.getLong(4)),
            second(key))
        .orElse(UnprovenNumbers.NONE)
        .upTo(known.state(), known.touchedAt());
  }

  /**
   * Reads the numbers of a key that have failed or waited. Only numbers above the key's last
   * applied number are meaningful.
   */
  NumberRanges readUnapplied(Transaction transaction, byte[] key) throws SQLException {
    return lock(transaction, unappliedKey(key))
        .map(row -> row.state().without())
        .orElse(NumberRanges.NONE);
  }

  /**
   * Adds to {@link #readUnapplied}. It needs no lock on the key's own row, which a failed
   * transaction may still hold.
   *
   * @param last the last number of the key that was applied
   */
  void recordUnapplied(Transaction transaction, byte[] key, String topic, long last, long number)
      throws SQLException {
    insert(transaction, unappliedKey(key), new KeyOfSource(topic, "", 0, ""), VersionState.NEW);
    NumberRanges known = readUnapplied(transaction, key);
    if (!known.has(number)) {
      NumberRanges numbers = known.with(number, number).bounded(last);
      write(transaction, unappliedKey(key), new VersionState(0, 0, numbers, 0, 0, 0));
    }
  }

  private static byte[] unappliedKey(byte[] key) {
    return RowKey.of("unapplied", HexFormat.of().formatHex(key));
  }

  /** The primary key of the row that holds a key's unproven numbers. */
  public static byte[] second(byte[] key) {
    return RowKey.of("unproven", HexFormat.of().formatHex(key));
  }

  private static void write(Transaction transaction, byte[] key, VersionState state)
      throws SQLException {
    String save = SAVE.formatted(transaction.dialect().millis());
    transaction.update(
        save,
        state.epoch(),
        state.last(),
        state.without().text(),
        state.waitsFirst(),
        state.waitsLast(),
        state.waitsSince(),
        key);
  }

  /** The keys whose next number is missing, those that wait longest first. */
  public List<WaitingKey> waiting(Transaction transaction, int most) throws SQLException {
    return List.copyOf(transaction.limit(WAITING, VersionRows::waitingKey, groupKey, most));
  }

  private static WaitingKey waitingKey(ResultSet row) throws SQLException {
    return new WaitingKey(
        HexFormat.of().formatHex(row.getBytes(1)),
        row.getString(2),
        row.getString(3),
        row.getString(4),
        row.getLong(5),
        row.getLong(6),
        row.getLong(7),
        Instant.ofEpochMilli(row.getLong(8)));
  }
}
