// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import java.util.List;

/** Learns what a subscription delivers, on the polling thread and before any handler does. */
public interface ArrivalListener {
  /**
   * The messages of a poll are about to be scheduled.
   *
   * @param lanesAreShared whether other members receive messages of their lanes too
   * @param topicLaneCount how many lanes the topic has
   */
  void onMessagesArrived(
      List<InFlightMessage> messages, boolean lanesAreShared, int topicLaneCount);

  /**
   * A newly added lane has passed its fence, the record at which it waited for an old lane to be
   * finished. Its later messages may have keys that belonged to that old lane.
   */
  void onParentLaneFinished(AssignedLaneState lane, int topicLaneCount);
}
