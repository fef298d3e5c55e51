// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import java.sql.BatchUpdateException;
import java.sql.SQLException;
import java.sql.SQLIntegrityConstraintViolationException;

/** Keeps the values of a refused statement, such as a message's body, out of its exception. */
final class QuotedValues {
  private static final String NOT_NULL_VIOLATION = "23502";
  private static final String CHECK_VIOLATION = "23514";

  private QuotedValues() {}

  /** Returns the failure, or one with the same codes that quotes no values. */
  static SQLException removeFrom(SQLException failure) {
    // PostgreSQL's driver quotes the statement of a batch, and chains the server's error to it.
    SQLException ofServer =
        failure instanceof BatchUpdateException && failure.getNextException() != null
            ? failure.getNextException()
            : failure;
    String state = ofServer.getSQLState();
    if (!NOT_NULL_VIOLATION.equals(state) && !CHECK_VIOLATION.equals(state)) {
      return ofServer;
    }
    // The server's detail, from the second line on, is the whole row.
    String summary = String.valueOf(ofServer.getMessage()).lines().findFirst().orElse("");
    return new SQLIntegrityConstraintViolationException(summary, state, ofServer.getErrorCode());
  }
}
