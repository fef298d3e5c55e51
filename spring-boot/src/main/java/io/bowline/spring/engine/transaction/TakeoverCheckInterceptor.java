// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.message.Message;
import io.bowline.message.MessageInterceptor;
import javax.sql.DataSource;

/**
 * Reports appends to the {@link JpaConnectionTakeoverGuard}, also those that the application makes
 * directly on the starter's {@code JdbcOutbox}. Changes no message. Thread-safe.
 */
public final class TakeoverCheckInterceptor implements MessageInterceptor {
  private final DataSource database;

  public TakeoverCheckInterceptor(DataSource database) {
    this.database = SpringTransactionConnections.unwrapProxy(database);
  }

  @Override
  public Message intercept(Message message) {
    JpaConnectionTakeoverGuard.checkAppendIfTakenOver(database);
    TransactionAppendState.current().ifPresent(appends -> appends.recordAppend(database));
    return message;
  }
}
