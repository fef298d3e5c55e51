// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.AtRisk;
import io.bowline.engine.Internal;
import io.bowline.jdbc.engine.move.JdbcBrokerPlacementStore;
import io.bowline.jdbc.engine.retry.JdbcRetryKeyAdmin;
import io.bowline.jdbc.engine.retry.JdbcRetryQueues;
import io.bowline.jdbc.engine.retry.RetryLaneRows;
import io.bowline.jdbc.engine.retry.RetryMessageRows;
import io.bowline.jdbc.engine.retry.RetryQueueRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.move.engine.PlacementStore;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;

/**
 * Holds waiting and parked keys in the tables {@code bowline_retry_lane}, {@code bowline_retry_key}
 * and {@code bowline_retry_message}, which the script {@code retry-….sql} creates ({@link
 * JdbcSchema}). The database has the only copy of their messages, so on PostgreSQL each change
 * waits for the disk even if {@code synchronous_commit} is off. Times are those of the database, in
 * milliseconds. Thread-safe.
 *
 * <p>Each call makes its changes in one transaction, and throws a {@link JdbcStoreException} if the
 * database fails; if a table is missing, an IllegalStateException names the script to run. A
 * statement may take 5 s. The data source itself limits how long getting a connection takes; set it
 * to a few seconds.
 *
 * <p>PostgreSQL, MariaDB and MySQL end the transaction of a process that is paused for 5 s, which
 * frees its lanes and keys. Only if it is paused while it sends a statement does that take longer:
 * {@code net_read_timeout} on MariaDB and MySQL, and {@code transaction_timeout} from PostgreSQL 17
 * on, if that is set.
 */
@SuppressWarnings("exports") // the placement store is for Bowline's own modules
public final class JdbcRetryStore implements RetryStore, AtRisk, PlacementStore.Source {
  private final JdbcTransactionRunner transactions;
  private final PlacementStore placements;

  private JdbcRetryStore(DataSource database) {
    placements = new JdbcBrokerPlacementStore(database);
    transactions =
        new JdbcTransactionRunner(
            database, RetryLaneRows.TABLE, RetryQueueRows.TABLE, RetryMessageRows.TABLE);
  }

  /** A store in this database, which is not used before the first call. */
  public static JdbcRetryStore in(DataSource database) {
    return new JdbcRetryStore(database);
  }

  @Override
  public StoredKeys keys(String topic, String group) {
    return new JdbcRetryKeyAdmin(transactions, topic, group);
  }

  @Override
  public RetryQueues queues(String topic, String group) {
    return new JdbcRetryQueues(transactions, topic, group);
  }

  @Override
  public Set<String> groups(String topic) {
    return transactions.run(
        "Reading the groups of " + RowKey.truncateName(topic) + " in the retry store",
        transaction -> RetryLaneRows.readGroups(transaction, topic));
  }

  /**
   * The store that records which broker the stored retries belong to.
   *
   * @hidden for Bowline's engine
   */
  @Internal
  @Override
  public Optional<PlacementStore> placements() {
    return Optional.of(placements);
  }

  /**
   * The unsafe settings of the database, for health.
   *
   * @hidden for Bowline's engine
   */
  @Internal
  @Override
  public List<String> risks() {
    return transactions.unsafeSettingWarnings();
  }
}
