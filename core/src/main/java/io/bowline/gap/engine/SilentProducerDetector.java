// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.Gap.Chain;
import io.bowline.gap.Silence;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/**
 * Tracks when the next watermark of each chain is due. A reported chain is not expected again until
 * its next watermark. Times are milliseconds. Pure.
 */
final class SilentProducerDetector {
  /** A chain is silent after this many announced intervals. */
  static final int INTERVALS_UNTIL_SILENT = 2;

  private final Map<ChainSequenceTracker, Long> intervalMillisByChain = new HashMap<>();

  /** Records when the chain's next watermark is due. After a final watermark, none is expected. */
  void onWatermarkArrived(ChainSequenceTracker chain, long withinMillis, boolean isFinal) {
    if (isFinal) {
      intervalMillisByChain.remove(chain);
    } else {
      intervalMillisByChain.put(chain, withinMillis);
    }
  }

  /** Returns the chains of these lanes that are overdue. */
  List<Silence> takeOverdue(
      long nowMillis,
      IntPredicate isLaneCaughtUp,
      Function<ChainSequenceTracker, Chain> toChainId) {
    List<Silence> due = new ArrayList<>();
    Iterator<Map.Entry<ChainSequenceTracker, Long>> all =
        intervalMillisByChain.entrySet().iterator();
    while (all.hasNext()) {
      Map.Entry<ChainSequenceTracker, Long> one = all.next();
      ChainSequenceTracker chain = one.getKey();
      long within = one.getValue();
      if ((nowMillis - chain.lastArrivalMillis) / INTERVALS_UNTIL_SILENT >= within
          && isLaneCaughtUp.test(chain.lane)) {
        Instant heard = Instant.ofEpochMilli(chain.lastArrivalMillis);
        due.add(new Silence(toChainId.apply(chain), heard, Duration.ofMillis(within)));
        all.remove();
      }
    }
    return due;
  }

  void remove(ChainSequenceTracker chain) {
    intervalMillisByChain.remove(chain);
  }

  void removeIf(Predicate<ChainSequenceTracker> shouldRemove) {
    intervalMillisByChain.keySet().removeIf(shouldRemove);
  }
}
