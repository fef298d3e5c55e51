// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.audit.Fact;
import io.bowline.transport.BacklogCursor;
import java.util.Map;

/** What the admin of a broker with a log can say about it, for a reconciliation. */
public interface LogInspection {
  /** The positions of a lane that a group has not acknowledged, without the end. */
  record Unread(long first, long end) {}

  /** Looks up what a group has not acknowledged of each lane, and reads no message. */
  Map<Integer, Unread> findUnreadPositions(String topic, String group);

  /** Whether the broker keeps only the newest message of each key of a topic. */
  Fact<Boolean> isCompacted(String topic);

  /**
   * Opens a group's backlog as {@link io.bowline.transport.BrokerAdmin#browse(String, String)}
   * does, but reads on behind the open transaction of another producer.
   */
  BacklogCursor browseBeyondOpenTransactions(String topic, String group);

  /** False also if the setting cannot be read. */
  default boolean isKnownToBeCompacted(String topic) {
    return isCompacted(topic).value().orElse(false);
  }
}
