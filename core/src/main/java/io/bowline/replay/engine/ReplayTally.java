// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.replay.ReplayReport;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.ReplayReport.Entry;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.Loss;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Counts the results of dead letters. Pure. */
final class ReplayTally {
  private final Map<Fate, Long> counts = new EnumMap<>(Fate.class);
  private final List<Entry> entries = new ArrayList<>();
  private final List<Loss> losses = new ArrayList<>();
  private long comesAgain;
  private long outOfOrder;

  void add(Received letter, Fate fate) {
    counts.merge(fate, 1L, Long::sum);
    boolean named = fate != Fate.NOT_SELECTED && fate != Fate.OTHER_GROUP;
    if (named && entries.size() < ReplayReport.MAX_ENTRIES) {
      Optional<String> topic = Optional.ofNullable(letter.headers().get(DeadLetterHeaders.TOPIC));
      entries.add(new Entry(letter.id(), topic, fate));
    }
  }

  /** A letter was processed but not acknowledged. */
  void comesAgain() {
    comesAgain++;
  }

  /** A letter came after a newer one of its key; returns whether it is the first such letter. */
  boolean outOfOrder() {
    return ++outOfOrder == 1;
  }

  /** Notes a loss; false if it is known, as after a lane was assigned again. */
  boolean missed(Loss loss) {
    boolean known =
        losses.stream()
            .anyMatch(
                earlier ->
                    earlier.lane() == loss.lane()
                        && earlier.cause() == loss.cause()
                        && earlier.incident() == loss.incident());
    if (!known && losses.size() < ReplayReport.MAX_ENTRIES) {
      losses.add(loss);
    }
    return !known;
  }

  ReplayReport report(boolean dryRun, End end, @Nullable String trouble) {
    return new ReplayReport(dryRun, counts, entries, comesAgain, end, trouble, losses, outOfOrder);
  }
}
