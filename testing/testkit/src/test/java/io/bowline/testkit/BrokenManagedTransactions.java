// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.testkit.BrokenKit.CaughtBy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.Nullable;

/** Transaction managers with one defect each, in H2. */
final class BrokenManagedTransactions {
  private BrokenManagedTransactions() {}

  /** The kit on a correct manager, of which a defect overrides a part. */
  abstract static class Simple extends ManagedTransactionsConformance {
    private final JdbcDataSource database = new JdbcDataSource();
    private @Nullable Connection current;
    private boolean marked;

    Simple() {
      database.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    }

    @Override
    protected DataSource database() {
      return database;
    }

    @Override
    protected void run(Work work) throws Exception {
      try (Connection connection = database.getConnection()) {
        current = connection;
        connection.setAutoCommit(false);
        try {
          work.in(connection);
        } catch (Throwable failure) {
          if (rollsBackAfter(failure)) {
            rollback(connection);
          } else {
            connection.commit();
          }
          throw failure;
        }
        if (marked) {
          connection.rollback();
          reportRollback();
        } else {
          commit(connection);
        }
      }
    }

    boolean rollsBackAfter(Throwable failure) {
      return true;
    }

    void reportRollback() {
      throw new IllegalStateException("marked for rollback");
    }

    void rollback(Connection connection) throws SQLException {
      connection.rollback();
    }

    void commit(Connection connection) throws SQLException {
      connection.commit();
    }

    @Override
    protected void insert(String effect) throws SQLException {
      insertOn(Objects.requireNonNull(current), effect);
    }

    static void insertOn(Connection connection, String effect) throws SQLException {
      try (PreparedStatement insert =
          connection.prepareStatement("insert into bowline_kit_effect values (?)")) {
        insert.setString(1, effect);
        insert.executeUpdate();
      }
    }

    @Override
    protected void fail() {
      marked = true;
      throw new IllegalStateException("planned");
    }
  }

  /** As a handler's beans do, when the inbox does not know their manager. */
  @CaughtBy({"anUncheckedExceptionRollsBackEverything", "aCheckedExceptionRollsBackEverything"})
  static final class LeavesOutTheApplication extends Simple {
    @Override
    protected void insert(String effect) throws SQLException {
      try (Connection own = database().getConnection()) {
        insertOn(own, effect);
      }
    }
  }

  /** As a method with {@code @Transactional} does. */
  @CaughtBy("aCheckedExceptionRollsBackEverything")
  static final class CommitsAfterCheckedExceptions extends Simple {
    @Override
    boolean rollsBackAfter(Throwable failure) {
      return failure instanceof RuntimeException || failure instanceof Error;
    }
  }

  @CaughtBy("anErrorRollsBackEverything")
  static final class CommitsAfterErrors extends Simple {
    @Override
    boolean rollsBackAfter(Throwable failure) {
      return failure instanceof Exception;
    }
  }

  /** As Quarkus's {@code @Transactional} does. */
  @CaughtBy("aCaughtExceptionIsCommittedOrReported")
  static final class RollsBackSilently extends Simple {
    @Override
    void reportRollback() {}
  }

  @CaughtBy("workThatReturnsIsCommitted")
  static final class NeverCommits extends Simple {
    @Override
    void commit(Connection connection) {}
  }

  /** As a session of Hibernate does that is closed without a flush. */
  @CaughtBy("workThatReturnsIsCommitted")
  static final class NeverFlushes extends Simple {
    @Override
    protected void insert(String effect) {}
  }

  @CaughtBy({"anUncheckedExceptionRollsBackEverything", "aCheckedExceptionRollsBackEverything"})
  static final class SwallowsExceptions extends Simple {
    @Override
    protected void run(Work work) {
      try {
        super.run(work);
      } catch (Exception _) {
        // the defect
      }
    }
  }

  /** As Hibernate's current session does, unless it is closed. */
  @CaughtBy("theSameThreadWorksAfterABrokenConnection")
  static final class KeepsTheTransactionAfterAFailedRollback extends Simple {
    private boolean active;

    @Override
    protected void run(Work work) throws Exception {
      if (active) {
        throw new IllegalStateException("already active");
      }
      super.run(work);
    }

    @Override
    void rollback(Connection connection) throws SQLException {
      active = true;
      connection.rollback();
      active = false;
    }
  }

  @CaughtBy("theSameThreadWorksAfterABrokenConnection")
  static final class NeverCommitsAfterAFailedCommit extends Simple {
    private boolean committing;

    @Override
    void commit(Connection connection) throws SQLException {
      if (!committing) {
        committing = true;
        connection.commit();
        committing = false;
      }
    }
  }

  @CaughtBy("aCheckedExceptionRollsBackEverything")
  static final class LosesTheCause extends Simple {
    @Override
    @SuppressWarnings("UnusedException") // the defect
    protected void run(Work work) {
      try {
        super.run(work);
      } catch (Exception _) {
        throw new IllegalStateException("failed");
      }
    }
  }
}
