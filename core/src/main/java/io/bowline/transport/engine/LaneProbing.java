// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

/**
 * A capability of a transport whose backlog leaves out what members hold. A probe is a record at
 * the end of one group's lane, so its arrival proves that the lane was read up to it. Thread-safe.
 */
public interface LaneProbing {
  /** Whether the group's queues are known to get every message of the topic. */
  boolean canProbe(String topic, String group);

  /** Appends a record with this watermark header to a lane of this group alone. It may be lost. */
  void sendProbe(String topic, String group, int lane, String watermark);
}
