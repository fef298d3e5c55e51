// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.util.Set;

/**
 * Notified about the lanes of a subscription. Called on the polling thread, from inside {@link
 * Subscription#poll} or {@link Subscription#close}; must not throw.
 */
public interface LaneListener {

  /** Lanes were assigned to this member; their deliveries may follow. */
  void assigned(Set<Integer> lanes);

  /**
   * Lanes are being revoked: they belong to this member until this returns. Finish running
   * handlers, within a limit, and settle their messages. Unsettled ones are redelivered to another
   * member.
   */
  void revoking(Set<Integer> lanes);

  /**
   * Lanes were lost, and another member may already process them: drop what has not started.
   * Settling their deliveries returns false.
   */
  void lost(Set<Integer> lanes);

  /**
   * The broker removed messages that the group had not acknowledged. The consumer logs the loss and
   * reports it like missing numbers. Call it while the lane is assigned if you can, and before any
   * later message of the lane is returned. Does nothing by default.
   */
  default void missed(Loss loss) {}
}
