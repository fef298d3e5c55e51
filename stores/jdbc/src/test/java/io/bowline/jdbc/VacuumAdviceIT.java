// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.engine.sql.UnsafeDatabase;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** On PostgreSQL, a large table that is polled needs more frequent vacuums than the default. */
final class VacuumAdviceIT {
  private static final String ADVICE = "Run: alter table bowline_retry_key set (autovacuum";

  @Test
  void aStoreSuggestsThemOnlyForALargeTableWithoutASettingOfItsOwn() throws SQLException {
    try (CountingSession session =
            new CountingSession(TestDatabases.POSTGRESQL, List.of("bowline_retry_key"));
        Warnings warnings = new Warnings(UnsafeDatabase.class)) {
      Runnable start = () -> JdbcRetryStore.in(session.source()).groups("orders");
      start.run();
      session.run("update pg_class set reltuples = 1e6 where oid = 'bowline_retry_key'::regclass");
      session.run("alter table bowline_retry_key set (autovacuum_vacuum_scale_factor = 0)");
      start.run();
      assertEquals(0, warnings.count(ADVICE));
      session.run("alter table bowline_retry_key reset (autovacuum_vacuum_scale_factor)");
      start.run();
      assertEquals(1, warnings.count(ADVICE));
    }
  }
}
