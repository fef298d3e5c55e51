// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.sql.runner.CallerTransactionGuard;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.message.Message;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.PlatformTransactionManager;

/** Writes to a JDBC outbox with the connection of Spring's transaction. */
public final class JdbcOutboxWriter implements OutboxWriter {
  private static final String DEADLOCK_ADVICE =
      " ended in a deadlock, since it locks its key at once. Append after your changes, or remove"
          + " the cause, such as bowline.outbox.immediate-appends=true, as"
          + " docs/reference/appends.md describes";

  private final String name;
  private final OutboxFinder outboxes;
  private final DataSource database;
  private final SpringTransactionConnections connections;

  /** Finds the outbox of the database that a transaction is connected to. */
  public interface OutboxFinder {
    JdbcOutbox findOutbox(Connection connection) throws SQLException;
  }

  private interface OutboxOperation<T> {
    T apply(JdbcOutbox outbox, Connection connection) throws SQLException;
  }

  /**
   * Writes to the outboxes with this name.
   *
   * @param manager the application's; if it is that of JTA, it saves a probe of each connection
   */
  public JdbcOutboxWriter(
      String name,
      OutboxFinder outboxes,
      DataSource database,
      @Nullable PlatformTransactionManager manager) {
    this.name = name;
    this.outboxes = outboxes;
    this.database = CallerTransactionGuard.unwrapSpringProxy(database);
    this.connections = new SpringTransactionConnections(database, manager);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public String appendPublishedEvent(Message event) {
    if (TrackedTransaction.isInsideOtherTransaction(database)) {
      String reason =
          "An event for topic %s is not published, since the current transaction is not one of the database of outbox %s. It would be sent or dropped with the enclosing transaction. Publish it there, or append it to the TransactionalOutbox of the database that it belongs to"
              .formatted(event.topic(), name);
      IllegalStateException refusal = new IllegalStateException(reason);
      preventCommit(refusal);
      throw refusal;
    }
    return append(List.of(event)).getFirst();
  }

  @Override
  public List<String> append(List<Message> messages) {
    return changeInTransaction(
        "Appending to",
        (outbox, connection) -> {
          List<String> ids = outbox.append(connection, messages);
          if (!ids.isEmpty()) {
            recordWrites(
                outbox,
                new OutboxWrites(connection, messages.getFirst().id(ids.getFirst()), Map.of()));
          }
          return ids;
        });
  }

  @Override
  public List<String> schedule(List<Message> messages, Instant due) {
    return changeInTransaction(
        "Scheduling in",
        (outbox, connection) -> {
          List<String> ids = outbox.schedule(connection, messages, due);
          ids.forEach(id -> recordWrites(outbox, OutboxWrites.ofDueTime(connection, id, due)));
          return ids;
        });
  }

  @Override
  public boolean reschedule(String id, Instant due) {
    return changeInTransaction(
        "Rescheduling in",
        (outbox, connection) -> {
          boolean found = outbox.reschedule(connection, id, due);
          if (found) {
            recordWrites(outbox, OutboxWrites.ofDueTime(connection, id, due));
          }
          return found;
        });
  }

  @Override
  public boolean cancel(String id) {
    return changeInTransaction(
        "Cancelling in",
        (outbox, connection) -> {
          boolean found = outbox.cancel(connection, id);
          if (found) {
            recordWrites(outbox, OutboxWrites.ofDueTime(connection, id, null));
          }
          return found;
        });
  }

  @Override
  public void preventCommit(RuntimeException cause) {
    if (!TrackedTransaction.hasCurrentEnded()) {
      forbidCommit(cause);
      TrackedTransaction.guardWrite(database);
    }
  }

  private <T> T changeInTransaction(String operation, OutboxOperation<T> change) {
    if (TrackedTransaction.hasCurrentEnded()) {
      return changeAfterEnd(operation, change);
    }
    Connection connection = null;
    try {
      // The outbox does not make this check itself if it is no bean, or has another data source.
      TrackedTransaction.guardWrite(database);
      connection = connections.acquireTransactionConnection();
      return change.apply(outboxes.findOutbox(connection), connection);
    } catch (RuntimeException refusal) {
      forbidCommit(refusal);
      throw refusal;
    } catch (SQLException failure) {
      forbidCommit(failure);
      String advice = SqlFailureClassifier.isDeadlock(failure) ? DEADLOCK_ADVICE : "";
      throw SpringTransactionConnections.translateException(
          operation + " outbox " + name + advice, failure);
    } finally {
      connections.release(connection);
    }
  }

  private <T> T changeAfterEnd(String operation, OutboxOperation<T> change) {
    List<JdbcOutbox> changed = new ArrayList<>(1);
    try {
      T result =
          FollowUpTransaction.run(
              name,
              database,
              connection -> {
                changed.add(outboxes.findOutbox(connection));
                return change.apply(changed.getFirst(), connection);
              });
      changed.forEach(JdbcOutbox::wake);
      return result;
    } catch (SQLException failure) {
      throw SpringTransactionConnections.translateException(operation + " outbox " + name, failure);
    }
  }

  private static void recordWrites(JdbcOutbox outbox, OutboxWrites writes) {
    if (!TrackedTransaction.hasCurrentEnded()) {
      TrackedTransaction.current().recordWrites(outbox, writes);
    }
  }

  private static void forbidCommit(Exception cause) {
    TrackedTransaction.current().unit().forbidCommit(cause);
  }
}
