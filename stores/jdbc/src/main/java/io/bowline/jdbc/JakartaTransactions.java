// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.jdbc.engine.jta.JtaDatabase;
import io.bowline.jdbc.engine.jta.JtaOutboxTransactions;
import io.bowline.jdbc.engine.jta.JtaTransactions;
import jakarta.transaction.TransactionManager;
import java.sql.Connection;
import java.time.Duration;
import java.util.Objects;
import javax.sql.DataSource;

/**
 * The Jakarta transactions of a container such as Quarkus, for a {@link JdbcInbox} and a {@link
 * JdbcOutbox}.
 *
 * <pre>{@code
 * JakartaTransactions transactions = JakartaTransactions.of(transactionManager, dataSource);
 * JdbcInbox inbox = JdbcInbox.in(dataSource, "billing").transactions(transactions).open();
 * JdbcOutbox outbox =
 *     JdbcOutbox.in(dataSource, "shop").transactions(transactions);
 * }</pre>
 *
 * <p>An inbox calls its handler in a new transaction, at the isolation level of the data source.
 * JPA and {@code @Transactional} methods join it. Any exception of the handler rolls it back, also
 * a checked one. If the handler returns but the transaction is marked for rollback, the call counts
 * as failed.
 *
 * <p>An outbox {@linkplain JdbcOutbox#append(io.bowline.message.Message) appends} in the
 * transaction of its caller. Its other calls, such as {@link JdbcOutbox#pending}, suspend that
 * transaction and take a second connection.
 *
 * <p>Only this class needs {@code jakarta.transaction-api} 2.0, which the container provides.
 * Thread-safe.
 */
public final class JakartaTransactions implements ManagedTransactions {
  private final JtaDatabase database;
  private final JtaTransactions transactions;

  private JakartaTransactions(JtaDatabase database) {
    this.database = database;
    this.transactions = new JtaTransactions(database);
  }

  /**
   * Adapts a Jakarta transaction manager for an inbox or outbox. The database is not used before
   * the first transaction.
   *
   * @param manager the container's transaction manager
   * @param database the data source of the inbox and the outbox. If its connections do not take
   *     part in the manager's transactions, consumers do not start and appends fail
   */
  @SuppressWarnings("exports") // a caller has the manager, and so requires its module
  public static JakartaTransactions of(TransactionManager manager, DataSource database) {
    return new JakartaTransactions(
        new JtaDatabase(Objects.requireNonNull(manager), Objects.requireNonNull(database)));
  }

  /**
   * A data source for Bowline's other stores, such as locks and id blocks, which commit by
   * themselves. Taking a connection from it suspends the caller's transaction until that connection
   * is closed. Given the container's own data source, those stores refuse calls from within a
   * transaction.
   */
  public DataSource outside() {
    return database.suspendingDataSource();
  }

  JtaOutboxTransactions newOutboxTransactions() {
    return new JtaOutboxTransactions(database);
  }

  /**
   * Runs work in a new transaction and commits it. Any transaction of the caller is suspended
   * meanwhile.
   */
  @Override
  public void run(Duration networkTimeout, Work work) throws Exception {
    transactions.run(networkTimeout, work);
  }

  /**
   * Runs the check just before the commit, after the synchronizations that the work has registered
   * with the transaction.
   */
  @Override
  public void beforeCommit(Connection connection, Work check) throws Exception {
    transactions.beforeCommit(connection, check);
  }

  @Override
  public boolean isConformant() {
    return true;
  }
}
