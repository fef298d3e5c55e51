// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.transport.Transport;
import java.util.Map;
import java.util.Set;

/**
 * A {@linkplain Transport#capability capability} of a transport that can delete the oldest records
 * of a lane. Thread-safe; each call waits for the broker.
 */
public interface LogTrimming extends ExpiredPositionRecovery {
  /** Whether the login may delete records of the topic, and the user has not set its retention. */
  boolean mayTrim(String topic);

  /**
   * All groups that have a position in the topic, or members that read it.
   *
   * @throws io.bowline.transport.TransportException also if some may be hidden from the login
   */
  Set<String> allReaders(String topic);

  /** Deletes the records before these positions, by lane. */
  void deleteBefore(String topic, Map<Integer, Long> positions);
}
