// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay;

import io.bowline.transport.Loss;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a {@linkplain ReplayBuilder#discard discard}. Immutable.
 *
 * @param dryRun whether nothing was removed: then it says what would happen
 * @param discarded how many dead letters were removed
 * @param ids the message ids of the first {@value ReplayReport#MAX_ENTRIES} of them
 * @param comesAgain how many may still be there, because their removal was not confirmed
 * @param complete whether all dead letters were seen, by the broker's own count or positions
 * @param end why it ended
 * @param trouble the failure that ended it, why its end is not certain, or why the removed letters
 *     may return later; otherwise null
 * @param losses dead letters that the broker has removed: see {@link ReplayReport#losses}
 */
public record DiscardReport(
    boolean dryRun,
    long discarded,
    List<String> ids,
    long comesAgain,
    boolean complete,
    ReplayReport.End end,
    @Nullable String trouble,
    List<Loss> losses) {
  /** Copies the lists, so that the report is immutable. */
  public DiscardReport {
    ids = List.copyOf(ids);
    losses = List.copyOf(losses);
  }
}
