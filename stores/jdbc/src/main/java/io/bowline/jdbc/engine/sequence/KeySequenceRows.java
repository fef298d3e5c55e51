// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sequence;

import io.bowline.engine.LogSafeText;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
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
import java.util.TreeMap;
import java.util.function.Function;

/** The counters of keys in table {@code bowline_key_sequence}. */
public final class KeySequenceRows {
  public static final RequiredTable TABLE =
      new RequiredTable(
          "bowline_key_sequence", "sequence_key, source, topic, key_name, last_number, drawn_at");
  private static final String SELECT_LAST_NUMBERS =
      "select sequence_key, last_number from " + TABLE.name() + " where sequence_key in (%s)";
  private static final String DECREMENT_COUNTER =
      "update "
          + TABLE.name()
          + " set last_number = last_number - 1"
          + " where sequence_key = ? and last_number > 0";
  private static final String RAISE_COUNTER =
      "update " + TABLE.name() + " set last_number = ? where sequence_key = ? and last_number < ?";

  /**
   * The most keys in one statement: drivers limit the number of parameters, and H2 is slow with
   * many.
   */
  private static final int MAX_KEYS_PER_STATEMENT = 256;

  /** A key and how many numbers it needs. */
  private static final class KeyNumberRequest {
    final SequenceKey key;
    final byte[] rowKey;
    int numbersNeeded;
    long nextNumber;

    KeyNumberRequest(String source, SequenceKey key) {
      this.key = key;
      rowKey = RowKey.of(source, key.topic(), key.key());
    }

    /** This key's parameters for the statement of {@link Dialect#incrementKeyCountersSql}. */
    List<Object> bindValues(String source) {
      return List.of(
          rowKey,
          RowKey.truncateName(source),
          RowKey.truncateName(key.topic()),
          RowKey.truncateName(key.key()),
          (long) numbersNeeded);
    }
  }

  private KeySequenceRows() {}

  /** The next numbers of these keys. Locks their rows until the transaction ends. */
  public static List<Long> assignNextNumbers(
      Transaction transaction, String source, List<SequenceKey> keys) throws SQLException {
    Map<SequenceKey, KeyNumberRequest> assignments = new LinkedHashMap<>();
    List<KeyNumberRequest> asked = new ArrayList<>(keys.size());
    for (SequenceKey key : keys) {
      KeyNumberRequest assignment =
          assignments.computeIfAbsent(key, fresh -> new KeyNumberRequest(source, fresh));
      assignment.numbersNeeded++;
      asked.add(assignment);
    }
    // Counters are always locked in the same order, so that two batches with common keys do not
    // deadlock.
    List<KeyNumberRequest> sorted = new ArrayList<>(assignments.values());
    sorted.sort((one, other) -> Arrays.compare(one.rowKey, other.rowKey));
    for (List<KeyNumberRequest> some : SqlInClause.partition(sorted, MAX_KEYS_PER_STATEMENT)) {
      incrementCounters(transaction, source, some);
    }
    return asked.stream().map(assignment -> assignment.nextNumber++).toList();
  }

  /**
   * The parameters with which {@link Dialect#incrementKeyCountersSql} of one row assigns the next
   * number of a key.
   */
  public static List<Object> bindValuesForNextNumber(String source, SequenceKey key) {
    KeyNumberRequest one = new KeyNumberRequest(source, key);
    one.numbersNeeded = 1;
    return one.bindValues(source);
  }

  /**
   * Splits items into parts whose numbers can be assigned one part after the other, with all
   * counters locked in one order. The items of a key keep theirs.
   */
  public static <T> List<List<T>> partitionInLockOrder(
      String source, List<T> items, Function<T, SequenceKey> keyOf, int partSize) {
    if (items.size() <= partSize) {
      return List.of(items); // each assignment sorts its own counters
    }
    return SqlInClause.partition(sortInLockOrder(source, items, keyOf), partSize);
  }

  /** Sorts items as their counters are locked. The items of a key keep their order. */
  public static <T> List<T> sortInLockOrder(
      String source, List<T> items, Function<T, SequenceKey> keyOf) {
    return items.stream()
        .map(item -> Map.entry(new KeyNumberRequest(source, keyOf.apply(item)).rowKey, item))
        .sorted(Map.Entry.comparingByKey(Arrays::compare))
        .map(Map.Entry::getValue)
        .toList();
  }

  /** Locks the row of a key until the transaction ends, and creates it if it is missing. */
  public static void lockOrCreateCounter(Transaction transaction, String source, SequenceKey key)
      throws SQLException {
    incrementCounters(transaction, source, List.of(new KeyNumberRequest(source, key)));
  }

