// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.deleting;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a lane whose messages are confirmed, until they are deleted. A read must leave them
 * out, or they would be sent again. Not thread-safe.
 */
public final class ConfirmedRows {
  /** The ids of their messages, by the ids of the rows. */
  private final Map<Long, String> all = new HashMap<>();

  /** Those for which no deletion has begun. */
  private Map<Long, String> waiting = new HashMap<>();

  public void add(long id, String messageId) {
    all.put(id, messageId);
    waiting.put(id, messageId);
  }

  public int count() {
    return all.size();
  }

  /** The id of the message of a row; null if the row is not among these. */
  public @Nullable String messageAt(long id) {
    return all.get(id);
  }

  /** The ids of all messages by row, in a map that the caller may change. */
  public Map<Long, String> messageIds() {
    return new HashMap<>(all);
  }

  public boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  public boolean isDeleting() {
    return waiting.size() < all.size();
  }

  /** Returns the waiting rows, whose deletion must then be {@linkplain #endDeletion ended}. */
  public Map<Long, String> beginDeletion() {
    Map<Long, String> begun = waiting;
    waiting = new HashMap<>();
    return begun;
  }

  /** Forgets deleted rows; others wait for the next deletion. */
  public void endDeletion(Map<Long, String> rows, boolean deleted) {
    if (deleted) {
      rows.keySet().forEach(all::remove);
    } else {
      waiting.putAll(rows);
    }
  }
}
