// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sequence;

import io.bowline.jdbc.engine.sql.Dialect;
import io.bowline.jdbc.engine.sql.IdList;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Table;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.sequence.SequenceKey;
import java.nio.ByteBuffer;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** The counters of keys in table {@code bowline_key_sequence}. */
public final class KeySequenceRows {
  public static final Table TABLE =
      new Table(
          "bowline_key_sequence", "sequence_key, source, topic, key_name, last_number, drawn_at");
  private static final String LAST =
      "select sequence_key, last_number from " + TABLE.name() + " where sequence_key in (%s)";
  private static final String TAKE_BACK =
      "update "
          + TABLE.name()
          + " set last_number = last_number - 1"
          + " where sequence_key = ? and last_number > 0";
  private static final String RAISE =
      "update " + TABLE.name() + " set last_number = ? where sequence_key = ? and last_number < ?";

  /**
   * The most keys in one statement: drivers limit the number of parameters, and H2 is slow with
   * many.
   */
  private static final int KEYS_AT_ONCE = 256;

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

    /** This key's parameters for the statement of {@link Dialect#count}. */
    List<Object> values(String source) {
      return List.of(
          row,
          RowKey.shown(source),
          RowKey.shown(key.topic()),
          RowKey.shown(key.key()),
          (long) count);
    }
  }

  private KeySequenceRows() {}

  /** The next numbers of these keys. Locks their rows until the transaction ends. */
  public static List<Long> assigned(Transaction transaction, String source, List<SequenceKey> keys)
      throws SQLException {
    Map<SequenceKey, Assignment> assignments = new LinkedHashMap<>();
    List<Assignment> asked = new ArrayList<>(keys.size());
    for (SequenceKey key : keys) {
      Assignment assignment =
          assignments.computeIfAbsent(key, fresh -> new Assignment(source, fresh));
      assignment.count++;
      asked.add(assignment);
    }
    // Counters are always locked in the same order, so that two batches with common keys do not
    // deadlock.
    List<Assignment> sorted = new ArrayList<>(assignments.values());
    sorted.sort((one, other) -> Arrays.compare(one.row, other.row));
    for (List<Assignment> some : IdList.parts(sorted, KEYS_AT_ONCE)) {
      assign(transaction, source, some);
    }
    return asked.stream().map(assignment -> assignment.next++).toList();
  }

  /**
   * The parameters with which {@link Dialect#count} of one row assigns the next number of a key.
   */
  public static List<Object> valuesForNext(String source, SequenceKey key) {
    Assignment one = new Assignment(source, key);
    one.count = 1;
    return one.values(source);
  }

  /** Locks the row of a key until the transaction ends, and creates it if it is missing. */
  public static void lock(Transaction transaction, String source, SequenceKey key)
      throws SQLException {
    assign(transaction, source, List.of(new Assignment(source, key)));
  }

  /** Creates the row of a key if it is missing; one that exists is not locked. */
  public static void create(Transaction transaction, String source, SequenceKey key)
      throws SQLException {
    Assignment none = new Assignment(source, key);
    if (transaction.first(LAST.formatted("?"), row -> true, none.row).isPresent()) {
      return;
    }
    try {
      assign(transaction, source, List.of(none));
    } catch (SQLException failure) {
      Dialect dialect = transaction.dialect();
      if (dialect.failureEndsTransaction() || !dialect.isDuplicate(failure)) {
        throw failure;
      }
    }
  }

  /**
   * Locks the rows of keys until the transaction ends, without waiting.
   *
   * @return the keys whose rows exist, and were not locked by another transaction
   */
  public static Set<SequenceKey> lockFree(
      Transaction transaction, String source, Collection<SequenceKey> keys) throws SQLException {
    Map<ByteBuffer, SequenceKey> byRow = new HashMap<>();
    keys.forEach(key -> byRow.put(ByteBuffer.wrap(new Assignment(source, key).row), key));
    return new HashSet<>(
        IdList.list(
            transaction,
            LAST + " for update skip locked",
            row -> Objects.requireNonNull(byRow.get(ByteBuffer.wrap(row.getBytes(1)))),
            byRow.keySet().stream().map(ByteBuffer::array).toList()));
  }

  /** The last number of a key; 0 if it has no row. */
  public static long last(Transaction transaction, String source, SequenceKey key)
      throws SQLException {
    byte[] row = new Assignment(source, key).row;
    return transaction.first(LAST.formatted("?"), found -> found.getLong(2), row).orElse(0L);
  }

  /** Lowers the counter of a key by one, and locks it; false if the key has none. */
  public static boolean takeBack(Transaction transaction, String source, SequenceKey key)
      throws SQLException {
    return transaction.update(TAKE_BACK, new Assignment(source, key).row) > 0;
  }

  /** Raises the existing counter of a key to this number, if it is lower. */
  public static void raise(Transaction transaction, String source, SequenceKey key, long last)
      throws SQLException {
    transaction.update(RAISE, last, new Assignment(source, key).row, last);
  }

  private static void assign(Transaction transaction, String source, List<Assignment> sorted)
      throws SQLException {
    Object[] values = sorted.stream().flatMap(one -> one.values(source).stream()).toArray();
    try (PreparedStatement add =
        transaction.prepare(
            transaction.onLatestRows(transaction.dialect().count(sorted.size())), values)) {
      if (add.execute()) {
        try (ResultSet rows = add.getResultSet()) {
          read(rows, sorted);
          return;
        }
      }
    }
    // The rows are locked, so no other transaction has changed them.
    readBack(transaction, sorted);
  }

  private static void readBack(Transaction transaction, List<Assignment> sorted)
      throws SQLException {
    String marks = String.join(", ", Collections.nCopies(sorted.size(), "?"));
    Object[] keys = sorted.stream().map(assignment -> assignment.row).toArray();
    try (PreparedStatement select = transaction.prepare(LAST.formatted(marks), keys);
        ResultSet rows = select.executeQuery()) {
      read(rows, sorted);
    }
  }

  private static void read(ResultSet rows, List<Assignment> sorted) throws SQLException {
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
  }
}
