// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql;

import java.time.Duration;

/**
 * The time limits of a transaction.
 *
 * @param statementSeconds how long one of Bowline's statements may take
 * @param network how long the client waits for a silent database
 * @param idle how long the database waits for a silent client
 * @param shared whether statements of the application run in it too, for which its own limits stay
 */
public record TimeLimits(int statementSeconds, Duration network, Duration idle, boolean shared) {
  private static final Duration NETWORK = Duration.ofSeconds(Transactions.NETWORK_SECONDS);

  /**
   * The idle timeout is half of a relay's default lease, so that the relay's lanes are unlocked
   * when they expire.
   */
  private static final Duration IDLE = Duration.ofSeconds(5);

  /** The limits of a transaction in which only Bowline's code runs. */
  static TimeLimits ofStore(int statementSeconds) {
    return new TimeLimits(statementSeconds, NETWORK, IDLE, false);
  }

  /** The limits of a transaction in which a handler with this timeout runs. */
  public static TimeLimits ofHandler(Duration timeout) {
    Duration network = timeout.compareTo(NETWORK) > 0 ? timeout : NETWORK;
    return new TimeLimits(Transactions.QUERY_SECONDS, network, timeout, true);
  }
}
