// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.JdbcSchema;
import io.bowline.spring.BowlineProperties.CreateTables;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates Bowline's tables at the start, where that is wanted. */
public final class BowlineTableCreator {
  private static final Logger log = LoggerFactory.getLogger(BowlineTableCreator.class);
  private static final String H2_IN_MEMORY_PREFIX = "jdbc:h2:mem:";

  private final CreateTables creationMode;
  private final List<String> featuresToCreate;

  public BowlineTableCreator(CreateTables creationMode, List<String> featuresToCreate) {
    this.featuresToCreate = featuresToCreate;

    this.creationMode = creationMode;
  }

  /** Creates the tables in this database, if the settings ask for that. */
  public void createIfConfigured(DataSource database) {
    if (creationMode == CreateTables.ALWAYS
        || (creationMode == CreateTables.EMBEDDED && isInMemory(database))) {
      JdbcSchema all = JdbcSchema.of(database);
      (featuresToCreate.isEmpty() ? all : all.only(featuresToCreate.toArray(String[]::new)))
          .create();
    }
  }

  /**
   * A database that is unreachable, or a routing data source without a default target, does not
   * count as in memory.
   */
  private static boolean isInMemory(DataSource database) {
    try {
      return SpringTransactionConnections.readJdbcUrl(database).startsWith(H2_IN_MEMORY_PREFIX);
    } catch (SQLException away) {
      log.debug("The database is away at the start", away);
      return false;
    } catch (IllegalStateException noTarget) {
      if (DatabaseProperties.isRoutingDataSource(database)) {
        return false;
      }
      throw noTarget;
    }
  }
}
