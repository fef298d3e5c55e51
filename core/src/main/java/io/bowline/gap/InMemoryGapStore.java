// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap;

import io.bowline.gap.engine.ChainRetentionPolicy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * A store in memory: for tests, and for groups whose members are all in this process. Its content
 * is lost when the process ends. Thread-safe.
 */
public final class InMemoryGapStore implements GapStore {
  /** How many chains of a lane a claim or a trim keeps, besides those with missing numbers. */
  public static final int MAX_CHAINS_OF_LANE = ChainRetentionPolicy.MAX_CHAINS_WITHOUT_GAPS;

  private final Map<GroupLane, StoredLane> lanes = new HashMap<>();

  private record ChainId(String source, long epoch) {}

  private static final class StoredLane {
    final Map<ChainId, ChainState> chains = new LinkedHashMap<>();
    final Set<ChainId> chainsWithGaps = new HashSet<>();
    long latestClaimNumber;

    void removeOldChains() {
      List<ChainState> newestFirst = new ArrayList<>(chains.values());
      Collections.reverse(newestFirst);
      chains.values().removeIf(ChainRetentionPolicy.chainsToRemove(newestFirst)::contains);
    }
  }

  /** An empty store. */
  public InMemoryGapStore() {}

  @Override
  public synchronized Claim claim(GroupLane lane) {
    StoredLane kept = lanes.computeIfAbsent(lane, _ -> new StoredLane());
    kept.removeOldChains();
    return new Claim(lane, ++kept.latestClaimNumber, List.copyOf(kept.chains.values()));
  }

  @Override
  public synchronized Claim claimPart(GroupLane lane, Set<Gap.Chain> wanted) {
    StoredLane kept = lanes.computeIfAbsent(lane, _ -> new StoredLane());
    Set<ChainId> ids = new HashSet<>(kept.chainsWithGaps);
    wanted.forEach(chain -> ids.add(new ChainId(chain.source(), chain.epoch())));
    return new Claim(
        lane,
        ++kept.latestClaimNumber,
        ids.stream().map(kept.chains::get).filter(Objects::nonNull).toList());
  }

  @Override
  public synchronized Optional<ChainState> find(Gap.Chain chain) {
    return Optional.ofNullable(lanes.get(new GroupLane(chain.topic(), chain.group(), chain.lane())))
        .map(kept -> kept.chains.get(new ChainId(chain.source(), chain.epoch())));
  }

  @Override
  public synchronized void trim(Claim claim) {
    StoredLane kept = lanes.get(claim.lane());
    if (kept != null && kept.latestClaimNumber == claim.number()) {
      kept.removeOldChains();
    }
  }

  @Override
  public synchronized Map<Integer, List<ChainState>> read(String topic, String group) {
    Map<Integer, List<ChainState>> saved = new HashMap<>();
    lanes.forEach((lane, kept) -> {
      if (lane.topic().equals(topic) && lane.group().equals(group) && !kept.chains.isEmpty()) {
        saved.put(lane.lane(), List.copyOf(kept.chains.values()));
      }
    });
    return saved;
  }

  @Override
  public synchronized boolean save(Claim claim, List<ChainState> changed) {
    StoredLane kept = lanes.get(claim.lane());
    if (kept == null || kept.latestClaimNumber != claim.number()) {
      return false;
    }
    for (ChainState chain : changed) {
      ChainId id = new ChainId(chain.source(), chain.epoch());
      kept.chains.remove(id); // so that the chain moves to the end of the order
      kept.chains.put(id, chain);
      if (ChainRetentionPolicy.hasMissingNumbers(chain)) {
        kept.chainsWithGaps.add(id);
      } else {
        kept.chainsWithGaps.remove(id);
      }
    }
    return true;
  }
}
