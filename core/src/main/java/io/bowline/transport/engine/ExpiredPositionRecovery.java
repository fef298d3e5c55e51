// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.transport.BacklogCursor;
import io.bowline.transport.Transport;
import java.util.Map;

/**
 * A {@linkplain Transport#capability capability} of a transport whose broker deletes the positions
 * of a group that has long had no members, as Kafka does. A replay then records its position in the
 * topic itself. Positions are numbers that grow within a lane. Thread-safe; each call waits for the
 * broker.
 */
public interface ExpiredPositionRecovery {
  /** Identifies the log of a topic. A mirror, whose positions may differ, has another id. */
  String logId(String topic);

  /** Reads the messages just before the group's position: at most so many of each lane. */
  BacklogCursor browseLastAcknowledged(String topic, String group, int maxPerLane);

  /**
   * Moves the group forward to these positions, by lane.
   *
   * @throws io.bowline.transport.TransportException also if the group has members
   */
  void advanceGroup(String topic, String group, Map<Integer, Long> positions);
}
