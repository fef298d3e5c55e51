// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.time.Duration;
import java.util.List;

/**
 * Reads the messages that a group had not acknowledged when the cursor was opened, and changes
 * nothing at the broker. A broker that keeps one position for each lane also returns those that
 * were acknowledged after that position. From {@link BrokerAdmin#browse}. Confined to one thread.
 */
public interface BacklogCursor extends AutoCloseable {

  /** How many messages it returns at most. */
  long size();

  /**
   * The next messages, in the order of their lanes, and few enough to fit into a small heap. They
   * have the lane and position that a member of the group would see, and cannot be settled.
   *
   * @param wait the longest wait for messages; a request to the broker may take longer
   * @return empty if none arrived in time, which does not mean the {@linkplain #isAtEnd end}
   * @throws TransportException if the rest cannot be read
   */
  List<Delivery> next(Duration wait);

  /** Whether all messages were returned, by the broker's own positions and never by silence. */
  boolean isAtEnd();

  /** The messages that the broker removed before the group had acknowledged them. */
  List<Loss> losses();

  /** Frees its connection. */
  @Override
  void close();
}
