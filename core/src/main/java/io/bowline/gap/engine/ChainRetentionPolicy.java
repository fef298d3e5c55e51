// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides which chains of a lane a gap store keeps. A store cannot know whether a run of a producer
 * has ended, so it keeps those that were saved last. It also keeps some older ones of the sources
 * with the fewest runs, so that a job that starts often does not displace a quiet service. A chain
 * with missing numbers is always kept. Pure.
 */
public final class ChainRetentionPolicy {
  /** How many chains without missing numbers are kept. */
  public static final int MAX_CHAINS_WITHOUT_GAPS = 1_000;

  /** How many of the kept chains are chosen by their source instead of their age. */
  private static final int CHAINS_KEPT_BY_SOURCE = 100;

  private ChainRetentionPolicy() {}

  /** Whether a chain has missing numbers, reported or suspected. */
  public static boolean hasMissingNumbers(ChainState chain) {
    return !chain.missing().isEmpty();
  }

  /** The chains to remove, given all chains of a lane, of which the first was saved last. */
  public static Set<ChainState> chainsToRemove(List<ChainState> newestFirst) {
    record RankedChain(ChainState chain, int rankInSource) {}
    Map<String, Integer> runs = new HashMap<>();
    List<RankedChain> closed = new ArrayList<>();
    for (ChainState chain : newestFirst) {
      if (!hasMissingNumbers(chain)) {
        closed.add(new RankedChain(chain, runs.merge(chain.source(), 1, Integer::sum)));
      }
    }
    return closed.stream()
        .skip(MAX_CHAINS_WITHOUT_GAPS - CHAINS_KEPT_BY_SOURCE)
        .sorted(Comparator.comparingInt(RankedChain::rankInSource))
        .skip(CHAINS_KEPT_BY_SOURCE)
        .map(RankedChain::chain)
        .collect(Collectors.toSet());
  }
}
