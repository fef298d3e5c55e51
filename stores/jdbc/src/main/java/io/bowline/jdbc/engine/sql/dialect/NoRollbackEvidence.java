// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import java.sql.SQLException;

/** Something in the database that disappears if the transaction is rolled back. */
public interface NoRollbackEvidence {
  /** Evidence that never exists, and so proves nothing. */
  NoRollbackEvidence NONE = () -> false;

  /** Whether the evidence still exists in the database. May be called only once. */
  boolean exists() throws SQLException;

  /** Combines two pieces of evidence; the other one is checked only if this one is missing. */
  default NoRollbackEvidence or(NoRollbackEvidence other) {
    return () -> exists() || other.exists();
  }
}
