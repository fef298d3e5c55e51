// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.gap;

import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.jdbc.engine.sql.runner.LockWaitTimeout;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a query also return a name for the server that runs it, until the database refuses that.
 * Thread-safe.
 */
public final class ServerNameQuery {
  private static final Logger log = LoggerFactory.getLogger(ServerNameQuery.class);

  private volatile boolean isRefused;

  private static final class Refused extends RuntimeException {
    private static final long serialVersionUID = 1;

    Refused(SQLException cause) {
      super(cause);
    }
  }

  /** The column to select; empty if the database has none, or has refused it. */
  public Optional<String> column(Transaction transaction) {
    return isRefused ? Optional.empty() : transaction.dialect().serverNameSql();
  }

  /** Makes {@link #runOrFallBack} fall back, if the column may be why its query has failed. */
  public void throwIfRefused(Transaction transaction, SQLException failure) {
    if (mayBeRefusal(transaction, failure)) {
      throw new Refused(failure);
    }
  }

  /** Whether a statement may have failed only because it asked for the server. */
  public static boolean mayBeRefusal(Transaction transaction, SQLException failure) {
    return transaction.dialect().errors().classify(failure) == DatabaseFailureKind.OTHER
        && !LockWaitTimeout.isCancelledStatement(failure);
  }

  /**
   * Runs a transaction that selects the column. If that is refused and the same work succeeds
   * without the column, it is not selected again.
   */
  public <T> T runOrFallBack(Supplier<T> withColumn, Supplier<T> withoutColumn) {
    try {
      return withColumn.get();
    } catch (Refused refusal) {
      T result = withoutColumn.get();
      isRefused = true;
      log.info(
          "The database of a gap store does not say which server answers, so a failover that"
              + " loses only its last commits is not noticed: {}",
          refusal.getMessage());
      return result;
    }
  }
}
