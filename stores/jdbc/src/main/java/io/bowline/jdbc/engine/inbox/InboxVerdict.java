// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.sql.Dialect;
import io.bowline.jdbc.engine.sql.SqlFailure;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;

/**
 * What happens after a transaction of an inbox failed. Repeating it is always safe, because its
 * first statement shows whether it was committed; only the number of repetitions is limited. Pure.
 */
enum InboxVerdict {
  /** Roll back and repeat at once, row and effect. */
  AGAIN,
  /** Keep the message until the database is available again; this uses up no attempt. */
  POSTPONE,
  /** The handler failed: throw its exception. */
  THROW;

  /** How many transactions are begun for one call of the handler. */
  static final int ATTEMPTS = 5;

  /** How long after the first attempt another one may begin: 5 s. */
  static final Duration AGAIN_WITHIN = Duration.ofSeconds(5);

  /**
   * Classes of SQL states that leave the result of a commit open: general errors, interruptions,
   * and faults of the server. Any other names what is wrong with the handler's changes, as found by
   * a deferred constraint or trigger, or by statements that a manager runs at the commit.
   */
  private static final Set<String> UNCERTAIN = Set.of("HY", "S1", "57", "58", "70", "XX");

  /** When the transaction failed. */
  enum Phase {
    /** The data source returned no connection. */
    CONNECT,
    /** Before the handler was called. */
    BEFORE,
    /** In the handler. */
    HANDLER,
    /** During the commit, which may have succeeded. */
    COMMIT
  }

  /**
   * Decides.
   *
   * @param kind what the database's failure says; OTHER if the failure is not one of a database
   * @param attempt the number of the attempt, from 1
   * @param since the begin of the first attempt
   */
  static InboxVerdict of(Phase phase, SqlFailure kind, int attempt, Duration since) {
    boolean more = attempt < ATTEMPTS && since.compareTo(AGAIN_WITHIN) < 0;
    // A broken connection may be noticed late, so there is always a second attempt.
    boolean afterBreak = more || attempt == 1;
    return switch (phase) {
      case CONNECT -> POSTPONE;
      case BEFORE ->
          (kind == SqlFailure.LOST && more) || (kind == SqlFailure.BROKEN && afterBreak)
              ? AGAIN
              : POSTPONE;
      case HANDLER ->
          switch (kind) {
            case LOST -> more ? AGAIN : THROW;
            case BROKEN -> afterBreak ? AGAIN : THROW;
            case UNABLE -> POSTPONE;
            case OTHER -> THROW;
          };
      case COMMIT ->
          switch (kind) {
            case LOST -> more ? AGAIN : THROW;
            case BROKEN -> afterBreak ? AGAIN : POSTPONE;
            case UNABLE -> POSTPONE;
            case OTHER -> THROW;
          };
    };
  }

  /**
   * What a failed commit says. Unless the database refused it because of the handler's changes, it
   * may have succeeded, as after a broken connection.
   */
  static SqlFailure ofCommit(Dialect dialect, SQLException failure) {
    SqlFailure kind = SqlFailure.of(dialect, failure);
    String state = failure.getSQLState();
    boolean refused =
        state != null && state.length() > 1 && !UNCERTAIN.contains(state.substring(0, 2));
    return kind == SqlFailure.OTHER && !refused ? SqlFailure.BROKEN : kind;
  }
}
