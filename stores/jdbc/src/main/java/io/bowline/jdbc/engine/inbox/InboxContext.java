// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * What all attempts of one inbox or version guard share. Thread-safe.
 *
 * @param transactions provides connections
 * @param descriptionInErrors where messages are recorded, for error messages
 * @param duplicateCount how many duplicates were received
 * @param databaseFailureCount how many attempts have failed other than by their handler
 * @param runningHandlers how many handlers are running inside their transactions
 */
record InboxContext(
    JdbcTransactionRunner transactions,
    String descriptionInErrors,
    Duration handlerTimeout,
    LongAdder duplicateCount,
    LongAdder databaseFailureCount,
    AtomicInteger runningHandlers,
    TransactionTimeouts timeouts,
    EarlyCommitDetector earlyCommits) {
  InboxContext(
      JdbcTransactionRunner transactions, String descriptionInErrors, Duration handlerTimeout) {
    this(
        transactions,
        descriptionInErrors,
        handlerTimeout,
        new LongAdder(),
        new LongAdder(),
        new AtomicInteger(),
        TransactionTimeouts.ofHandler(handlerTimeout),
        new EarlyCommitDetector(transactions, descriptionInErrors));
  }

  /** Runs a transaction that needs no table. The first one also checks tables and settings. */
  void probeDatabase() {
    transactions.run("Asking for the time", Transaction::queryNowMillis);
  }
}
