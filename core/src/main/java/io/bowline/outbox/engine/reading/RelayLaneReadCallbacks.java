// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import org.jspecify.annotations.Nullable;

/**
 * The methods of a relay's lane that the reader thread calls to get its read request and to deliver
 * rows. Thread-safe.
 */
public interface RelayLaneReadCallbacks {
  /** The lane's request for the next read; null if there is none. */
  @Nullable OutboxReadRequest pendingRequest();

  void deliverReadResult(OutboxReadRequest request, OutboxReadRequest.ReadResult answer);

  /** Whether the store might have a backlog for the lane. */
  boolean isBehind();

  /** Whether rows wait for a back-off, an answer or a deletion. */
  boolean hasUnfinishedRows();

  /** Runs a task if the lane waits for time to pass, for memory, or for its lease's renewal. */
  void scheduleTaskIfWaiting();
}
