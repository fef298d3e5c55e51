// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import java.time.Duration;

/**
 * The time limits of a transaction.
 *
 * @param statementSeconds how long one of Bowline's statements may take
 * @param networkTimeout how long the client waits for a silent database
 * @param idleTimeout how long the database waits for a silent client
 * @param includesApplicationStatements whether statements of the application run in it too, for
 *     which its own limits stay
 */
public record TransactionTimeouts(
    int statementSeconds,
    Duration networkTimeout,
    Duration idleTimeout,
    boolean includesApplicationStatements) {
  /** How long a statement may take, in seconds. */
  public static final int STATEMENT_TIMEOUT_SECONDS = 5;

  /**
   * How long the network may be silent, in seconds. Longer than a statement may take, so that a
   * slow statement fails with its own error.
   */
  public static final int NETWORK_TIMEOUT_SECONDS = 7;

  private static final Duration NETWORK_TIMEOUT = Duration.ofSeconds(NETWORK_TIMEOUT_SECONDS);

  /**
   * The idle timeout is half of a relay's default lease, so that the relay's lanes are unlocked
   * when they expire.
   */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The part of a statement's time for which it may wait for one lock, in percent. It is less than
   * half, since PostgreSQL waits twice for a row: for its place in the queue, and for the holder.
   */
  public static final int LOCK_WAIT_PERCENT = 40;

  /** A message that waits for a lock is reported by its failed calls, so they must be frequent. */
  private static final Duration MAX_LOCK_WAIT = Duration.ofMinutes(1);

  /**
   * How long a handler may wait for one lock. The database must end that wait before the client
   * gives up, since only its error distinguishes a lock from a slow statement.
   */
  public Duration lockWait() {
    Duration part = networkTimeout.multipliedBy(LOCK_WAIT_PERCENT).dividedBy(100);
    return part.compareTo(MAX_LOCK_WAIT) < 0 ? part : MAX_LOCK_WAIT;
  }

  /** The limits of a transaction in which only Bowline's code runs. */
  public static TransactionTimeouts ofStore(int statementSeconds) {
    return new TransactionTimeouts(statementSeconds, NETWORK_TIMEOUT, IDLE_TIMEOUT, false);
  }

  /** The limits of a transaction in which a handler with this timeout runs. */
  public static TransactionTimeouts ofHandler(Duration timeout) {
    Duration network = timeout.compareTo(NETWORK_TIMEOUT) > 0 ? timeout : NETWORK_TIMEOUT;
    return new TransactionTimeouts(STATEMENT_TIMEOUT_SECONDS, network, timeout, true);
  }
}
