// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.Received;
import io.bowline.message.engine.DeadLetterHeaderReader;
import io.bowline.replay.DeadLetterSummary;
import io.bowline.replay.DeadLetterSummary.Cause;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Counts dead letters by cause. Pure. */
final class DeadLetterCauseCounter {
  /**
   * The most causes that are counted separately. Dead letters of further causes count only in the
   * total.
   */
  static final int MAX_COUNTED_CAUSES = 10_000;

  private final Map<DeadLetterCause, CauseStatistics> countsByCause = new LinkedHashMap<>();
  private long totalLetters;

  private static final class CauseStatistics {
    final String exampleId;
    final String exampleReason;
    boolean reasonsDiffer;
    long letterCount;
    @Nullable Instant earliestTime;
    @Nullable Instant latestTime;

    CauseStatistics(String exampleId, String exampleReason) {
      this.exampleId = exampleId;
      this.exampleReason = exampleReason;
    }

    void includeTime(Instant time) {
      earliestTime = earliestTime == null || time.isBefore(earliestTime) ? time : earliestTime;
      latestTime = latestTime == null || time.isAfter(latestTime) ? time : latestTime;
    }

    Cause toSummaryCause(DeadLetterCause cause) {
      return new Cause(
          cause.id(),
          cause.exception(),
          cause.reason(),
          letterCount,
          Optional.ofNullable(earliestTime),
          Optional.ofNullable(latestTime),
          exampleId,
          exampleReason,
          reasonsDiffer);
    }
  }

  void add(Received letter) {
    totalLetters++;
    String reason = DeadLetterCause.exampleReasonOf(letter);
    CauseStatistics count =
        countsByCause.computeIfAbsent(
            DeadLetterCause.of(letter),
            _ ->
                countsByCause.size() < MAX_COUNTED_CAUSES
                    ? new CauseStatistics(letter.id(), reason)
                    : null);
    if (count != null) {
      count.letterCount++;
      count.reasonsDiffer |= !reason.equals(count.exampleReason);
      DeadLetterHeaderReader.deadLetteredAt(letter).ifPresent(count::includeTime);
    }
  }

  void clear() {
    countsByCause.clear();
    totalLetters = 0;
  }

  long totalLetters() {
    return totalLetters;
  }

  List<Cause> largestCauses() {
    return countsByCause.entrySet().stream()
        .map(counted -> counted.getValue().toSummaryCause(counted.getKey()))
        .sorted(Comparator.comparingLong(Cause::letters).reversed())
        .limit(DeadLetterSummary.MAX_CAUSES)
        .toList();
  }
}
