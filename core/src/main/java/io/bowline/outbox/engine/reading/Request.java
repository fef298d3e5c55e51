// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.reading;

import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRow;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a lane wants to have read.
 *
 * @param behind whether the store may have a backlog for the lane
 * @param size the likely bytes of a body
 * @param notBefore when it may be served, in nanoseconds of a steady clock
 * @param version changes with each withdrawal
 */
public record Request(LaneSeek seek, boolean behind, long size, long notBefore, long version) {
  /**
   * The result of a request.
   *
   * @param more whether the store may have further rows
   * @param sum of the ids up to the position; null if the store was not asked for it
   * @param searchAt after a search, when the lane may search again
   */
  public record Answer(List<OutboxRow> rows, boolean more, @Nullable Long sum, long searchAt) {}

  /** Whether it looks for rows behind those of busy keys. */
  public boolean isSearch() {
    return !seek.except().isEmpty();
  }
}
