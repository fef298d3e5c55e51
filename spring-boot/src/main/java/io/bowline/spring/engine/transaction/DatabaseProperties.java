// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/**
 * The properties {@code bowline.database.*}.
 *
 * @param kind Where outbox, inboxes and gap store are, if the service has both a DataSource and
 *     MongoDB with bowline-store-mongodb. Default: the one that it has.
 * @param routesToReplicas Declares that a routing data source sends all writes to one database, and
 *     only reads to its replicas. Without it, the outbox, the inboxes and the retry store refuse a
 *     routing data source.
 * @param tables Features whose tables create-tables creates, by the names of their scripts, such as
 *     outbox and inbox. Default: all.
 */
@ConfigurationProperties(value = "bowline.database", ignoreUnknownFields = false)
public record DatabaseProperties(
    @Nullable Kind kind,
    @DefaultValue("false") boolean routesToReplicas,
    @DefaultValue List<String> tables) {

  /** The kinds of database. */
  public enum Kind {
    /** The SQL database of the application's DataSource. */
    JDBC,
    /** The database of the MongoTransactionManager. */
    MONGODB
  }

  /** Fails if {@code kind} is MongoDB. It is called only where MongoDB could not be set up. */
  public void requireJdbc() {
    if (kind == Kind.MONGODB) {
      throw new IllegalStateException(
          "bowline.database.kind is mongodb, which needs bowline-store-mongodb, Spring Data MongoDB"
              + " and one bean of type MongoTransactionManager");
    }
  }

  /**
   * Fails if this data source may lead to several databases.
   *
   * @param featureName cannot work then
   * @param advice why, and what to write
   */
  public void requireSingleDatabase(DataSource database, String featureName, String advice) {
    if (mayLeadToSeveralDatabases(database)) {
      throw new IllegalStateException(
          "%s cannot use a routing data source: %s. If it only chooses between one primary and its replicas, set bowline.database.routes-to-replicas=true"
              .formatted(featureName, advice));
    }
  }

  /** Whether a data source routes, and not only between a primary and its replicas. */
  public boolean mayLeadToSeveralDatabases(DataSource database) {
    return !routesToReplicas && isRoutingDataSource(database);
  }

  /** Whether a data source chooses its target by the calling thread, also behind proxies. */
  static boolean isRoutingDataSource(DataSource database) {
    try {
      return database.isWrapperFor(AbstractRoutingDataSource.class);
    } catch (SQLException | UnsupportedOperationException _) {
      return false;
    }
  }
}
