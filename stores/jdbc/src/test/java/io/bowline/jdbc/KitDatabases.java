// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPgBouncer;
import io.bowline.testkit.servers.LocalPostgres;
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
    return SessionCheck.around(
        this == PGBOUNCER ? Bouncer.POOL : TestDatabases.valueOf(name()).pooled());
  }

  /** Started on first use, and ended with the JVM. */
  private static final class Bouncer {
    static final BrokerServer SERVER = LocalPostgres.startNew();
    static final DataSource POOL =
        TestDatabases.pool(LocalPgBouncer.startNew(SERVER).address(), 60);
  }
}
