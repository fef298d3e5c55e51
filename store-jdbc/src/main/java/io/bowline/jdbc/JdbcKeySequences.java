// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.jdbc.JdbcSchema.Table;
import io.bowline.sequence.KeySequences;
import io.bowline.sequence.SequenceKey;
import java.nio.ByteBuffer;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;

/**
 * Assigns sequence numbers to keys, in the table {@code bowline_key_sequence} ({@link JdbcSchema})
 * with one row for each key. A call is one short transaction; concurrent calls for the same key
 * wait for its commit. Numbers are committed to disk before they are used. Rows are never deleted
 * here, since a key that starts again would repeat its numbers. Thread-safe.
 *
 * <p>After a failover to a replica that lags behind, or after restoring a backup, numbers can be
 * assigned twice: see {@code docs/key-sequences.md}.
 */
public final class JdbcKeySequences implements KeySequences {
  static final String TABLE = "bowline_key_sequence";
  static final String COLUMNS = "sequence_key, source, topic, key_name, last_number, drawn_at";
  private static final String LAST =
      "select sequence_key, last_number from " + TABLE + " where sequence_key in (%s)";

  /**
   * The most keys in one statement: drivers limit the number of parameters, and H2 is slow with
   * many.
   */
  private static final int KEYS_AT_ONCE = 256;

  private final Transactions transactions;

  /** A key and how many numbers it needs. */
  private static final class Assignment {
    final SequenceKey key;
    final byte[] row;
    int count;
    long next;

    Assignment(String source, SequenceKey key) {
      this.key = key;
      row = RowKey.of(source, key.topic(), key.key());
    }
  }

  private JdbcKeySequences(DataSource database) {
    transactions = new Transactions(database, new Table(TABLE, COLUMNS));
  }

  /** Sequences in this database, which is not used before the first call. */
  public static JdbcKeySequences in(DataSource database) {
    return new JdbcKeySequences(database);
  }

  /**
   * Assigns numbers, as {@link KeySequences#next} describes.
   *
   * @param longest the time limit of each statement, rounded up to whole seconds and at most 5 s.
   *     The data source itself limits how long getting a connection takes
   * @throws JdbcStoreException if the database fails
   * @throws IllegalStateException if the table is missing; it names the statements to run
   */
  @Override
  public List<Long> next(String source, List<SequenceKey> keys, Duration longest) {
    if (keys.isEmpty()) {
      return List.of();
    }
    return transactions.run(
        "Assigning numbers to key "
            + keys.get(0).key()
            + (keys.size() > 1 ? " and others" : "")
            + " of source "
            + source,
        longest,
        transaction -> {
          transaction.commitToDisk();
          return assigned(transaction, source, keys);
        });
  }

  /** The next numbers of these keys. Locks their rows until the transaction ends. */
  static List<Long> assigned(Transaction transaction, String source, List<SequenceKey> keys)
      throws SQLException {
    Map<SequenceKey, Assignment> assignments = new LinkedHashMap<>();
    List<Assignment> asked = new ArrayList<>(keys.size());
    for (SequenceKey key : keys) {
      Assignment assignment =
          assignments.computeIfAbsent(key, fresh -> new Assignment(source, fresh));
      assignment.count++;
      asked.add(assignment);
    }
    // Always in the same order, so that two batches with common keys do not deadlock.
    List<Assignment> sorted = new ArrayList<>(assignments.values());
    sorted.sort((one, other) -> Arrays.compare(one.row, other.row));
    for (List<Assignment> some : IdList.parts(sorted, KEYS_AT_ONCE)) {
      assign(transaction, source, some);
    }
    return asked.stream().map(assignment -> assignment.next++).toList();
  }

  private static boolean assign(Transaction transaction, String source, List<Assignment> sorted)
      throws SQLException {
    try (PreparedStatement add = transaction.prepare(transaction.dialect().count(sorted.size()))) {
      int at = 0;
      for (Assignment assignment : sorted) {
        add.setBytes(++at, assignment.row);
        add.setString(++at, RowKey.shown(source));
        add.setString(++at, RowKey.shown(assignment.key.topic()));
        add.setString(++at, RowKey.shown(assignment.key.key()));
        add.setLong(++at, assignment.count);
      }
      if (add.execute()) {
        try (ResultSet rows = add.getResultSet()) {
          return read(rows, sorted);
        }
      }
    }
    // The rows are locked, so no other transaction has changed them.
    return readBack(transaction, sorted);
  }

  private static boolean readBack(Transaction transaction, List<Assignment> sorted)
      throws SQLException {
    String marks = String.join(", ", Collections.nCopies(sorted.size(), "?"));
    try (PreparedStatement select = transaction.prepare(LAST.formatted(marks))) {
      int at = 0;
      for (Assignment assignment : sorted) {
        select.setBytes(++at, assignment.row);
      }
      try (ResultSet rows = select.executeQuery()) {
        return read(rows, sorted);
      }
    }
  }

  private static boolean read(ResultSet rows, List<Assignment> sorted) throws SQLException {
    Map<ByteBuffer, Long> last = new HashMap<>();
    while (rows.next()) {
      last.put(ByteBuffer.wrap(rows.getBytes(1)), rows.getLong(2));
    }
    for (Assignment assignment : sorted) {
      Long counted = last.get(ByteBuffer.wrap(assignment.row));
      if (counted == null) {
        throw new IllegalStateException(
            "The row of key " + assignment.key + " was deleted meanwhile");
      }
      assignment.next = counted - assignment.count + 1;
    }
    return true;
  }
}
