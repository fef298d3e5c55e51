// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;

/**
 * A transaction cannot get its isolation level any more, since its manager has already run a
 * statement in it. It counts as a conflict, so that it is rolled back and repeated.
 */
public final class TransactionAlreadyOpen extends SQLTransactionRollbackException {
  private static final long serialVersionUID = 1;

  public TransactionAlreadyOpen(SQLException refusal) {
    super(
        "The transaction is repeated with the isolation level set by its manager, which has run a"
            + " statement at its begin",
        "40001",
        refusal);
  }
}
