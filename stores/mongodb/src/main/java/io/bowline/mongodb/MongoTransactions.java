// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import com.mongodb.client.ClientSession;
import io.bowline.engine.Internal;
import io.bowline.mongodb.engine.client.MongoTransactionRunner;
import java.time.Duration;

/**
 * A transaction manager, such as Spring's, that begins and ends the transactions of a {@link
 * MongoInbox}. Thread-safe.
 */
@FunctionalInterface
public interface MongoTransactions {
  /**
   * Runs work in a new transaction with the write concern majority, and commits it. It must abort
   * after any exception of the work, and throw whenever it has not committed.
   */
  void run(Work work) throws Exception;

  /**
   * Gives a timeout to the transaction that a manager has just begun, and returns a view of its
   * session that repeats a commit without an answer.
   *
   * @hidden for Bowline's engine
   */
  @Internal
  static ClientSession adopt(ClientSession session, Duration timeout) {
    MongoTransactionRunner.restartWithTimeout(session, timeout);
    return MongoTransactionRunner.withCommitRetries(session);
  }

  /** The work of one transaction. */
  @FunctionalInterface
  interface Work {
    /** Works with the session of the transaction. */
    void in(ClientSession session) throws Exception;
  }
}
