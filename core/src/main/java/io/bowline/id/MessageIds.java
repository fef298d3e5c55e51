// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import java.time.Duration;

/**
 * Generates message ids. An id must never repeat, since an inbox would skip the new message: see
 * {@code docs/guides/ids.md}. Thread-safe.
 */
@FunctionalInterface
public interface MessageIds {

  /**
   * Generates an id that no process has used before. An implementation that waits, for a clock or a
   * store, limits its own waits.
   *
   * @throws IdsUnavailable if none can be generated now; a producer then rejects the message
   */
  String next();

  /**
   * As {@link #next()}, with a limit for the wait: producers call this with the time that {@code
   * send} may still block. Implementations that wait should override it.
   */
  default String next(Duration timeout) {
    return next();
  }
}
