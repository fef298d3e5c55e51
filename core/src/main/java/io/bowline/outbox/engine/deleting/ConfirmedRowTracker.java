// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.deleting;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a lane whose messages are confirmed, until they are deleted. A read must leave them
 * out, or they would be sent again. Not thread-safe.
 */
public final class ConfirmedRowTracker {
  /** The message ids of all confirmed rows, by row id. */
  private final Map<Long, String> messageIdsByRow = new HashMap<>();

  /** The confirmed rows whose deletion has not begun. */
  private Map<Long, String> awaitingDeletion = new HashMap<>();

  public void add(long rowId, String messageId) {
    messageIdsByRow.put(rowId, messageId);
    awaitingDeletion.put(rowId, messageId);
  }

  public int count() {
    return messageIdsByRow.size();
  }

  /** The message id of a confirmed row; null for any other row. */
  public @Nullable String messageIdAt(long rowId) {
    return messageIdsByRow.get(rowId);
  }

  /** The ids of all messages by row, in a map that the caller may change. */
  public Map<Long, String> copyMessageIdsByRow() {
    return new HashMap<>(messageIdsByRow);
  }

  public boolean hasRowsAwaitingDeletion() {
    return !awaitingDeletion.isEmpty();
  }

  public boolean isDeleting() {
    return awaitingDeletion.size() < messageIdsByRow.size();
  }

  /** Returns the waiting rows, whose deletion must then be {@linkplain #endDeletion ended}. */
  public Map<Long, String> beginDeletion() {
    Map<Long, String> begun = awaitingDeletion;
    awaitingDeletion = new HashMap<>();
    return begun;
  }

  /** Forgets the rows if they were deleted; otherwise queues them for the next deletion. */
  public void endDeletion(Map<Long, String> rows, boolean deleted) {
    if (deleted) {
      rows.keySet().forEach(messageIdsByRow::remove);
    } else {
      awaitingDeletion.putAll(rows);
    }
  }
}
