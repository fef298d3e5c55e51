// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

final class SqlKeywordScannerTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "commit",
        "COMMIT AND CHAIN",
        "  \n rollback",
        "rollback work",
        "-- all is well\ncommit",
        "/* a */ /* b */ Begin",
        "start transaction",
        "abort",
        "end",
        "set autocommit = 1",
        "set session autocommit=1",
        "set @@autocommit = 1",
        "prepare transaction 'x'"
      })
  void statementsThatEndATransactionAreRecognised(String sql) {
    for (Dialect dialect : Dialects.all()) {
      assertEquals(true, SqlKeywordScanner.endsTransaction(dialect, sql), dialect + ": " + sql);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "--",
        "/* commit",
        "select 'commit'",
        "update beans set left_over = 1 -- commit",
        "rollback to savepoint s",
        "rollback work to s",
        "savepoint s",
        "insert into commits values (1)",
        "commits",
        "{call commit_it()}",
        "(select 1)",
        "set search_path to beans",
        "prepare plan as select 1"
      })
  void otherStatementsDoNotEndATransaction(String sql) {
    for (Dialect dialect : Dialects.all()) {
      assertEquals(false, SqlKeywordScanner.endsTransaction(dialect, sql), dialect + ": " + sql);
    }
  }

  @ParameterizedTest
  @MethodSource("io.bowline.jdbc.engine.sql.vendor.Dialects#all")
  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  void statementsAboutTablesCommitOnTheWayButOnPostgres(Dialect dialect) {
    boolean commits = dialect != Dialects.POSTGRESQL;
    for (String sql : new String[] {"create table t (n int)", "DROP TABLE t", "truncate t"}) {
      assertEquals(commits, SqlKeywordScanner.endsTransaction(dialect, sql), sql);
    }
    assertEquals(
        dialect == Dialects.H2,
        SqlKeywordScanner.endsTransaction(dialect, "create temporary table t (n int)"));
  }

  @Test
  void locksOfTablesCommitOnMariaDb() {
    assertEquals(true, SqlKeywordScanner.endsTransaction(Dialects.MYSQL, "lock tables t write"));
    assertEquals(false, SqlKeywordScanner.endsTransaction(Dialects.POSTGRESQL, "lock table t"));
  }
}
