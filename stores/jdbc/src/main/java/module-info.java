// SPDX-License-Identifier: Apache-2.0
/** Outbox, inbox and the other stores in PostgreSQL, MariaDB, MySQL or H2. */
// The modules named after "to" are compiled later. H2 is an automatic module with a stable name.
@SuppressWarnings({"opens", "module", "requires-automatic"})
module io.bowline.jdbc {
  requires transitive io.bowline.core;
  requires transitive java.sql;
  requires org.slf4j;
  requires static com.h2database;
  requires static jakarta.transaction;

  exports io.bowline.jdbc;
  exports io.bowline.jdbc.engine.deferred to
      io.bowline.spring;
  exports io.bowline.jdbc.engine.find to
      io.bowline.cli;
  exports io.bowline.jdbc.engine.jta to
      io.bowline.spring;
  exports io.bowline.jdbc.engine.repair to
      io.bowline.cli;
  exports io.bowline.jdbc.engine.search to
      io.bowline.cli;
  exports io.bowline.jdbc.engine.sql.dialect to
      io.bowline.spring;
  exports io.bowline.jdbc.engine.sql.driver to
      io.bowline.spring;
  exports io.bowline.jdbc.engine.sql.runner to
      io.bowline.spring;
  exports io.bowline.jdbc.engine.sql.schema to
      io.bowline.spring;
  exports io.bowline.jdbc.engine.sql.transaction to
      io.bowline.spring;
  exports io.bowline.jdbc.engine.sql.vendor to
      io.bowline.spring;
  exports io.bowline.jdbc.engine.sql.vendor.postgresql to
      io.bowline.spring;
  exports io.bowline.jdbc.engine.sql.watch to
      io.bowline.spring;
  exports io.bowline.jdbc.engine.tables to
      io.bowline.cli,
      io.bowline.spring;

  // A folder without classes: the schema files, which migration tools read too.
  opens bowline;
}
