// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.time.Duration;
import java.util.Map;

/**
 * Limits warnings to one per cause and minute, so that a lasting problem does not fill the log. It
 * keeps 256 causes; beyond that, the oldest may be logged again earlier. Thread-safe.
 */
public final class OncePerMinute {
  private static final long PAUSE = Duration.ofMinutes(1).toNanos();
  private static final int MAX_CAUSES = 256;

  private final Map<String, Long> logged = new BoundedMap<>(MAX_CAUSES);

  /** With no warnings yet. */
  public OncePerMinute() {}

  /** Whether to log this cause now; if so, not again for a minute. */
  public boolean allows(String cause) {
    return allows(cause, System.nanoTime());
  }

  /** Whether to log this cause at a moment of {@link System#nanoTime}. */
  synchronized boolean allows(String cause, long now) {
    Long last = logged.get(cause);
    if (last != null && now - last < PAUSE) {
      return false;
    }
    logged.remove(cause);
    logged.put(cause, now);
    return true;
  }
}
