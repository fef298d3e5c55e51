// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.scheduled;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.CountingSession;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.Warnings;
import io.bowline.jdbc.engine.sql.schema.UnsafeDatabase;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * On PostgreSQL, a large table of scheduled messages needs more frequent vacuums than the default.
 */
public final class VacuumAdviceIT {
  private static final String TABLE = "bowline_outbox_scheduled";
  public static final String STATEMENT =
      "alter table "
          + TABLE
          + " set (autovacuum_vacuum_scale_factor = 0,"
          + " autovacuum_vacuum_threshold = 5000, vacuum_index_cleanup = on)";
  private static final String ADVICE = "Run: " + STATEMENT;

  @Test
  void aStoreSuggestsThemOnlyForALargeTableWithoutASettingOfItsOwn() throws SQLException {
    try (CountingSession session = new CountingSession(TestDatabases.POSTGRESQL, List.of(TABLE));
        Warnings warnings = new Warnings(UnsafeDatabase.class)) {
      Runnable start = () -> JdbcOutbox.in(session.source(), "shop").scheduling().overdue();
      start.run();
      session.run("update pg_class set reltuples = 1e6 where oid = '" + TABLE + "'::regclass");
      session.run(STATEMENT);
      start.run();
      assertEquals(0, warnings.count(ADVICE));
      session.run("alter table " + TABLE + " reset (autovacuum_vacuum_scale_factor)");
      start.run();
      assertEquals(1, warnings.count(ADVICE));
    }
  }
}
