// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.gap;

import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.KitDatabases;
import io.bowline.testkit.GapStoreConformance;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;

/** The kit behind a pooler. */
@Tag("long")
final class PgBouncerGapStoreIT extends GapStoreConformance {
  private final DataSource database = KitDatabases.PGBOUNCER.pooled();

  PgBouncerGapStoreIT() {
    JdbcSchema.of(database).create();
  }

  @Override
  protected GapStore open() {
    return JdbcGapStore.in(database);
  }
}
