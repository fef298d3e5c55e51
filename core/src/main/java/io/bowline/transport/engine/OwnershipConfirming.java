// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import java.time.Duration;

/**
 * The capability of a subscription that knows when the broker last treated it as the owner of its
 * lanes. A member that is cut off learns only later that it has lost them. Confined to the polling
 * thread.
 */
public interface OwnershipConfirming {
  /** Whether the broker has done so within this time. It is asked after each poll. */
  boolean wasConfirmedWithin(Duration time);
}
