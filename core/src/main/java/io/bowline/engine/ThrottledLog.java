// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs one warning per cause and minute, so that a lasting problem does not fill the log. It keeps
 * 256 causes; beyond that, the oldest may be logged again earlier. Thread-safe.
 */
public final class ThrottledLog {
  /** Ends each of its warnings. A caller that logs by itself appends it to its own format. */
  public static final String NOTICE = " (logged at most once a minute)";

  private static final long INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int MAX_CAUSES = 256;

  private final Logger log;
  private final Map<String, LastWarning> lastLoggedByCause = new BoundedMap<>(MAX_CAUSES);

  /** When a cause was last logged, and how often it has occurred since then and in all. */
  private record LastWarning(long loggedAtNanos, long suppressedCount, long totalCount) {}

  public ThrottledLog(Logger log) {
    this.log = log;
  }

  public ThrottledLog(Class<?> loggerName) {
    this(LoggerFactory.getLogger(loggerName));
  }

  /** Logs a warning whose format stands for its cause. */
  public void warn(String format, @Nullable Object... arguments) {
    warnFor(format, format, arguments);
  }

  /** Logs a warning, unless one with this cause was logged within the last minute. */
  public void warnFor(String cause, String format, @Nullable Object... arguments) {
    if (allows(cause)) {
      log.warn(format + NOTICE, arguments);
    }
  }

  /** Whether the caller is to log this cause now; if so, not again for a minute. */
  public boolean allows(String cause) {
    return countOccurrencesToLog(cause) > 0;
  }

  /**
   * Counts an occurrence of a cause. Returns 0 if it is not to be logged now, and otherwise how
   * often it has occurred since it was last logged, including this time.
   */
  public long countOccurrencesToLog(String cause) {
    return countOccurrencesToLog(cause, System.nanoTime());
  }

  synchronized long countOccurrencesToLog(String cause, long nowNanos) {
    LastWarning last = lastLoggedByCause.get(cause);
    long total = last == null ? 1 : last.totalCount + 1;
    if (last != null && nowNanos - last.loggedAtNanos < INTERVAL_NANOS) {
      lastLoggedByCause.put(
          cause, new LastWarning(last.loggedAtNanos, last.suppressedCount + 1, total));
      return 0;
    }
    lastLoggedByCause.remove(cause);
    lastLoggedByCause.put(cause, new LastWarning(nowNanos, 0, total));
    return last == null ? 1 : last.suppressedCount + 1;
  }

  /**
   * Counts an occurrence of a cause. Returns 0 if it is not to be logged now, and otherwise how
   * often it has occurred in all. The 10th, the 100th and so on are logged too, since the size of a
   * burst that ends within a minute would otherwise never be logged. Causes that find no room share
   * one count, since they would otherwise evict each other and each be logged as new.
   */
  public synchronized long countTotalToLog(String cause) {
    boolean hasRoom =
        lastLoggedByCause.size() < MAX_CAUSES - 1 || lastLoggedByCause.containsKey(cause);
    String counted = hasRoom ? cause : "other causes";
    boolean isDue = allows(counted);
    long total = Objects.requireNonNull(lastLoggedByCause.get(counted)).totalCount;
    return isDue || isPowerOfTen(total) ? total : 0;
  }

  private static boolean isPowerOfTen(long positive) {
    return positive == 1 || (positive % 10 == 0 && isPowerOfTen(positive / 10));
  }
}
