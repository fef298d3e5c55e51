// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.engine.BoundedMap;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** How the calls of an inbox's handlers have begun. Thread-safe. */
final class FirstStatementHistory {
  private static final int MAX_STATEMENTS = 256;

  /** Longer texts are not kept, which bounds the memory. */
  static final int MAX_SQL_CHARS = 16_384;

  /**
   * A handler that takes longer does something else first, such as sending a mail. Without the row
   * it could do so beside a new owner of its message.
   */
  private static final Duration MAX_TIME_TO_STATEMENT = Duration.ofMillis(2);

  /** A suitable call takes one point away. So the points fall if four calls in five are. */
  private static final int POINTS_OF_UNSUITABLE_CALL = 4;

  private static final int MAX_POINTS = 64;

  private enum Result {
    ROWS,
    COUNT,
    REFUSED_IN_SCRIPT
  }

  private final Map<String, Result> resultsBySql = new BoundedMap<>(MAX_STATEMENTS);
  private int points = MAX_POINTS;

  /**
   * Whether a statement returns rows; empty unless it has succeeded by itself. So an error in its
   * syntax never becomes one of a script.
   */
  synchronized Optional<Boolean> findReturnsRows(String sql) {
    return Optional.ofNullable(resultsBySql.get(sql))
        .filter(result -> result != Result.REFUSED_IN_SCRIPT)
        .map(result -> result == Result.ROWS);
  }

  synchronized void recordSuccess(String sql, boolean returnsRows) {
    resultsBySql.putIfAbsent(sql, returnsRows ? Result.ROWS : Result.COUNT);
  }

  synchronized void recordRefusalInScript(String sql) {
    resultsBySql.put(sql, Result.REFUSED_IN_SCRIPT);
  }

  /** Records the first use of a handler's connection, and whether a script could have had it. */
  synchronized void recordFirstUse(boolean fitsScript, long nanosSinceStart) {
    boolean isSuitable = fitsScript && nanosSinceStart <= MAX_TIME_TO_STATEMENT.toNanos();
    points = Math.clamp(points + (isSuitable ? -1L : POINTS_OF_UNSUITABLE_CALL), 0, MAX_POINTS);
  }

  /** Whether most recent calls have begun at once with a statement that fits into a script. */
  synchronized boolean suitsLookAhead() {
    return points < MAX_POINTS / 2;
  }
}
