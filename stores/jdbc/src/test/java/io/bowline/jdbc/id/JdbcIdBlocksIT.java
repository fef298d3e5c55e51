// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.id;

import io.bowline.id.IdBlocks;
import io.bowline.jdbc.JdbcIdBlocks;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.KitDatabases;
import io.bowline.testkit.IdBlocksConformance;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Numbers of counters of real databases. */
@ParameterizedClass(name = "{0}")
@MethodSource(KitDatabases.OF_TIER)
final class JdbcIdBlocksIT extends IdBlocksConformance {
  private final DataSource database;

  JdbcIdBlocksIT(KitDatabases kind) {
    database = kind.pooled();
    JdbcSchema.of(database).create();
  }

  @Override
  protected IdBlocks open(String counter) {
    return JdbcIdBlocks.counter(database, counter);
  }
}
