// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.store.StoredNameCheck;
import io.bowline.id.IdBlock;
import io.bowline.id.IdBlocks;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import javax.sql.DataSource;

/**
 * Reserves blocks of numbers in a database, for {@code BlockIds}, in one of two ways:
 *
 * <ul>
 *   <li>{@link #counter}, the recommended one: a row for each name in the table {@code
 *       bowline_id_counter} counts reserved numbers. They begin with 1, and a counter can be read
 *       and set.
 *   <li>{@link #autoIncrement}: each row of the table {@code bowline_id_high} stands for {@link
 *       #NUMBERS_OF_A_ROW} numbers, and the database numbers the rows. No transaction waits for the
 *       lock of another one.
 * </ul>
 *
 * <p>Give it a small pool of its own. Transactions that wait for an id would otherwise hold the
 * connections that the next reservation needs.
 *
 * <p>Reserved numbers are committed to disk before they are used. After a failover to a replica
 * that lags behind, or after restoring a backup, numbers can be returned twice: set the counter
 * above all used ones. Thread-safe.
 */
public final class JdbcIdBlocks implements IdBlocks {
  /** How many numbers a row of {@link #autoIncrement} stands for, and its largest block: 1,000. */
  public static final int NUMBERS_OF_A_ROW = 1_000;

  private static final RequiredTable COUNTER_TABLE =
      new RequiredTable("bowline_id_counter", "name, last_number");
  private static final RequiredTable AUTO_INCREMENT_TABLE =
      new RequiredTable("bowline_id_high", "high, made_at");
  private static final String ADVANCE_COUNTER =
      "update bowline_id_counter set last_number = last_number + ? where name = ?";
  private static final String INSERT_COUNTER =
      "insert into bowline_id_counter (name, last_number) values (?, ?)";
  private static final String SELECT_LAST_NUMBER =
      "select last_number from bowline_id_counter where name = ?";
  private static final String INSERT_BLOCK_ROW =
      "insert into bowline_id_high (made_at) values (current_timestamp)";
  private static final String DELETE_OLD_ROWS = "delete from bowline_id_high where high < ?";

  /**
   * Each time this many rows have been added to the auto-increment table, its older rows are
   * deleted.
   */
  private static final int ROWS_BETWEEN_CLEANUPS = 100;

  private final JdbcTransactionRunner transactions;
  private final ReservationStrategy reservationStrategy;

  private interface ReservationStrategy {
    IdBlock reserve(Transaction transaction, int maxNumbers) throws SQLException;
  }

  private JdbcIdBlocks(
      JdbcTransactionRunner transactions, ReservationStrategy reservationStrategy) {
    this.transactions = transactions;
    this.reservationStrategy = reservationStrategy;
  }

  /**
   * Creates a store that reserves blocks of numbers from a named counter.
   *
   * @param name up to 64 printable ASCII characters; processes with the same name share its numbers
   * @throws IllegalArgumentException if the name is invalid
   */
  public static JdbcIdBlocks counter(DataSource database, String name) {
    String checked = StoredNameCheck.requireValid("a counter", name);
    return new JdbcIdBlocks(
        new JdbcTransactionRunner(database, COUNTER_TABLE),
        (tx, most) -> reserveFromCounter(tx, checked, most));
  }

  /**
   * Creates a store that reserves each block of numbers by inserting an auto-increment row. All
   * processes that use the database share these numbers.
   */
  public static JdbcIdBlocks autoIncrement(DataSource database) {
    return new JdbcIdBlocks(
        new JdbcTransactionRunner(database, AUTO_INCREMENT_TABLE), JdbcIdBlocks::reserveFromNewRow);
  }

  @Override
  public IdBlock reserve(int maxNumbers) {
    return transactions.run(
        "Reserving numbers for ids",
        transaction -> {
          transaction.requireDurableCommit();
          return reservationStrategy.reserve(transaction, maxNumbers);
        });
  }

  private static IdBlock reserveFromCounter(Transaction transaction, String name, int maxNumbers)
      throws SQLException {
    if (transaction.update(ADVANCE_COUNTER, (long) maxNumbers, name) == 0) {
      // If another transaction inserts the counter at the same time, this transaction is
      // repeated.
      transaction.update(INSERT_COUNTER, name, (long) maxNumbers);
    }
    // The row is locked, so no other transaction has changed it.
    return transaction
        .queryFirst(
            SELECT_LAST_NUMBER,
            row -> new IdBlock(row.getLong(1) - maxNumbers + 1, maxNumbers),
            name)
        .orElseThrow(
            () -> new IllegalStateException("The counter " + name + " was removed meanwhile"));
  }

  private static IdBlock reserveFromNewRow(Transaction transaction, int maxNumbers)
      throws SQLException {
    long high;
    try (PreparedStatement insert = transaction.prepareReturningGeneratedKeys(INSERT_BLOCK_ROW)) {
      insert.executeUpdate();
      try (ResultSet keys = insert.getGeneratedKeys()) {
        if (!keys.next()) {
          throw new IllegalStateException("The database returned no number for a new row");
        }
        high = keys.getLong(1);
      }
    }
    if (high % ROWS_BETWEEN_CLEANUPS == 0) {
      // The newest row stays, since some databases continue from the greatest number that exists.
      transaction.update(DELETE_OLD_ROWS, high);
    }
    return new IdBlock((high - 1) * NUMBERS_OF_A_ROW + 1, Math.min(maxNumbers, NUMBERS_OF_A_ROW));
  }
}
