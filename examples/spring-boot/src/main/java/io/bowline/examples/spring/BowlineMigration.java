// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import io.bowline.jdbc.JdbcSchema;
import javax.sql.DataSource;
import org.flywaydb.core.api.MigrationVersion;
import org.flywaydb.core.api.migration.Context;
import org.flywaydb.core.api.migration.JavaMigration;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/** A repeatable Flyway migration that runs again when an upgrade of Bowline brings new tables. */
@Component
final class BowlineMigration implements JavaMigration {
  private final JdbcSchema schema;

  BowlineMigration(DataSource dataSource) {
    schema = JdbcSchema.of(dataSource);
  }

  @Override
  public void migrate(Context context) {
    schema.create();
  }

  @Override
  public Integer getChecksum() {
    return schema.ddl().hashCode();
  }

  @Override
  public @Nullable MigrationVersion getVersion() {
    return null; // a migration without a version is repeatable
  }

  @Override
  public String getDescription() {
    return "Bowline tables";
  }

  @Override
  public boolean canExecuteInTransaction() {
    return false;
  }
}
