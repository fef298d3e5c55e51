// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The request of a lane for rows.
 *
 * @param laneIsBehind whether the store may have a backlog for the lane
 * @param expectedBodyBytes the likely bytes of a body
 * @param notBeforeNanos when the request may be served, in nanoseconds of a steady clock
 * @param version changes whenever the lane withdraws a request
 */
public record OutboxReadRequest(
    LaneSeek seek,
    boolean laneIsBehind,
    long expectedBodyBytes,
    long notBeforeNanos,
    long version) {
  /**
   * The result of a request.
   *
   * @param mayHaveMore whether the store may have further rows
   * @param sumOfIds the sum of the row ids up to the read position; null if the store was not asked
   *     for it
   * @param nextOtherKeysSearchNanos after a read that excluded busy keys, when the next such read
   *     may begin
   */
  public record ReadResult(
      List<OutboxRow> rows,
      boolean mayHaveMore,
      @Nullable Long sumOfIds,
      long nextOtherKeysSearchNanos) {}

  /** Whether the request leaves out busy keys, to find the rows of other keys. */
  public boolean excludesBusyKeys() {
    return !seek.except().isEmpty();
  }
}
