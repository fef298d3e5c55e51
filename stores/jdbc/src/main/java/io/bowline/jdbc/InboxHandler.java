// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.consumer.Unprocessable;
import io.bowline.message.Codec;
import io.bowline.message.Received;
import java.sql.Connection;
import java.util.Objects;

/**
 * Processes one message in the transaction of a {@link JdbcInbox} or {@link JdbcVersionGuard}.
 * Called by several threads, each with its own connection.
 */
@FunctionalInterface
public interface InboxHandler {

  /**
   * Processes a message that was not processed before. When this method returns, its changes on the
   * connection are committed together with the row for the message. When it throws, both are rolled
   * back and the message is retried. Effects outside this connection, such as a call to another
   * service, are not part of the transaction and may happen twice. If the transaction is aborted in
   * favour of another one, this method is called again within the same attempt.
   *
   * <p>If it catches a failure that aborted the transaction, the attempt fails all the same. On
   * PostgreSQL every failed statement does that, unless it is rolled back to a savepoint. To
   * tolerate one, call {@code setSavepoint()} before it and {@code rollback(savepoint)} when it
   * fails. If it catches a deadlock that Bowline cannot see (Spring, {@code unwrap}) while another
   * member commits the same message, its later statements are committed a second time.
   *
   * @param connection valid until this method returns. It has the pool's isolation level if that
   *     prevents lost updates, and otherwise READ COMMITTED. It cannot be committed, rolled back or
   *     closed, but savepoints can be used
   * @throws Unprocessable if retrying cannot help: the message is dead-lettered at once
   * @throws Exception if it failed
   */
  void handle(Received message, Connection connection) throws Exception;

  /**
   * A handler of decoded values. If the codec cannot read the body, the message is dead-lettered at
   * once.
   *
   * <pre>{@code
   * inbox.handler(InboxHandler.typed(codec, (order, message, connection) -> bill(order, connection)))
   * }</pre>
   */
  static <T> InboxHandler typed(Codec<T> codec, Typed<T> work) {
    Objects.requireNonNull(codec);
    Objects.requireNonNull(work);
    return (message, connection) -> work.handle(message.body(codec), message, connection);
  }

  /** Processes the value of one message in the transaction of a {@link JdbcInbox}. */
  @FunctionalInterface
  interface Typed<T> {

    /**
     * Processes a value, under the rules of {@link InboxHandler#handle}.
     *
     * @param message has the key, the origin and the number of this attempt
     * @param connection for all effects; valid until this method returns
     * @throws Unprocessable if retrying cannot help: the message is dead-lettered at once
     * @throws Exception if it failed
     */
    void handle(T value, Received message, Connection connection) throws Exception;
  }
}
