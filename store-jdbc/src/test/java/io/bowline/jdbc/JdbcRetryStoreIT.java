// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.retrystore.RetryStore;
import io.bowline.testkit.RetryStoreConformance;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Keys that wait in a database. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class JdbcRetryStoreIT extends RetryStoreConformance {
  private final DataSource database;

  JdbcRetryStoreIT(TestDatabases kind) {
    database = kind.pooled();
    JdbcSchema.of(database).create();
  }

  @Override
  protected RetryStore open() {
    return JdbcRetryStore.in(database);
  }
}
