// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.handling;

/**
 * Logs failures of user code, which may throw when they are printed: that must not affect the
 * message.
 */
public final class SafeLogging {
  private SafeLogging() {}

  public static void run(Runnable logging) {
    try {
      logging.run();
    } catch (RuntimeException | Error failed) {
      // The failure cannot be logged, and the work continues.
    }
  }
}
