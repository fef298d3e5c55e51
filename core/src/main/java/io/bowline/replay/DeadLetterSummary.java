// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay;

import io.bowline.transport.Loss;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The selected dead letters of a group, counted by cause. Immutable.
 *
 * @param letters how many were read
 * @param causes the {@value #MAX_CAUSES} largest of the first 10,000 causes, the largest first
 * @param complete whether all were read, by the broker's own count or positions
 * @param end why reading ended
 * @param trouble the failure that ended it, why its end is not certain, or why settled letters may
 *     be included; otherwise null
 * @param losses dead letters that the broker has removed: see {@link ReplayReport#losses}
 */
public record DeadLetterSummary(
    long letters,
    List<Cause> causes,
    boolean complete,
    ReplayReport.End end,
    @Nullable String trouble,
    List<Loss> losses) {
  /** The most causes that a summary names: 1,000. */
  public static final int MAX_CAUSES = 1_000;

  /** Copies the lists, so that the summary is immutable. */
  public DeadLetterSummary {
    causes = List.copyOf(causes);
    losses = List.copyOf(losses);
  }

  /**
   * Dead letters with the same exception and a similar reason.
   *
   * @param id selects exactly these by {@link ReplayBuilder#cause}; the same in every summary
   * @param exception the class of the exception; empty if the letters do not name one
   * @param reason the first 200 characters of the reason, with {@code #} for each word that has a
   *     digit. It may contain data of your users
   * @param letters their number
   * @param first when the oldest was dead-lettered; empty if none has a time
   * @param last when the newest was
   * @param exampleId the message id of one of them
   * @param exampleReason the first 300 characters of that one's reason, as it was written. It may
   *     contain data of your users
   * @param reasonsDiffer whether another of them differs from it in these characters
   */
  public record Cause(
      String id,
      String exception,
      String reason,
      long letters,
      Optional<Instant> first,
      Optional<Instant> last,
      String exampleId,
      String exampleReason,
      boolean reasonsDiffer) {
    /** The reason for a person to read, such as {@code no user 17 (and similar)}. */
    public String describeReason() {
      return reasonsDiffer ? exampleReason + " (and similar)" : exampleReason;
    }
  }

  /** How many letters have a cause that is not among the {@link #causes}. */
  public long others() {
    return letters - causes.stream().mapToLong(Cause::letters).sum();
  }
}
