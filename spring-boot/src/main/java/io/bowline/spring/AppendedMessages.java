// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.jdbc.support.SQLExceptionTranslator;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The appends of one transaction of Spring to one outbox. Fails the commit if they would not be
 * part of it, and notifies the relay after it. The first message stands for all: whatever rolls
 * back the transaction after a later one removes it too. For the thread of the transaction.
 */
final class AppendedMessages implements TransactionSynchronization {
  private static final SQLExceptionTranslator TRANSLATOR = new SQLExceptionSubclassTranslator();

  private final JdbcOutbox outbox;
  private final Connection connection;
  private final Event<Appended> first = new Event<>();
  private final Event<SQLException> failure = new Event<>();

  private record Appended(Message message, String id) {}

  /** The first event of a kind that no rollback to a savepoint of Spring has undone. */
  private static final class Event<T> {
    private final Set<Object> laterSavepoints = Collections.newSetFromMap(new IdentityHashMap<>());
    private @Nullable T value;

    void occurred(T one) {
      if (value == null) {
        value = one;
        laterSavepoints.clear();
      }
    }

    void savepoint(Object savepoint) {
      laterSavepoints.add(savepoint);
    }

    void rolledBackTo(Object savepoint) {
      if (!laterSavepoints.contains(savepoint)) {
        value = null;
      }
    }
  }

  private AppendedMessages(JdbcOutbox outbox, Connection connection) {
    this.outbox = outbox;
    this.connection = connection;
  }

  /** Those of the current transaction, which has this connection. */
  static AppendedMessages current(JdbcOutbox outbox, Connection connection) {
    for (Object one : TransactionSynchronizationManager.getSynchronizations()) {
      if (one instanceof AppendedMessages known && known.outbox == outbox) {
        return known;
      }
    }
    AppendedMessages appended = new AppendedMessages(outbox, connection);
    TransactionSynchronizationManager.registerSynchronization(appended);
    return appended;
  }

  void add(Message message, String id) {
    first.occurred(new Appended(message, id));
  }

  void failed(SQLException thrown) {
    failure.occurred(thrown);
  }

  @Override
  public void savepoint(Object savepoint) {
    first.savepoint(savepoint);
    failure.savepoint(savepoint);
  }

  @Override
  public void savepointRollback(Object savepoint) {
    first.rolledBackTo(savepoint);
    failure.rolledBackTo(savepoint);
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    try {
      if (failure.value != null) {
        throw new SQLTransactionRollbackException(
            "An append failed, but the exception was caught, so the change would be committed"
                + " without its message. Let the exception propagate, or append with propagation"
                + " NESTED, which rolls back to a savepoint",
            "40000",
            failure.value);
      }
      if (first.value != null && !SpringTransactions.isInInbox()) {
        outbox.verify(connection, first.value.message, first.value.id);
      }
    } catch (SQLException refused) {
      throw translated("Committing messages of outbox " + outbox.name(), refused);
    }
  }

  @Override
  public void afterCommit() {
    outbox.wake();
  }

  static DataAccessException translated(String task, SQLException failure) {
    DataAccessException known = TRANSLATOR.translate(task, null, failure);
    return known == null ? new UncategorizedSQLException(task, null, failure) : known;
  }
}
