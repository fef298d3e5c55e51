// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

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
   * The most members to which the broker delivers at the same time, where members share lanes. The
   * advice on a backlog names it. It is asked about once a second, and must not wait. Empty if
   * there is no such limit, and by default.
   */
  default OptionalInt maxBusyMembers() {
    return OptionalInt.empty();
  }
}
