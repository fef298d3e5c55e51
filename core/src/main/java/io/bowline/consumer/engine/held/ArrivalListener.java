// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

import java.util.List;

/** Learns what a subscription delivers, on the polling thread and before any handler does. */
public interface ArrivalListener {
  /**
   * The messages of a poll are about to be scheduled.
   *
   * @param shared whether other members receive messages of their lanes too
   * @param topicLaneCount how many lanes the topic has
   */
  void onMessagesArrived(List<InFlightMessage> messages, boolean shared, int topicLaneCount);

  /** The later messages of this lane may have keys that were in its parent before. */
  void onFencePassed(LaneMessages lane, int topicLaneCount);
}
