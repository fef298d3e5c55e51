// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import io.bowline.telemetry.engine.Watched;
import org.jspecify.annotations.Nullable;

/**
 * Logs failures of user code, which may throw when they are printed: that must not affect the
 * message.
 */
public final class SafeLogging {
  private SafeLogging() {}

  /**
   * Logs in the scope of an observation, so that the line gets its trace id. Nothing else runs in
   * that scope, or a task that it starts could carry the trace to another message.
   */
  public static void runInScope(@Nullable Watched observation, Runnable logging) {
    run(() -> {
      Watched.Scope scope = observation == null ? () -> {} : observation.openScope();
      try {
        logging.run();
      } finally {
        scope.close();
      }
    });
  }

  public static void run(Runnable logging) {
    try {
      logging.run();
    } catch (RuntimeException | Error _) {
      // The failure cannot be logged, and the work continues.
    }
  }
}
