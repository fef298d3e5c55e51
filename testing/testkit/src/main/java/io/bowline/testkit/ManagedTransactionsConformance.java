// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests for a {@code ManagedTransactions} of the JDBC stores: the inbox's row and the changes of
 * the application are committed together or not at all, and the caller learns which. They create a
 * table {@code bowline_kit_effect}, with the text column {@code effect}.
 *
 * <pre>{@code
 * final class MyTransactionsIT extends ManagedTransactionsConformance {
 *   @Override
 *   protected DataSource database() {
 *     return pool;
 *   }
 *
 *   @Override
 *   protected void run(Work work) throws Exception {
 *     transactions.run(Duration.ofSeconds(30), work::in);
 *   }
 *
 *   @Override
 *   protected void insert(String effect) {
 *     service.insert(effect);
 *   }
 *
 *   @Override
 *   protected void fail() {
 *     service.fail();
 *   }
 * }
 * }</pre>
 */
public abstract class ManagedTransactionsConformance {
  /**
   * The text of a row that simulates the inbox's row, and is written directly through the
   * connection.
   */
  private final String inboxRowText = "record " + UUID.randomUUID();

  private final String effectRowText = "effect " + UUID.randomUUID();

  /** Lets a subclass run these tests against its transaction manager. */
  protected ManagedTransactionsConformance() {}

  /** Like {@code ManagedTransactions.Work}, which this module does not depend on. */
  @FunctionalInterface
  public interface Work {

    /** Works with the connection of the transaction. */
    void in(Connection connection) throws Exception;
  }

  /** The connection pool, for use outside transactions; the test creates a table in it. */
  protected abstract DataSource database();

  /** Passes the work to the implementation's {@code run}. */
  protected abstract void run(Work work) throws Exception;

  /**
   * Inserts a row with this text into {@code bowline_kit_effect}, in the way that a handler of the
   * application would: through its transactional service, repository or entity manager.
   */
  protected abstract void insert(String effect) throws Exception;

  /**
   * Calls a transactional method of the application that throws a {@link RuntimeException}, and
   * lets the exception propagate.
   */
  protected abstract void fail();

  @BeforeEach
  final void createEffectTable() throws SQLException {
    try (Connection connection = database().getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(
          "create table if not exists bowline_kit_effect (effect varchar(400) not null)");
      if (!connection.getAutoCommit()) {
        connection.commit();
      }
    }
  }

  @Test
  final void workThatReturnsIsCommitted() throws Exception {
    run(this::writeInboxAndEffectRows);

    assertInboxAndEffectRowCounts(1, "after work that returned");
  }

  @Test
  final void anUncheckedExceptionRollsBackEverything() throws SQLException {
    RuntimeException failure = new IllegalStateException("planned");
    assertRolledBack(
        failure,
        connection -> {
          writeInboxAndEffectRows(connection);
          throw failure;
        });
  }

  @Test
  final void aCheckedExceptionRollsBackEverything() throws SQLException {
    Exception failure = new IOException("planned");
    assertRolledBack(
        failure,
        connection -> {
          writeInboxAndEffectRows(connection);
          throw failure;
        });
  }

  @Test
  final void anErrorRollsBackEverything() throws SQLException {
    Error failure = new LinkageError("planned");
    assertRolledBack(
        failure,
        connection -> {
          writeInboxAndEffectRows(connection);
          throw failure;
        });
  }

  /**
   * Checks that work which catches an exception is either committed or reported as failed. Many
   * transaction managers mark the transaction for rollback after a caught exception, and some do
   * not report that.
   */
  @Test
  final void aCaughtExceptionIsCommittedOrReported() throws SQLException {
    AtomicBoolean caught = new AtomicBoolean();
    boolean reported = false;
    try {
      run(connection -> {
        writeInboxAndEffectRows(connection);
        assertThrows(RuntimeException.class, this::fail);
        caught.set(true);
      });
    } catch (Exception _) {
      reported = true;
    }

    assertTrue(caught.get(), "The work did not reach its end");
    assertInboxAndEffectRowCounts(
        reported ? 0 : 1, reported ? "after run threw" : "after run returned normally");
  }

  /**
   * Checks that a transaction whose rollback or commit has failed does not stay on its thread,
   * where it would fail every later message.
   */
  @Test
  final void theSameThreadWorksAfterABrokenConnection() throws SQLException {
    runAndLoseConnection(_ -> {
      throw new SQLException("planned: the connection is broken", "08006");
    });
    assertDoesNotThrow(
        () -> run(this::writeInboxAndEffectRows),
        "The thread's next transaction, after a connection broke before its rollback");
    assertInboxAndEffectRowCounts(1, "after a connection broke before its rollback");

    runAndLoseConnection(_ -> {});
    assertDoesNotThrow(
        () -> run(this::writeInboxAndEffectRows),
        "The thread's next transaction, after a connection broke before its commit");
    assertInboxAndEffectRowCounts(2, "after a connection broke before its commit");
  }

  /**
   * Closes the transaction's connection, so that each later call on it fails. Ending its session at
   * the server would test the pool instead: one that does not validate its connections would hand
   * the broken one to all later tests.
   */
  private void runAndLoseConnection(Work afterwards) {
    AtomicBoolean begun = new AtomicBoolean();
    try {
      run(connection -> {
        begun.set(true);
        connection.close();
        afterwards.in(connection);
      });
    } catch (Exception _) {
      // Not required: a Jakarta transaction keeps its session when a connection is closed.
    }
    assertTrue(begun.get(), "The work was not called");
  }

  private void assertRolledBack(Throwable failure, Work work) throws SQLException {
    Throwable thrown = assertThrows(Throwable.class, () -> run(work), "run hid the failure");

    assertTrue(
        Stream.iterate(thrown, cause -> cause != null, Throwable::getCause)
            .limit(16)
            .anyMatch(failure::equals),
        () -> "The failure of the work is not among the causes of " + thrown);
    assertInboxAndEffectRowCounts(0, "after " + failure);
  }

  private void writeInboxAndEffectRows(Connection connection) throws Exception {
    try (PreparedStatement insert =
        connection.prepareStatement("insert into bowline_kit_effect (effect) values (?)")) {
      insert.setString(1, inboxRowText);
      insert.executeUpdate();
    }
    insert(effectRowText);
  }

  private void assertInboxAndEffectRowCounts(int expected, String situationLabel)
      throws SQLException {
    assertEquals(
        expected,
        countRowsWithText(inboxRowText),
        "Rows written through the connection, " + situationLabel);
    assertEquals(
        expected,
        countRowsWithText(effectRowText),
        "Rows written by the application, " + situationLabel);
  }

  private int countRowsWithText(String text) throws SQLException {
    try (Connection connection = database().getConnection();
        PreparedStatement count =
            connection.prepareStatement(
                "select count(*) from bowline_kit_effect where effect = ?")) {
      count.setString(1, text);
      try (ResultSet row = count.executeQuery()) {
        assertTrue(row.next());
        return row.getInt(1);
      }
    }
  }
}
