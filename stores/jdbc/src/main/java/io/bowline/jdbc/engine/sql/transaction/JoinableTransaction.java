// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import io.bowline.engine.store.UnitOfWork;
import java.sql.Connection;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * The transaction of an inbox or a version guard, while its handler runs.
 *
 * @param connection as the handler has it
 */
public record JoinableTransaction(DataSource database, Connection connection, boolean isManaged) {
  /** The transaction of the handler on this thread, if it is one of this data source. */
  public static Optional<JoinableTransaction> find(DataSource database) {
    return UnitOfWork.findResource(JoinableTransaction.class)
        .filter(open -> open.database.equals(database));
  }
}
