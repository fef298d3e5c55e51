// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.jdbc.Warnings;
import io.bowline.jdbc.engine.deferred.DeferringOutboxAppender;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.message.Message;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.List;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Appends that the commit numbers, on servers, and tables whose rows it cannot move. */
@ParameterizedClass(name = "{0}")
@EnumSource(names = {"POSTGRESQL", "MARIADB"})
final class DeferredAppendsIT extends DeferredAppending {
  private final TestDatabases kind;

  DeferredAppendsIT(TestDatabases kind) {
    super(kind.pooled());
    this.kind = kind;
  }

  /** Uses HikariCP, which closes a connection after some errors. */
  private void assertLocksAtOnceAndWarnsOnce(String reason, String... alterations)
      throws SQLException {
    try (HikariDataSource pool = new HikariDataSource();
        Warnings warnings = new Warnings(DeferringOutboxAppender.class)) {
      pool.setDataSource(kind.empty());
      pool.setMaximumPoolSize(1);
      JdbcSchema.of(pool).only("outbox").create();
      List.of(alterations).forEach(new JdbcTemplate(pool)::execute);
      JdbcOutbox outbox = outboxIn(pool);
      commit(pool, outbox, message("anna", "first"));
      commit(pool, outbox, message("anna", "second"), message("anna", "third"));
      assertEquals(List.of("first:1", "second:2", "third:3"), rowsOf(pool, "anna"));
      assertEquals(1, warnings.count(name + " lock their keys at once"));
      assertTrue(warnings.contain(reason));
    }
  }

  @Test
  void aPartitionedTableLocksAtOnce() throws SQLException {
    assumeTrue(kind == TestDatabases.POSTGRESQL, "only it finds rows by their address");
    assertLocksAtOnceAndWarnsOnce(
        "it is partitioned",
        "alter table bowline_outbox rename to model",
        "create table bowline_outbox (like model including identity) partition by range (id)",
        "create table outbox_rest partition of bowline_outbox default");
  }

  @Test
  void aViewLocksAtOnce() throws SQLException {
    assertLocksAtOnceAndWarnsOnce(
        "view",
        "alter table bowline_outbox rename to shared_outbox",
        "create view bowline_outbox as select * from shared_outbox");
  }

  @Test
  void aRuleForUpdatesLocksAtOnce() throws SQLException {
    assumeTrue(kind == TestDatabases.POSTGRESQL, "only it has rules");
    assertLocksAtOnceAndWarnsOnce(
        "rule",
        "create table audit (id bigint)",
        "create rule audited as on update to bowline_outbox do also insert into audit values (1)");
  }

  @Test
  void anOpenTransactionKeepsItsOrderWhileOthersBeginToLockAtOnce() throws SQLException {
    assumeTrue(kind == TestDatabases.POSTGRESQL, "only it has a search path");
    DataSource database = kind.pooled();
    JdbcOutbox outbox = outboxIn(database);
    try (Warnings warnings = new Warnings(DeferringOutboxAppender.class);
        DeferringTransaction open = new DeferringTransaction(database);
        DeferringTransaction switching = new DeferringTransaction(database);
        DeferringTransaction alsoSwitching = new DeferringTransaction(database)) {
      outbox.append(open.connection, message("anna", "placed"));
      for (DeferringTransaction other : List.of(switching, alsoSwitching)) {
        outbox.append(other.connection, message("bert", "unreachable"));
        JdbcCalls.execute(other.connection, "set local search_path = elsewhere");
      }
      assertThrows(SQLTransactionRollbackException.class, switching::commit);
      assertThrows(SQLTransactionRollbackException.class, alsoSwitching::commit);
      outbox.append(open.connection, message("anna", "paid"));
      open.commit();
      assertEquals(List.of("placed:1", "paid:2"), rowsOf(database, "anna"));
      assertEquals(1, warnings.count(name + " lock their keys at once"));
    }
  }

  @Test
  void aRowThatWasChangedAfterItsAppendInASavepointFailsTheCommit() throws SQLException {
    assumeTrue(kind == TestDatabases.POSTGRESQL, "only it finds rows by their address");
    DataSource database = kind.pooled();
    Message first = message("anna", "first");
    for (List<Message> messages : List.of(List.of(first), List.of(first, message("bert", "b")))) {
      try (DeferringTransaction transaction = new DeferringTransaction(database)) {
        transaction.connection.setSavepoint();
        outboxIn(database).append(transaction.connection, messages);
        JdbcCalls.execute(
            transaction.connection,
            "update bowline_outbox set lane = lane where outbox = '" + name + "'");

        assertThrows(SQLTransactionRollbackException.class, transaction::commit);
      }
    }
  }

  @Test
  void aTriggerThatSwallowsUpdatesLocksAtOnce() throws SQLException {
    assumeTrue(kind == TestDatabases.POSTGRESQL, "only it moves rows by an update");
    assertLocksAtOnceAndWarnsOnce(
        "trigger",
        "create function swallow() returns trigger as 'begin return null; end' language plpgsql",
        "create trigger frozen before update on bowline_outbox for each row"
            + " execute function swallow()");
  }

  private DataSource rewritingBatches() {
    assumeTrue(kind == TestDatabases.MARIADB, "it concerns the drivers of MariaDB and MySQL");
    return new UrlDataSource(kind.server().address() + "&rewriteBatchedStatements=true");
  }

  private static List<Message> orders(int count) {
    return IntStream.range(0, count).mapToObj(at -> message("anna", "m" + at)).toList();
  }

  private static List<String> numberedOrders(int count) {
    return IntStream.range(0, count).mapToObj(at -> "m" + at + ":" + (at + 1)).toList();
  }

  @Test
  void aListIsInsertedInBatches() throws SQLException {
    DataSource database = rewritingBatches();
    assumeTrue(kind.server().address().startsWith("jdbc:mysql"), "MariaDB counts each row");
    try (DeferringTransaction transaction = new DeferringTransaction(database)) {
      outboxIn(database).append(transaction.connection, orders(1_500));
      assertEquals(2, countInserts(transaction.connection));
      transaction.commit();
    }
    assertEquals(numberedOrders(1_500), rowsOf(database, "anna"));
  }

  private static int countInserts(Connection connection) {
    return new JdbcTemplate(new SingleConnectionDataSource(connection, true))
        .query("show session status like 'Com_insert'", (row, _) -> row.getInt(2))
        .getFirst();
  }

  @Test
  void aListIsNumberedWholeAfterTheStepOfIdsHasChanged() throws SQLException {
    DataSource database = rewritingBatches();
    try (DeferringTransaction transaction = new DeferringTransaction(database)) {
      JdbcCalls.execute(transaction.connection, "set auto_increment_increment = 3");
      outboxIn(database).append(transaction.connection, orders(50));
      transaction.commit();
    }
    assertEquals(numberedOrders(50), rowsOf(database, "anna"));
  }
}
