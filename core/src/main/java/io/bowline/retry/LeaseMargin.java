// SPDX-License-Identifier: Apache-2.0
package io.bowline.retry;

import io.bowline.engine.Internal;
import java.time.Duration;

/**
 * The part of a lease that its holder may use.
 *
 * @deprecated internal; locks and id generators apply the margin themselves
 * @hidden
 */
@Internal
@Deprecated
public final class LeaseMargin {
  private LeaseMargin() {}

  public static long usableNanos(Duration lease) {
    return io.bowline.engine.LeaseMargin.usableNanos(lease);
  }
}
