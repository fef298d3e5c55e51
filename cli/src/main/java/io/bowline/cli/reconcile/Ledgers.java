// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.gap.GapStore;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.engine.reconcile.InboxRecords;
import io.bowline.jdbc.engine.reconcile.KeptMessages;
import io.bowline.jdbc.engine.reconcile.KeptNumbers;
import javax.sql.DataSource;

/**
 * The tables of the sender and the receiver. Each database keeps one connection open, since a
 * comparison takes thousands of transactions. Confined to one thread.
 */
final class Ledgers implements AutoCloseable {
  final KeptMessages kept;
  final KeptNumbers numbers;
  final InboxRecords inbox;
  final GapStore gaps;
  final boolean sharesDatabase;

  private final HikariDataSource receiver;
  private final HikariDataSource sender;

  /** Opens the tables, without using them yet. The two databases may be the same object. */
  @SuppressWarnings("ReferenceEquality")
  Ledgers(DataSource receiverDatabase, DataSource senderDatabase, ReconcileRequest request) {
    sharesDatabase = receiverDatabase == senderDatabase;
    receiver = keepOneConnection(receiverDatabase);
    sender = sharesDatabase ? receiver : keepOneConnection(senderDatabase);
    kept = new KeptMessages(sender, request.outbox(), request.topic());
    numbers = new KeptNumbers(sender, request.outbox());
    inbox = new InboxRecords(receiver, request.topic(), request.group());
    gaps = JdbcGapStore.in(receiver);
  }

  private static HikariDataSource keepOneConnection(DataSource database) {
    HikariConfig config = new HikariConfig();
    config.setDataSource(database);
    config.setMaximumPoolSize(1);
    config.setInitializationFailTimeout(-1);
    return new HikariDataSource(config);
  }

  DataSource receiverDatabase() {
    return receiver;
  }

  /**
   * By how many milliseconds the receiver's clock is ahead of the sender's. The error of the
   * measurement makes inbox rows look later, so that fewer messages count as safe to resend.
   */
  long measureReceiverLead() {
    return sharesDatabase ? 0 : inbox.queryNowMillis() - kept.queryNowMillis();
  }

  @Override
  public void close() {
    receiver.close();
    sender.close();
  }
}
