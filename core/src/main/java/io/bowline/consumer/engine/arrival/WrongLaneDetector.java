// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.message.Lanes;
import io.bowline.message.Received;
import io.bowline.transport.Delivery;
import io.bowline.transport.Subscription;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Reports messages that a producer sent to their key's old lane after the topic had finished
 * growing to more lanes. Best effort: a member learns of that end only if it receives the lane's
 * final seal, a control record. Confined to the polling thread.
 */
public final class WrongLaneDetector {

  /**
   * The topic's new number of lanes, for each lane in which a final seal record has announced that
   * the topic has finished growing.
   */
  private final Map<Integer, Integer> laneCountBySealedLane = new HashMap<>();

  private final ConsumerMeters meters;
  private final ThrottledLog throttledLog = new ThrottledLog(WrongLaneDetector.class);

  public WrongLaneDetector(ConsumerMeters meters) {
    this.meters = meters;
  }

  void onFinalSeal(int lane, int grownLaneCount) {
    laneCountBySealedLane.put(lane, grownLaneCount);
  }

  /**
   * Forgets that these lanes have announced the end of the topic's growth by a seal record, since
   * their next assignment may begin before that record.
   */
  void forgetSeals(Set<Integer> lanes) {
    laneCountBySealedLane.keySet().removeAll(lanes);
  }

  /**
   * Reports the message if it is in the old lane of its key. Messages of other clients, which may
   * assign keys in their own way, are not checked.
   */
  void reportIfMisplaced(Delivery delivery, Received message, Subscription subscription) {
    Integer lanes =
        laneCountBySealedLane.isEmpty() ? null : laneCountBySealedLane.get(delivery.lane());
    String key = lanes == null ? null : delivery.key();
    if (lanes == null || key == null || Lanes.of(key, lanes) == delivery.lane()) {
      return;
    }
    boolean binaryKeyFits =
        message.binaryKey().filter(bytes -> Lanes.of(bytes, lanes) == delivery.lane()).isPresent();
    int lanesOfTopic = TransportCapabilityLookup.lanePausing(subscription).laneCount();
    boolean addedByHand = lanesOfTopic % lanes != 0;
    if (message.stamp().isEmpty() || binaryKeyFits || addedByHand) {
      return;
    }
    meters.countMisplacedMessage();
    throttledLog.warn(
        "{} was sent to the old lane of its key after the topic had grown to {} lanes: messages"
            + " of other producers may overtake it. Its producer {} was frozen, cannot move or is"
            + " of an older version",
        message,
        lanes,
        LogSafeText.formatName(message.stamp().orElseThrow().source()));
  }
}
