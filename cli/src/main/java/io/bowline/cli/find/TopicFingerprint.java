// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.message.Received;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.TransportException;
import java.util.HashMap;
import java.util.Map;

/**
 * The size of a topic and the oldest message of each lane, which show whether the topic must be
 * read again. One thread fills it during a read, and it does not change afterwards.
 */
public final class TopicFingerprint {
  private final long size;
  private final Map<Integer, Received.Origin> oldestByLane = new HashMap<>();

  /** Begins the fingerprint of what this cursor will return. */
  public TopicFingerprint(BacklogCursor cursor) {
    this.size = cursor.size();
  }

  /** Records the next message of the cursor. */
  public void add(Received message) {
    oldestByLane.putIfAbsent(message.origin().lane(), message.origin());
  }

  /**
   * Whether a new cursor has the recorded size and oldest messages. An equal size shows that no
   * message was added only if none was removed.
   */
  public boolean matches(BacklogCursor cursor) {
    try {
      return size == cursor.size() && oldestByLane.values().stream().allMatch(cursor.retained());
    } catch (TransportException _) {
      return false;
    }
  }
}
