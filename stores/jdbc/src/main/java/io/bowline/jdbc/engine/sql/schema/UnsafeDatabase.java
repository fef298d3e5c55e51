// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.schema;

import io.bowline.engine.ThrottledLog;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.dialect.UnsafeDatabaseSetting;
import io.bowline.jdbc.engine.sql.driver.JdbcMiddlewareDetector;
import io.bowline.jdbc.engine.sql.driver.JdbcUrlRedactor;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A store refuses a database because of its settings. */
public final class UnsafeDatabase extends IllegalStateException {
  private static final long serialVersionUID = 1;

  /** All stores share the limit on warnings, since a service opens many stores in one database. */
  private static final ThrottledLog THROTTLED_LOG = new ThrottledLog(UnsafeDatabase.class);

  private static final String SHARDING_SPHERE_REFUSAL_MESSAGE =
      "it is reached through ShardingSphere-JDBC, which cannot run Bowline's statements, and whose"
          + " local transactions are not atomic across databases. Give Bowline, and the"
          + " transactions that append or handle messages, the data source of one physical"
          + " database";

  private UnsafeDatabase(String message) {
    super(message);
  }

  /**
   * Checks the libraries between a store and its driver, without running a statement.
   *
   * @throws UnsafeDatabase if no store can work through them
   */
  public static void checkMiddleware(Connection connection) throws SQLException {
    if (JdbcMiddlewareDetector.isShardingSphere(connection)) {
      throw refusalError(connection, List.of(SHARDING_SPHERE_REFUSAL_MESSAGE));
    }
    if (JdbcMiddlewareDetector.hasDruidSqlFirewall(connection)) {
      Optional<String> obstacle =
          Dialects.of(connection.getMetaData()).settingsCheck().findFirewallObstacle(connection);
      if (obstacle.isPresent()) {
        throw refusalError(connection, List.of(obstacle.get()));
      }
    }
  }

  /**
   * Checks the settings that affect these tables, and logs those that are only risks.
   *
   * @return the risks that health reports
   * @throws UnsafeDatabase naming what all of Bowline's tables need, so that one repair is enough
   */
  public static List<String> checkSettings(
      Connection connection, Dialect dialect, List<String> tables) throws SQLException {
    if (tables.isEmpty()) {
      return List.of();
    }
    return refuseOrLog(
        connection,
        dialect.settingsCheck().findUnsafeSettings(new Transaction(connection, dialect)),
        tables);
  }

  /** Checks like {@link #checkSettings}, in a caller's transaction that may not have read yet. */
  public static void checkSettingsWithoutSnapshot(
      Connection connection, Dialect dialect, String table) throws SQLException {
    refuseOrLog(
        connection,
        dialect
            .settingsCheck()
            .findUnsafeSettingsWithoutSnapshot(new Transaction(connection, dialect), table),
        List.of(table));
  }

  private static List<String> refuseOrLog(
      Connection connection, List<UnsafeDatabaseSetting> all, List<String> tables)
      throws SQLException {
    List<UnsafeDatabaseSetting> own =
        all.stream().filter(hazard -> hazard.affectsAny(tables)).toList();
    if (own.stream().anyMatch(UnsafeDatabaseSetting::isFatal)) {
      throw refusalError(
          connection,
          all.stream()
              .filter(UnsafeDatabaseSetting::isFatal)
              .map(UnsafeDatabaseSetting::description)
              .toList());
    }
    List<String> risks = new ArrayList<>();
    for (UnsafeDatabaseSetting risk : own) {
      String verdict =
          risk.severity() == UnsafeDatabaseSetting.Severity.LIMIT ? "has a limit" : "is a risk";
      String text =
          "The database at %s %s: %s"
              .formatted(JdbcUrlRedactor.of(connection), verdict, risk.description());
      THROTTLED_LOG.warnFor(text, "{}", text);
      if (risk.severity() == UnsafeDatabaseSetting.Severity.RISK) {
        risks.add(text + ", and restart this service");
      }
    }
    return List.copyOf(risks);
  }

  public static UnsafeDatabase refusalError(Connection connection, List<String> reasons)
      throws SQLException {
    return new UnsafeDatabase(
        "The database at %s is refused: %s"
            .formatted(JdbcUrlRedactor.of(connection), String.join("; ", reasons)));
  }
}
