// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

import java.time.Duration;

/**
 * What happens after a transaction of an inbox failed. Repeating it is always safe, because its
 * first statement shows whether it was committed; only the number of repetitions is limited. Pure.
 */
public enum InboxFailureAction {
  /** Roll back, and at once repeat both the inbox's row and the handler's work. */
  REPEAT,
  /** Keep the message until the database is available again; this uses up no attempt. */
  POSTPONE,
  /** The handler failed: throw its exception. */
  THROW;

  /**
   * The maximum number of transactions that an inbox tries for one delivery attempt of a message.
   */
  public static final int MAX_ATTEMPTS = 5;

  /** How long after the first attempt another one may begin: 5 s. */
  public static final Duration RETRY_WINDOW = Duration.ofSeconds(5);

  /** The step of an inbox's transaction in which it failed. */
  public enum TransactionPhase {
    /** No database connection could be obtained. */
    CONNECT,
    /** The transaction failed before the handler was called. */
    BEFORE_HANDLER,
    /** The transaction failed in the handler. */
    HANDLER,
    /** The transaction failed during the commit, which may have succeeded. */
    COMMIT
  }

  /** The kind of database failure. */
  public enum DatabaseFailureKind {
    /** The transaction lost against another one: serialization failure, deadlock, lock timeout. */
    CONFLICT,
    /** The connection is broken, or the server is shutting down. */
    CONNECTION_BROKEN,
    /** The database cannot write at all: disk full, read-only. */
    UNABLE_TO_WRITE,
    /** Anything else, including failures that are not those of this database. */
    OTHER
  }

  /**
   * Decides what follows a failed transaction of an inbox.
   *
   * @param attempt the number of the attempt, from 1
   * @param elapsed the time since the first attempt began
   */
  public static InboxFailureAction of(
      TransactionPhase phase, DatabaseFailureKind kind, int attempt, Duration elapsed) {
    boolean more = attempt < MAX_ATTEMPTS && elapsed.compareTo(RETRY_WINDOW) < 0;
    // A broken connection may be noticed late, so there is always a second attempt.
    boolean afterBreak = more || attempt == 1;
    return switch (phase) {
      case CONNECT -> POSTPONE;
      case BEFORE_HANDLER ->
          (kind == DatabaseFailureKind.CONFLICT && more)
                  || (kind == DatabaseFailureKind.CONNECTION_BROKEN && afterBreak)
              ? REPEAT
              : POSTPONE;
      case HANDLER ->
          switch (kind) {
            case CONFLICT -> more ? REPEAT : THROW;
            case CONNECTION_BROKEN -> afterBreak ? REPEAT : THROW;
            case UNABLE_TO_WRITE -> POSTPONE;
            case OTHER -> THROW;
          };
      case COMMIT ->
          switch (kind) {
            case CONFLICT -> more ? REPEAT : THROW;
            case CONNECTION_BROKEN -> afterBreak ? REPEAT : POSTPONE;
            case UNABLE_TO_WRITE -> POSTPONE;
            case OTHER -> THROW;
          };
    };
  }
}
