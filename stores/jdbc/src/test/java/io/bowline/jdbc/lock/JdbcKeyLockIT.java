// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.lock;

import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.KitDatabases;
import io.bowline.testkit.KeyLockConformance;
import io.bowline.testkit.SeverableLeases;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Locks lent by real databases. */
@ParameterizedClass(name = "{0}")
@MethodSource(KitDatabases.OF_TIER)
final class JdbcKeyLockIT extends KeyLockConformance {
  private final DataSource database;

  JdbcKeyLockIT(KitDatabases kind) {
    database = kind.pooled();
    JdbcSchema.of(database).create();
  }

  @Override
  protected Opened open(String realm, Duration lease) {
    return SeverableLeases.process(JdbcLockLeases.in(database, realm), lease);
  }
}
