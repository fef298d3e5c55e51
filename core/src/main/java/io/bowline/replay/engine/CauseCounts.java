// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.Received;
import io.bowline.message.engine.LetterFacts;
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
final class CauseCounts {
  /**
   * The most causes that are counted separately. Dead letters of further causes count only in the
   * total.
   */
  static final int MAX_COUNTED = 10_000;

  private final Map<LetterCause, Count> counts = new LinkedHashMap<>();
  private long letters;

  private static final class Count {
    final String exampleId;
    long letters;
    @Nullable Instant first;
    @Nullable Instant last;

    Count(String exampleId) {
      this.exampleId = exampleId;
    }

    void at(Instant time) {
      first = first == null || time.isBefore(first) ? time : first;
      last = last == null || time.isAfter(last) ? time : last;
    }

    Cause of(LetterCause cause) {
      return new Cause(
          cause.id(),
          cause.exception(),
          cause.reason(),
          letters,
          Optional.ofNullable(first),
          Optional.ofNullable(last),
          exampleId);
    }
  }

  void add(Received letter) {
    letters++;
    Count count =
        counts.computeIfAbsent(
            LetterCause.of(letter),
            cause -> counts.size() < MAX_COUNTED ? new Count(letter.id()) : null);
    if (count != null) {
      count.letters++;
      LetterFacts.time(letter).ifPresent(count::at);
    }
  }

  void clear() {
    counts.clear();
    letters = 0;
  }

  long letters() {
    return letters;
  }

  List<Cause> largest() {
    return counts.entrySet().stream()
        .map(counted -> counted.getValue().of(counted.getKey()))
        .sorted(Comparator.comparingLong(Cause::letters).reversed())
        .limit(DeadLetterSummary.MAX_CAUSES)
        .toList();
  }
}
