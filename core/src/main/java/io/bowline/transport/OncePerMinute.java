// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.Internal;
import io.bowline.engine.ThrottledLog;

/**
 * Limits warnings to one per cause and minute.
 *
 * @deprecated internal; use a filter of your logging library
 * @hidden
 */
@Internal
@Deprecated
public final class OncePerMinute {
  private final ThrottledLog delegate;

  public OncePerMinute() {
    delegate = new ThrottledLog(OncePerMinute.class);
  }

  public boolean allows(String cause) {
    return delegate.allows(cause);
  }
}
