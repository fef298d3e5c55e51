// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/**
 * A {@linkplain Subscription#capability capability} of a subscription whose {@link
 * Subscription#poll(int, java.util.function.IntUnaryOperator, java.time.Duration) poll} keeps the
 * limit of each lane. Without it, the messages of one lane can fill the memory of the consumer and
 * stop all lanes. Confined to the polling thread.
 */
public interface LanePausing {
  /** The number of lanes of the topic, as far as it is known without asking the broker. */
  int laneCount();

  /**
   * Whether a limit of the broker or of this transport keeps further messages of a lane from being
   * delivered until unsettled ones are settled, for example {@link SubscriptionSpec#maxSpan} or the
   * largest prefetch. It is asked about once a second for lanes with unsettled messages, and must
   * not wait. The answer is shown in the consumer's health if one key holds up that lane.
   *
   * @return the limit as a clause, such as {@code its prefetch of 2,000 messages is used up}; empty
   *     if the lane can deliver, and by default
   */
  default Optional<String> laneLimit(int lane) {
    return Optional.empty();
  }

  /**
   * Maps each new lane of a grown topic at whose {@link Fence} this member waits to its parent, the
   * lane that had its keys before. It is asked often, and must not wait. Empty by default.
   */
  default Map<Integer, Integer> fencedLanes() {
    return Map.of();
  }

  /**
   * Whether the broker delivers nothing more of a lane until everything delivered of it is settled.
   * Then settlements are sent at shorter intervals while handlers are quick. Never changes.
   */
  default boolean deliversAfterSettling() {
    return false;
  }

  /**
   * Says how many more messages the handlers can start soon. It is called before each poll of a
   * member that {@linkplain Subscription#holdsLanesAlone shares its lanes}. A transport whose
   * fetches keep messages from other members should fetch no more than these, rounded up to whole
   * batches. Does nothing by default.
   *
   * @param messages at least 0; {@link Integer#MAX_VALUE} for no limit
   */
  default void limitReadAhead(int messages) {}

  /**
   * Says that this member starts no messages for now, because it is paused or closing. A transport
   * whose fetches keep messages from other members should fetch nothing until {@link
   * #resumeFetching}. In the polls that follow, it should also return to the broker what it has not
   * delivered, as far as the order allows. It may be called again, and must not wait. Does nothing
   * by default.
   *
   * @param abandonedLanes the lanes of which this member will accept nothing more, so that their
   *     unsettled deliveries may be returned too
   */
  default void suspendFetching(Set<Integer> abandonedLanes) {}

  /**
   * Ends the effect of {@link #suspendFetching}, if there is one. It is called often, and must not
   * wait. Does nothing by default.
   */
  default void resumeFetching() {}

  /**
   * The most members to which the broker delivers at the same time, where members share lanes. The
   * advice on a backlog names it. It is asked about once a second, and must not wait. Empty if
   * there is no such limit, and by default.
   */
  default OptionalInt maxBusyMembers() {
    return OptionalInt.empty();
  }
}
