// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.databases;

import io.bowline.jdbc.engine.sql.DatabaseAddress;
import io.bowline.message.Message;
import io.bowline.spring.engine.transaction.append.OutboxWriter;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Writes to the outbox of the database that the current transaction is connected to.
 *
 * @param commitPreventingWriter a writer on the routing data source, which is used only to prevent
 *     commits
 */
public record DatabaseRoutingOutboxWriter(
    RoutedDatabaseRegistry databases,
    SpringTransactionConnections connections,
    OutboxWriter commitPreventingWriter)
    implements OutboxWriter {
  @Override
  public String name() {
    return commitPreventingWriter.name();
  }

  @Override
  public List<String> append(List<Message> messages) {
    return writerOfCurrentTransaction().append(messages);
  }

  @Override
  public void appendPublishedEvent(Message event) {
    writerOfCurrentTransaction().appendPublishedEvent(event);
  }

  @Override
  public String schedule(Message message, Instant due) {
    return writerOfCurrentTransaction().schedule(message, due);
  }

  @Override
  public boolean reschedule(String id, Instant due) {
    return writerOfCurrentTransaction().reschedule(id, due);
  }

  @Override
  public boolean cancel(String id) {
    return writerOfCurrentTransaction().cancel(id);
  }

  @Override
  public void preventCommit(RuntimeException cause) {
    commitPreventingWriter.preventCommit(cause);
  }

  private OutboxWriter writerOfCurrentTransaction() {
    Connection connection = connections.acquireTransactionConnection();
    RuntimeException refusal;
    try {
      DatabaseAddress address = DatabaseAddress.of(connection);
      Optional<DatabaseOutbox> outbox =
          databases.findOrAwaitByAddress(address).flatMap(RoutedDatabase::outbox);
      if (outbox.isPresent()) {
        return outbox.get().writer();
      }
      refusal =
          new IllegalStateException(
              "Nothing was written to outbox %s, since no relay serves the database of this transaction: %s. Select a database before the transaction begins, and list it in BowlineDatabases. If it is listed, its health says why it cannot be used"
                  .formatted(name(), address));
    } catch (SQLException failure) {
      refusal =
          SpringTransactionConnections.translateException(
              "Finding the database of outbox " + name(), failure);
    } finally {
      connections.release(connection);
    }
    preventCommit(refusal);
    throw refusal;
  }
}
