// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

/**
 * What follows for a consumer if its broker shares each lane among the members of a group.
 *
 * @param waitingMessageStopsQueue whether an unsettled message keeps the later ones of its queue
 *     from all members
 * @param gapDetectionNeedsStore whether lost numbers are detected only with a gap store
 */
public record LaneSharing(boolean waitingMessageStopsQueue, boolean gapDetectionNeedsStore) {
  /** Stands for a consumer that has not joined its group yet. */
  static final LaneSharing UNKNOWN = new LaneSharing(false, false);
}
