// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.id;

import io.bowline.id.WorkerLeases;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcWorkerLeases;
import io.bowline.jdbc.KitDatabases;
import io.bowline.testkit.WorkerLeasesConformance;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Worker ids lent by real databases. */
@ParameterizedClass(name = "{0}")
@MethodSource(KitDatabases.OF_TIER)
final class JdbcWorkerLeasesIT extends WorkerLeasesConformance {
  private final DataSource database;

  JdbcWorkerLeasesIT(KitDatabases kind) {
    database = kind.pooled();
    JdbcSchema.of(database).create();
  }

  @Override
  protected WorkerLeases open(String name) {
    return JdbcWorkerLeases.in(database, name);
  }
}
