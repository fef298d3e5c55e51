// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.jdbc.ManagedTransactions;
import io.bowline.spring.engine.transaction.inbox.PlatformTransactionRunner;
import java.sql.Connection;
import java.time.Duration;
import javax.sql.DataSource;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Transactions of a {@link io.bowline.jdbc.JdbcInbox} that Spring manages: {@code JdbcTemplate},
 * {@code @Transactional} services and JPA that a handler calls are part of them.
 *
 * <pre>{@code
 * JdbcInbox inbox = JdbcInbox.in(dataSource, "bean-service").transactions(transactions).open();
 * bowline.consumer("beans.deduct", "bean-service")
 *     .start(inbox.handler((message, connection) -> beans.deduct(message.text())));
 * }</pre>
 *
 * <p>What runs with {@code REQUIRES_NEW}, which is logged at WARN, on another thread or in another
 * database is not part of them, and may happen more than once. Thread-safe.
 */
public final class SpringTransactions implements ManagedTransactions {
  private final PlatformTransactionRunner delegate;

  private SpringTransactions(PlatformTransactionRunner delegate) {
    this.delegate = delegate;
  }

  /**
   * New transactions of this manager, for an inbox.
   *
   * @param database that of the inbox; the manager's transactions are in it
   */
  public static SpringTransactions ofInbox(
      PlatformTransactionManager manager, DataSource database) {
    return new SpringTransactions(PlatformTransactionRunner.ofInbox(manager, database));
  }

  /** Returns the engine behind {@code SpringTransactions}, and any other transactions unchanged. */
  static ManagedTransactions unwrap(ManagedTransactions given) {
    return given instanceof SpringTransactions spring ? spring.delegate : given;
  }

  @Override
  public void run(Duration networkTimeout, Work work) throws Exception {
    delegate.run(networkTimeout, work);
  }

  @Override
  public boolean isConformant() {
    return true;
  }

  /**
   * For an inbox the check runs after the handler's own callbacks, such as event listeners of phase
   * {@code BEFORE_COMMIT}, and after JPA has written its changes, so that their failure is not
   * taken for one of the commit. A transaction that may be the caller's is checked at once.
   */
  @Override
  public void beforeCommit(Connection connection, Work check) throws Exception {
    delegate.beforeCommit(connection, check);
  }

  /**
   * Does nothing in a transaction that the caller declared read-only: its server may well write.
   */
  @Override
  public void afterRollback(Runnable step) {
    delegate.afterRollback(step);
  }

  /** Runs the step before other callbacks, while the network timeout of an inbox still applies. */
  @Override
  public void afterCompletion(Runnable step) {
    delegate.afterCompletion(step);
  }
}
