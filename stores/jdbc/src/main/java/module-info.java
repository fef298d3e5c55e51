// SPDX-License-Identifier: Apache-2.0
/** Outbox, inbox and the other stores in PostgreSQL, MariaDB, MySQL or H2. */
@SuppressWarnings("opens")
module io.bowline.jdbc {
  requires transitive io.bowline.core;
  requires transitive java.sql;
  requires org.slf4j;

  exports io.bowline.jdbc;

  // A folder without classes: the schema files, which migration tools read too.
  opens bowline;
}
