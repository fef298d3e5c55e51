// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import io.bowline.jdbc.OutboxFull;
import io.bowline.producer.SendException;
import io.bowline.spring.engine.transaction.connection.JpaConnectionTakeoverGuard.Separation;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import org.springframework.dao.InvalidDataAccessApiUsageException;

/** Explains to the caller of a commit that an exception in its transaction was caught. */
final class CaughtRefusals {
  private static final String FULL_OUTBOX_ADVICE =
      ", or have a full outbox accept messages with bowline.outbox.warn-when-full=true";

  private CaughtRefusals() {}

  static RuntimeException toCommitFailure(Exception cause) {
    if (cause instanceof Separation separation) {
      return separation.toFailure();
    }
    if (cause instanceof RuntimeException explained
        && (!TransactionTracker.HAS_JDBC
            || cause instanceof SendException
            || cause instanceof InvalidDataAccessApiUsageException)) {
      return explained;
    }
    SQLException caught =
        new SQLTransactionRollbackException(
            "An append, a send or a change of a scheduled message failed, but the exception was"
                + " caught, so the change would be committed without its message. Let the exception"
                + " propagate"
                + (cause instanceof OutboxFull ? FULL_OUTBOX_ADVICE : ""),
            "40000",
            cause instanceof SQLException ? cause : new SQLDataException("It was refused", cause));
    return SpringTransactionConnections.translateException("Committing messages", caught);
  }
}
