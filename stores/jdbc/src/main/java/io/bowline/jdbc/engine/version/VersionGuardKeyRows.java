// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import io.bowline.jdbc.WaitingKey;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * The keys of one group's version guard in table {@code bowline_version}. Each has a row with its
 * {@link VersionGuardKeyState}, whose lock guards a second row with its {@link
 * LegacyAppliedNumbers}. A key may have a third row, with the numbers that have arrived but were
 * not applied then.
 */
public final class VersionGuardKeyRows {
  public static final String TABLE_NAME = "bowline_version";
  public static final RequiredTable TABLE =
      new RequiredTable(
          TABLE_NAME,
          "version_key, group_key, topic, group_name, source, epoch, key_name, last_number,"
              + " skipped, waits_first, waits_last, waits_since, touched_at");

  private static final String STATE_COLUMNS =
      "epoch, last_number, skipped, waits_first, waits_last, waits_since, touched_at";
  private static final String UPDATE_STATE =
      "update "
          + TABLE_NAME
          + " set epoch = ?, last_number = ?, skipped = ?, waits_first = ?, waits_last = ?,"
          + " waits_since = ?, touched_at = %s where version_key = ?";
  private static final String ADVANCE_TRACKED_NUMBER =
      "update "
          + TABLE_NAME
          + " set last_number = ?, touched_at = %s where version_key = ? and last_number = ?";
  private static final String SELECT_WAITING_KEYS =
      "select version_key, topic, source, key_name, last_number, waits_first, waits_last,"
          + " waits_since from "
          + TABLE_NAME
          + " where group_key = ? and waits_since > 0 order by waits_since";

  /**
   * The blank names in the row that holds a key's {@link LegacyAppliedNumbers}, so that a query for
   * the key by name finds only its main row.
   */
  private static final KeyOfSource BLANK_NAMES_FOR_AUXILIARY_ROW = new KeyOfSource("", "", 0, "");

  private final String group;
  private final byte[] groupKey;

  /** A row, and the database's times when it was last changed and when it was read. */
  public record KeyStateRow(VersionGuardKeyState state, long touchedAtMillis, long readAtMillis) {}

  public VersionGuardKeyRows(String group) {
    this.group = group;
    this.groupKey = RowKey.of(group);
  }

  String group() {
    return group;
  }

  /** Reads a row and locks it until the transaction ends; empty if it does not exist. */
  public Optional<KeyStateRow> readAndLock(Transaction transaction, byte[] rowKey)
      throws SQLException {
    Dialect dialect = transaction.dialect();
    String select =
        "select "
            + STATE_COLUMNS
            + ", "
            + dialect.nowMillisSql()
            + " from "
            + TABLE_NAME
            + " where version_key = ? for update";
    return transaction.queryFirst(
        select, row -> new KeyStateRow(readState(row), row.getLong(7), row.getLong(8)), rowKey);
  }

  private static VersionGuardKeyState readState(ResultSet row) throws SQLException {
    return new VersionGuardKeyState(
        row.getLong(1),
        row.getLong(2),
        NumberRanges.parse(row.getString(3)),
        row.getLong(4),
        row.getLong(5),
        row.getLong(6));
  }

  /**
   * Reads the row of a key and locks it until the transaction ends. A new key gets its row. Empty
   * if that was removed meanwhile.
   */
  public Optional<KeyStateRow> lockOrCreate(
      Transaction transaction, byte[] rowKey, KeyOfSource sourceKey) throws SQLException {
    VersionGuardKeyState initial =
        new VersionGuardKeyState(sourceKey.epoch(), 0, NumberRanges.NONE, 0, 0, 0);
    if (transaction.isInnodbAboveReadCommitted()) {
      // A query would lock the gap of a missing row, and two new keys would deadlock in it.
      transaction.update(
          transaction.dialect().lockingDuplicates(insertSql(transaction), "version_key"),
          columnValues(rowKey, sourceKey, initial));
    } else {
      Optional<KeyStateRow> known = readAndLock(transaction, rowKey);
      if (known.isPresent()) {
        return known;
      }
      insertIfAbsent(transaction, rowKey, sourceKey, initial);
    }
    return readAndLock(transaction, rowKey);
  }

  /** Inserts a row in which no number is waited for; false if it exists. */
  private boolean insertIfAbsent(
      Transaction transaction, byte[] rowKey, KeyOfSource sourceKey, VersionGuardKeyState state)
      throws SQLException {
    return transaction.insertIfAbsent(
        insertSql(transaction), columnValues(rowKey, sourceKey, state));
  }

  private static String insertSql(Transaction transaction) {
    return "insert into %s (%s) values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 0, 0, %s)"
        .formatted(TABLE_NAME, TABLE.columns(), transaction.dialect().nowMillisSql());
  }

  private Object[] columnValues(byte[] rowKey, KeyOfSource sourceKey, VersionGuardKeyState state) {
    return new Object[] {
      rowKey,
      groupKey,
      RowKey.truncateName(sourceKey.topic()),
      RowKey.truncateName(group),
      RowKey.truncateName(sourceKey.source()),
      state.epoch(),
      RowKey.truncateName(sourceKey.key()),
      state.lastNumber(),
      state.skippedNumbers().format(),
      state.lowestWaitingNumber()
    };
  }

  /**
   * The readable names of the key whose numbers a row counts, stored for people who query the
   * table.
   */
  public record KeyOfSource(String topic, String source, long epoch, String key) {}

