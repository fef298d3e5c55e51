// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.util.List;
import java.util.Set;

/**
 * A {@linkplain Subscription#capability capability} of a subscription whose broker sends messages
 * ahead of the polls, and may drop one that is returned too often. The consumer then finishes what
 * was sent ahead before it gives up a lane. Confined to the polling thread.
 */
public interface Prefetching {
  /**
   * Reports what the handlers need, so that the prefetch can follow them. It is called before a
   * poll, several times a second.
   *
   * @param hasIdleHandlers whether some handlers have no work; holds until the next call
   * @param starvedLanes the lanes that should deliver more although nothing of them is settled, for
   *     example because their messages wait for a retry; holds for the next poll only
   */
  void reportDemand(boolean hasIdleHandlers, Set<Integer> starvedLanes);

  /**
   * Returns deliveries that the broker has sent ahead, and asks for no more: settlements may wait
   * until the next poll, or until the lanes are given up. Inside {@link LaneListener#revoking}
   * these are the deliveries of the revoked lanes; otherwise those of all lanes, before the
   * subscription is closed. It waits only for deliveries that are on their way, and calls the
   * listener as a poll does.
   *
   * @param max the most deliveries to return; 0 returns none
   * @return deliveries, those of a lane in order; empty if none is left
   */
  List<Delivery> takePrefetched(int max);

  /**
   * Whether the lane's unsettled messages use at most half of its prefetch, so that the consumer
   * can wait before it settles them.
   *
   * @return false by default
   */
  default boolean hasSparePrefetch(int lane) {
    return false;
  }

  /**
   * Whether this member may leave its group for a long time, and return messages that were
   * delivered for the first time. It is asked again and again while the member cannot reach its
   * database, and may wait for the broker.
   *
   * @return false if that could cost messages, as when the broker deletes an unused queue; and by
   *     default
   */
  default boolean mayStayAway() {
    return false;
  }

  /**
   * Whether this member may return its messages, leave its group, and join it again at once. It is
   * asked once after a failover of the consumer's database has lost their effects, and may wait for
   * the broker.
   *
   * @return false if that could cost messages, as under a low delivery limit; by default what
   *     {@link #mayStayAway} returns
   */
  default boolean mayRejoin() {
    return mayStayAway();
  }
}
