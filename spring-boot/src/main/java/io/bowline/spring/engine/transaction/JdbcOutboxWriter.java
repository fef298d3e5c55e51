// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.sql.SqlFailureKind;
import io.bowline.message.Message;
import java.sql.Connection;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;

/** Writes to a JDBC outbox with the connection of Spring's transaction. */
public final class JdbcOutboxWriter implements OutboxWriter {
  private static final String DEADLOCK_ADVICE =
      " ended in a deadlock. Append after your changes, with all messages in one list, or set"
          + " bowline.outbox.immediate-appends=false so that a JDBC or JPA manager locks keys at"
          + " the commit";
  private static final String NEW_TABLE_ADVICE =
      " failed, since its tables were created or rebuilt after the transaction's first read. Repeat"
          + " the transaction. If a bean publishes while it starts, give it"
          + " @DependsOn(\"bowlineTables\"), with the beans of your own migrations named first";

  private final JdbcOutbox outbox;
  private final DataSource database;
  private final SpringTransactionConnections connections;

  private interface OutboxOperation<T> {
    T apply(Connection connection, OutboxWriteVerifier appended) throws SQLException;
  }

  public JdbcOutboxWriter(JdbcOutbox outbox, DataSource database) {
    this(outbox, database, null);
  }

  /**
   * Writes to this outbox.
   *
   * @param manager the application's; if it is that of JTA, it saves a probe of each connection
   */
  public JdbcOutboxWriter(
      JdbcOutbox outbox, DataSource database, @Nullable PlatformTransactionManager manager) {
    this.outbox = outbox;
    this.database = SpringTransactionConnections.unwrapProxy(database);
    this.connections =
        new SpringTransactionConnections(
            database, () -> JtaDataSourceSupport.hasActiveJtaTransaction(manager));
  }

  @Override
  public String name() {
    return outbox.name();
  }

  @Override
  public void appendPublishedEvent(Message event) {
    if (TransactionAppendState.isInsideOtherTransaction(database)) {
      String reason =
          "An event for topic %s is not published, since the current transaction is not one of the database of outbox %s. It would be sent or dropped with the enclosing transaction. Publish it there, or append it to the TransactionalOutbox of the database that it belongs to"
              .formatted(event.topic(), outbox.name());
      IllegalStateException refusal = new IllegalStateException(reason);
      preventCommit(refusal);
      throw refusal;
    }
    append(List.of(event), true);
  }

  @Override
  public List<String> append(List<Message> messages) {
    return append(messages, false);
  }

  private List<String> append(List<Message> messages, boolean isPublishedEvent) {
    return changeInTransaction(
        "Appending to",
        (connection, appended) -> {
          TransactionAppendState.current()
              .ifPresent(late -> late.deferIfApplicable(database, connection, isPublishedEvent));
          List<String> ids = outbox.append(connection, messages);
          if (!ids.isEmpty()) {
            appended.recordAppend(messages.get(0), ids.get(0));
          }
          return ids;
        });
  }

  @Override
  public String schedule(Message message, Instant due) {
    return changeInTransaction(
        "Scheduling in",
        (connection, appended) -> {
          String id = outbox.schedule(connection, message, due);
          appended.recordSchedule(id, due);
          return id;
        });
  }

  @Override
  public boolean reschedule(String id, Instant due) {
    return changeInTransaction(
        "Rescheduling in",
        (connection, appended) -> {
          boolean found = outbox.reschedule(connection, id, due);
          if (found) {
            appended.recordSchedule(id, due);
          }
          return found;
        });
  }

  @Override
  public boolean cancel(String id) {
    return changeInTransaction(
        "Cancelling in",
        (connection, appended) -> {
          boolean found = outbox.cancel(connection, id);
          if (found) {
            appended.recordCancellation(id);
          }
          return found;
        });
  }

  @Override
  public void preventCommit(RuntimeException cause) {
    JpaConnectionTakeoverGuard.bindToJpaTransaction(database);
    Connection connection = connections.acquireTransactionConnection();
    try {
      OutboxWriteVerifier.ofCurrentTransaction(outbox, connection)
          .recordFailure(new SQLDataException("Its message was refused", cause));
      JpaConnectionTakeoverGuard.recordWrite(database);
    } finally {
      connections.release(connection);
    }
  }

  private <T> T changeInTransaction(String operation, OutboxOperation<T> change) {
    JpaConnectionTakeoverGuard.bindToJpaTransaction(database);

    Connection connection = connections.acquireTransactionConnection();
    OutboxWriteVerifier appended = OutboxWriteVerifier.ofCurrentTransaction(outbox, connection);

    try {
      checkForTakeover(appended);
      return change.apply(connection, appended);
    } catch (IllegalArgumentException invalid) {
      appended.recordFailure(new SQLDataException("Its arguments were refused", invalid));
      throw invalid;
    } catch (SQLException failure) {
      appended.recordFailure(failure);
      throw OutboxWriteVerifier.translateException(
          operation + " outbox " + outbox.name() + adviceFor(failure), failure);
    } finally {
      connections.release(connection);
    }
  }

  /** The outbox does not make this check itself if it is no bean, or has another data source. */
  private void checkForTakeover(OutboxWriteVerifier appended) {
    try {
      JpaConnectionTakeoverGuard.recordWrite(database);
    } catch (IllegalStateException refusal) {
      appended.recordFailure(new SQLException("The append was refused", refusal));
      throw refusal;
    }
  }

  private static String adviceFor(SQLException failure) {
    if (SqlFailureKind.isDeadlock(failure)) {
      return DEADLOCK_ADVICE;
    }
    return SqlFailureKind.isTableNewerThanSnapshot(failure) ? NEW_TABLE_ADVICE : "";
  }
}
