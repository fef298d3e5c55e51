// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.jdbc.engine.sql.BorrowedConnection;
import io.bowline.testkit.engine.store.SessionCheck;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPgBouncer;
import io.bowline.testkit.servers.LocalPostgres;
import java.util.Set;
import java.util.stream.Stream;
import javax.sql.DataSource;

/** The set-ups on which the kits of the stores run. */
enum KitDatabases {
  POSTGRESQL,
  MARIADB,
  H2,
  /** In the long tier only. */
  PGBOUNCER;

  /** For {@code @MethodSource}. */
  static final String OF_TIER = "io.bowline.jdbc.KitDatabases#ofTier";

  static Stream<KitDatabases> ofTier() {
    return Stream.of(values())
        .filter(kind -> kind != PGBOUNCER || Boolean.getBoolean("bowline.long"));
  }

  /** A shared pool, with a {@link SessionCheck} around every call. */
  DataSource pooled() {
    return checked(this == PGBOUNCER ? Bouncer.POOL : TestDatabases.valueOf(name()).pooled());
  }

  /** Checks the connections that stores return, and not those of the test. */
  static DataSource checked(DataSource database) {
    Set<String> borrowers = Set.of(BorrowedConnection.class.getName(), JdbcSchema.class.getName());
    return new SessionCheck(
            () ->
                StackWalker.getInstance()
                    .walk(
                        frames ->
                            frames.anyMatch(frame -> borrowers.contains(frame.getClassName()))))
        .around(database);
  }

  /** Started on first use, and ended with the JVM. */
  private static final class Bouncer {
    static final BrokerServer SERVER = LocalPostgres.startNew();
    static final DataSource POOL =
        TestDatabases.pool(LocalPgBouncer.startNew(SERVER).address(), 60);
  }
}
