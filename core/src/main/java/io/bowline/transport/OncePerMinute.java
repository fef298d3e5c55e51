// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

/**
 * Limits warnings to one per cause and minute.
 *
 * @deprecated internal; use a filter of your logging library
 * @hidden
 */
@Deprecated
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
public final class OncePerMinute {
  private final io.bowline.engine.OncePerMinute engine;

  public OncePerMinute() {
    engine = new io.bowline.engine.OncePerMinute();
  }

  public boolean allows(String cause) {
    return engine.allows(cause);
  }
}
