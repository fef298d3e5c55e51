// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.databases;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.tables.UnservedTables;
import io.bowline.spring.engine.lifecycle.RelayLifecycle;
import javax.sql.DataSource;

/** The outbox of one of several databases, with its relay. */
public record DatabaseOutbox(
    JdbcOutbox store, RelayLifecycle relay, UnservedTables unservedTables) {
  /** Creates outboxes with the settings of the service. */
  public interface Factory {
    /**
     * Creates the outbox of a database without using the database.
     *
     * @param requireTables throws while the relay must not start
     */
    DatabaseOutbox create(String database, DataSource pool, Runnable requireTables);
  }
}
