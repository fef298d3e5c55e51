// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.connection;

import io.bowline.jdbc.JakartaTransactions;
import io.bowline.jdbc.engine.sql.runner.CallerTransactionGuard;
import jakarta.transaction.Status;
import jakarta.transaction.TransactionManager;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.jta.JtaTransactionManager;

/** Keeps Bowline's own statements out of JTA transactions. Only those need Jakarta's classes. */
public final class JtaDataSourceSupport {
  private JtaDataSourceSupport() {}

  /** With JTA, a data source that suspends the caller's transaction; otherwise the given one. */
  public static DataSource outsideTransactions(
      PlatformTransactionManager manager, DataSource database) {
    if (manager instanceof JtaTransactionManager jta) {
      TransactionManager behind = jta.getTransactionManager();
      if (behind != null) {
        return JakartaTransactions.of(behind, CallerTransactionGuard.unwrapSpringProxy(database))
            .outside();
      }
    }
    return database;
  }

  /** Whether this is the manager of JTA, and the thread is known to have its transaction. */
  static boolean hasActiveJtaTransaction(@Nullable PlatformTransactionManager manager) {
    if (!(manager instanceof JtaTransactionManager jta)) {
      return false;
    }
    try {
      TransactionManager behind = jta.getTransactionManager();
      return behind != null && behind.getStatus() != Status.STATUS_NO_TRANSACTION;
    } catch (Exception _) { // to name Jakarta's exception would load its class
      return false;
    }
  }
}
