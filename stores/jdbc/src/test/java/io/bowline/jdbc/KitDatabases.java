// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.jdbc.engine.sql.runner.BorrowedConnection;
import io.bowline.jdbc.tables.History;
import io.bowline.testkit.engine.store.SqlSessionStateCheck;
import io.bowline.testkit.servers.LocalPgBouncer;
import io.bowline.testkit.servers.LocalPostgres;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** The set-ups on which the kits of the stores run. */
public enum KitDatabases {
  POSTGRESQL,
  MARIADB,
  H2,
  /** This and the following ones are in the long tier only. */
  PGBOUNCER,
  /** With the {@link History} of a year. */
  AGED_POSTGRESQL,
  AGED_MARIADB;

  private static final Map<TestDatabases, DataSource> AGED = new ConcurrentHashMap<>();
  private static @Nullable DataSource bounced;

  /** For {@code @MethodSource}. */
  public static final String OF_TIER = "io.bowline.jdbc.KitDatabases#ofTier";

  static Stream<KitDatabases> ofTier() {
    return Stream.of(values())
        .filter(kind -> kind.compareTo(PGBOUNCER) < 0 || Boolean.getBoolean("bowline.long"));
  }

  /** A shared pool, with a {@link SqlSessionStateCheck} around every call. */
  public DataSource pooled() {
    return checked(
        switch (this) {
          case PGBOUNCER -> bounced();
          case AGED_POSTGRESQL ->
              AGED.computeIfAbsent(TestDatabases.POSTGRESQL, KitDatabases::aged);
          case AGED_MARIADB -> AGED.computeIfAbsent(TestDatabases.MARIADB, KitDatabases::aged);
          default -> TestDatabases.valueOf(name()).pooled();
        });
  }

  private static DataSource aged(TestDatabases kind) {
    try {
      DataSource database = TestDatabases.pool(((UrlDataSource) kind.empty()).url(), 60);
      JdbcSchema.of(database).create();
      History.add(database, 0, 20 * History.UNIT);
      return database;
    } catch (SQLException failure) {
      throw new IllegalStateException("Cannot fill the tables of " + kind, failure);
    }
  }

  /** Checks the connections that stores return, and not those of the test. */
  public static DataSource checked(DataSource database) {
    Set<String> borrowers = Set.of(BorrowedConnection.class.getName(), JdbcSchema.class.getName());
    return new SqlSessionStateCheck(() ->
        StackWalker.getInstance()
            .walk(frames -> frames.anyMatch(frame -> borrowers.contains(frame.getClassName()))))
        .wrap(database);
  }

  /** Started on first use, and ended with the JVM. */
  private static synchronized DataSource bounced() {
    if (bounced == null) {
      bounced = TestDatabases.pool(LocalPgBouncer.startNew(LocalPostgres.startNew()).address(), 60);
    }
    return bounced;
  }
}
