// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.sequence.KeySequences;
import io.bowline.sequence.SequenceKey;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;

/**
 * Assigns sequence numbers to keys, in the table {@code bowline_key_sequence} ({@link JdbcSchema})
 * with one row for each key. A call is one short transaction; concurrent calls for the same key
 * wait for its commit. Numbers are committed to disk before they are used. Rows are never deleted
 * here, since a key that starts again would repeat its numbers. Thread-safe.
 *
 * <p>After a failover to a replica that lags behind, or after restoring a backup, numbers can be
 * assigned twice: see {@code docs/guides/key-sequences.md}.
 */
public final class JdbcKeySequences implements KeySequences {
  private final JdbcTransactionRunner transactions;

  private JdbcKeySequences(DataSource database) {
    transactions = new JdbcTransactionRunner(database, KeySequenceRows.TABLE);
  }

  /** Sequences in this database, which is not used before the first call. */
  public static JdbcKeySequences in(DataSource database) {
    return new JdbcKeySequences(database);
  }

  /**
   * Assigns numbers, as {@link KeySequences#next} describes.
   *
   * @param statementTimeout the time limit of each statement, rounded up to whole seconds and at
   *     most 5 s. The data source itself limits how long getting a connection takes
   * @throws JdbcStoreException if the database fails
   * @throws IllegalStateException if the table is missing; it names the statements to run
   */
  @Override
  public List<Long> next(String source, List<SequenceKey> keys, Duration statementTimeout) {
    if (keys.isEmpty()) {
      return List.of();
    }
    return transactions.run(
        "Assigning numbers to key "
            + keys.getFirst().key()
            + (keys.size() > 1 ? " and others" : "")
            + " of source "
            + source,
        statementTimeout,
        transaction -> {
          transaction.requireDurableCommit();
          return KeySequenceRows.assignNextNumbers(transaction, source, keys);
        });
  }
}
