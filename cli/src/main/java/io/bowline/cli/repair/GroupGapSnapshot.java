// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.cli.terminal.SkippedCheck;
import io.bowline.engine.Plural;
import io.bowline.gap.ChainState;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.engine.GapResendHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The gaps and chains that a gap store has saved for one group.
 *
 * @param chainsByLane the progress of each producer's run, by lane
 * @param openGaps reported gaps before suspected ones
 */
public record GroupGapSnapshot(
    Map<Integer, List<ChainState>> chainsByLane, List<Gap> openGaps, GapResendHistory resentGaps) {
  /** The notice that says up to where a gap store can detect losses. */
  public static final String COVERAGE_NOTICE =
      "Checked up to the last message or watermark that the group has received from each of"
          + " Bowline's producers";

  public static GroupGapSnapshot read(GapStore store, String topic, String group) {
    return new GroupGapSnapshot(
        new TreeMap<>(store.read(topic, group)),
        store.gaps(topic, group),
        GapResendHistory.read(store, topic, group));
  }

  /** Whether the group uses this store. */
  public boolean isGroupInStore() {
    return !openGaps.isEmpty() || !chains().isEmpty();
  }

  public List<ChainState> chains() {
    return chainsByLane.values().stream().flatMap(List::stream).toList();
  }

  /** The messages whose loss would not show as a gap, although later ones have arrived. */
  public List<SkippedCheck> lossDetectionCaveats() {
    List<SkippedCheck> all = new ArrayList<>();
    long unsure = chains().stream().filter(chain -> !chain.extent().firm()).count();
    if (unsure > 0) {
      all.add(
          new SkippedCheck(
              Plural.of(unsure, "chain"),
              "the group has received too few of their messages to know where they begin"));
    }
    long late =
        chains().stream()
            .filter(chain -> chain.extent().firm() && chain.extent().base() > 1)
            .count();
    if (late > 0) {
      all.add(
          new SkippedCheck(
              "the first messages of " + Plural.of(late, "chain"),
              "they were sent before the group began to check their numbers"));
    }
    return all;
  }
}
