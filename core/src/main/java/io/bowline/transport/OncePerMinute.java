// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.Internal;

/**
 * Limits warnings to one per cause and minute.
 *
 * @deprecated internal; use a filter of your logging library
 * @hidden
 */
@Internal
@Deprecated
public final class OncePerMinute {
  private final io.bowline.engine.OncePerMinute delegate;

  public OncePerMinute() {
    delegate = new io.bowline.engine.OncePerMinute();
  }

  public boolean allows(String cause) {
    return delegate.allows(cause);
  }
}