  /** Creates the row of a key if it is missing; one that exists is not locked. */
  public static void createMissingCounters(
      Transaction transaction, String source, Collection<SequenceKey> keys) throws SQLException {
    Map<byte[], KeyNumberRequest> missing = new TreeMap<>(Arrays::compare);
    keys.stream()
        .map(key -> new KeyNumberRequest(source, key))
        .forEach(none -> missing.put(none.rowKey, none));
    SqlInClause.queryInParts(
            transaction, SELECT_LAST_NUMBERS, row -> row.getBytes(1), List.copyOf(missing.keySet()))
        .forEach(missing::remove);
    for (List<KeyNumberRequest> some :
        SqlInClause.partition(List.copyOf(missing.values()), MAX_KEYS_PER_STATEMENT)) {
      createCounters(transaction, source, some);
    }
  }

  private static void createCounters(
      Transaction transaction, String source, List<KeyNumberRequest> inLockOrder)
      throws SQLException {
    try {
      incrementCounters(transaction, source, inLockOrder);
    } catch (SQLException failure) {
      Dialect dialect = transaction.dialect();
      if (dialect.transactionControl().failureEndsTransaction()
          || !dialect.errors().isDuplicateKey(failure)) {
        throw failure;
      }
      for (int at = 0; inLockOrder.size() > 1 && at < inLockOrder.size(); at++) {
        createCounters(transaction, source, List.of(inLockOrder.get(at))); // the others are missing
      }
    }
  }

  /**
   * Locks the rows of keys until the transaction ends, without waiting.
   *
   * @return the keys whose rows exist, and were not locked by another transaction
   */
  public static Set<SequenceKey> tryLockCounters(
      Transaction transaction, String source, Collection<SequenceKey> keys) throws SQLException {
    Map<ByteBuffer, SequenceKey> byRow = new HashMap<>();
    keys.forEach(key -> byRow.put(ByteBuffer.wrap(new KeyNumberRequest(source, key).rowKey), key));
    return new HashSet<>(
        SqlInClause.queryInParts(
            transaction,
            SELECT_LAST_NUMBERS + " for update skip locked",
            row -> Objects.requireNonNull(byRow.get(ByteBuffer.wrap(row.getBytes(1)))),
            byRow.keySet().stream().map(ByteBuffer::array).toList()));
  }

  /** The last number of a key; 0 if it has no row. */
  public static long readLastNumber(Transaction transaction, String source, SequenceKey key)
      throws SQLException {
    byte[] row = new KeyNumberRequest(source, key).rowKey;
    return transaction
        .queryFirst(SELECT_LAST_NUMBERS.formatted("?"), found -> found.getLong(2), row)
        .orElse(0L);
  }

  /** Lowers the counter of a key by one, and locks it; false if the key has none. */
  public static boolean decrementCounter(Transaction transaction, String source, SequenceKey key)
      throws SQLException {
    return transaction.update(DECREMENT_COUNTER, new KeyNumberRequest(source, key).rowKey) > 0;
  }

  /** Raises the existing counter of a key to this number, if it is lower. */
  public static void raiseCounter(
      Transaction transaction, String source, SequenceKey key, long minLastNumber)
      throws SQLException {
    transaction.update(
        RAISE_COUNTER, minLastNumber, new KeyNumberRequest(source, key).rowKey, minLastNumber);
  }

  private static void incrementCounters(
      Transaction transaction, String source, List<KeyNumberRequest> assignmentsInLockOrder)
      throws SQLException {
    Object[] values =
        assignmentsInLockOrder.stream().flatMap(one -> one.bindValues(source).stream()).toArray();
    Dialect dialect = transaction.dialect();
    String returning = dialect.returningCountersClause(transaction);
    String increment =
        transaction.withoutSnapshotCheck(
            dialect.incrementKeyCountersSql(assignmentsInLockOrder.size()) + returning);
    Map<ByteBuffer, Long> last = new HashMap<>();
    Transaction.RowConsumer note =
        row -> last.put(ByteBuffer.wrap(row.getBytes(1)), row.getLong(2));
    if (returning.isEmpty()) {
      transaction.update(increment, values);
      // The rows are locked, so no other transaction has changed them.
      String marks = String.join(", ", Collections.nCopies(assignmentsInLockOrder.size(), "?"));
      Object[] keys = assignmentsInLockOrder.stream().map(one -> one.rowKey).toArray();
      try (PreparedStatement select =
              transaction.prepare(SELECT_LAST_NUMBERS.formatted(marks), keys);
          ResultSet rows = select.executeQuery()) {
        while (rows.next()) {
          note.accept(rows);
        }
      }
    } else {
      transaction.forEachRow(increment, note, values);
    }
    for (KeyNumberRequest assignment : assignmentsInLockOrder) {
      Long counted = last.get(ByteBuffer.wrap(assignment.rowKey));
      if (counted == null) {
        throw new IllegalStateException(
            "The row of key " + LogSafeText.formatText(assignment.key) + " was deleted meanwhile");
      }
      assignment.nextNumber = counted - assignment.numbersNeeded + 1;
    }
  }
}