  /**
   * Updates the state of a key.
   *
   * @param lockedRow its locked row
   */
  public void save(
      Transaction transaction, byte[] rowKey, KeyStateRow lockedRow, VersionGuardKeyState nextState)
      throws SQLException {
    writeState(transaction, rowKey, nextState);
    byte[] second = legacyAppliedNumbersRowKey(rowKey);
    String follow = ADVANCE_TRACKED_NUMBER.formatted(transaction.dialect().nowMillisSql());
    long last = lockedRow.state().lastNumber();
    // A new key has no second row, whose gap an update could lock.
    if (last == 0 || transaction.update(follow, nextState.lastNumber(), second, last) == 0) {
      LegacyAppliedNumbers unproven =
          readNumbersAppliedWithoutId(transaction, rowKey, lockedRow)
              .withLastTrackedNumber(nextState.lastNumber());
      VersionGuardKeyState columns =
          new VersionGuardKeyState(
              unproven.highestEpoch(),
              unproven.lastTrackedNumber(),
              unproven.numbersAppliedWithoutId(),
              unproven.latestAppliedAtMillis(),
              0,
              0);
      if (!insertIfAbsent(transaction, second, BLANK_NAMES_FOR_AUXILIARY_ROW, columns)) {
        writeState(transaction, second, columns);
      }
    }
  }

  /**
   * The numbers of a key that were applied without a record of their message ids.
   *
   * @param lockedRow its locked row
   */
  LegacyAppliedNumbers readNumbersAppliedWithoutId(
      Transaction transaction, byte[] rowKey, KeyStateRow lockedRow) throws SQLException {
    if (lockedRow.state().lastNumber() == 0) {
      return LegacyAppliedNumbers.NONE;
    }
    return transaction
        .queryFirst(
            transaction.selectWithoutSnapshotSql(
                "last_number, skipped, epoch, waits_first", TABLE_NAME, "version_key = ?"),
            row ->
                new LegacyAppliedNumbers(
                    row.getLong(1),
                    NumberRanges.parse(row.getString(2)),
                    row.getLong(3),
                    row.getLong(4)),
            legacyAppliedNumbersRowKey(rowKey))
        .orElse(LegacyAppliedNumbers.NONE)
        .withUntrackedNumbersOf(lockedRow.state(), lockedRow.touchedAtMillis());
  }

  /**
   * Reads the numbers of a key that have failed or waited. Only numbers above the key's last
   * applied number are meaningful.
   */
  NumberRanges lockAndReadUnappliedNumbers(Transaction transaction, byte[] rowKey, String topic)
      throws SQLException {
    return numbersOf(
        transaction.isInnodbAboveReadCommitted()
            ? lockOrCreateUnappliedNumbers(transaction, rowKey, topic)
            : readAndLock(transaction, unappliedNumbersRowKey(rowKey)));
  }

  private Optional<KeyStateRow> lockOrCreateUnappliedNumbers(
      Transaction transaction, byte[] rowKey, String topic) throws SQLException {
    return lockOrCreate(
        transaction, unappliedNumbersRowKey(rowKey), new KeyOfSource(topic, "", 0, ""));
  }

  private static NumberRanges numbersOf(Optional<KeyStateRow> unappliedNumbersRow) {
    return unappliedNumbersRow.map(row -> row.state().skippedNumbers()).orElse(NumberRanges.NONE);
  }

  /**
   * Records that a key number has arrived but was not applied, for {@link
   * #lockAndReadUnappliedNumbers}. It needs no lock on the key's own row, which a failed
   * transaction may still hold.
   *
   * @param lastAppliedNumber the last number of the key that was applied
   */
  void recordArrivedButUnapplied(
      Transaction transaction, byte[] rowKey, String topic, long lastAppliedNumber, long number)
      throws SQLException {
    NumberRanges known = numbersOf(lockOrCreateUnappliedNumbers(transaction, rowKey, topic));
    if (!known.contains(number)) {
      NumberRanges numbers = known.withRange(number, number).limitRangeCount(lastAppliedNumber);
      writeState(
          transaction,
          unappliedNumbersRowKey(rowKey),
          new VersionGuardKeyState(0, 0, numbers, 0, 0, 0));
    }
  }

  private static byte[] unappliedNumbersRowKey(byte[] mainRowKey) {
    return RowKey.of("unapplied", HexFormat.of().formatHex(mainRowKey));
  }

  /**
   * The primary key of the row that holds the numbers of a key that were applied without a record
   * of their message ids.
   */
  public static byte[] legacyAppliedNumbersRowKey(byte[] mainRowKey) {
    return RowKey.of("unproven", HexFormat.of().formatHex(mainRowKey));
  }

  private static void writeState(Transaction transaction, byte[] rowKey, VersionGuardKeyState state)
      throws SQLException {
    String save = UPDATE_STATE.formatted(transaction.dialect().nowMillisSql());
    transaction.update(
        save,
        state.epoch(),
        state.lastNumber(),
        state.skippedNumbers().format(),
        state.lowestWaitingNumber(),
        state.highestWaitingNumber(),
        state.waitingSinceMillis(),
        rowKey);
  }

  /** The keys whose next number is missing, those that wait longest first. */
  public List<WaitingKey> listWaitingKeys(Transaction transaction, int maxKeys)
      throws SQLException {
    return List.copyOf(
        transaction.queryWithLimit(
            SELECT_WAITING_KEYS, VersionGuardKeyRows::readWaitingKey, groupKey, maxKeys));
  }

  private static WaitingKey readWaitingKey(ResultSet row) throws SQLException {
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

  /** Whether a guard has recorded a key of this topic and group. */
  public static boolean hasAny(Transaction transaction, String topic, String group)
      throws SQLException {
    return new RequiredTable("bowline_version", "group_key, topic").isReadable(transaction)
        && transaction.countWithLimit(
                "select 1 as one from bowline_version where group_key = ? and topic = ?",
                RowKey.of(group),
                RowKey.truncateName(topic),
                1)
            > 0;
  }
}
