// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The known chains. Lookups allocate nothing. Bounded. Pure. */
final class ChainTrackerTable {
  /** The number of chains at which the tenth with the oldest messages is evicted. */
  static final int MAX_CHAINS = 10_000;

  private static final int EVICTED_AT_ONCE = MAX_CHAINS / 10;

  private final Consumer<ChainSequenceTracker> onEvicted;
  private @Nullable ChainSequenceTracker[] slots = new ChainSequenceTracker[64];
  private int size;

  /**
   * The size at which chains are evicted. It is above the maximum only while more chains than that
   * are in use, which the messages in memory limit.
   */
  private int evictionThreshold = MAX_CHAINS;

  ChainTrackerTable(Consumer<ChainSequenceTracker> onEvicted) {
    this.onEvicted = onEvicted;
  }

  @Nullable ChainSequenceTracker find(int lane, String source, long epoch) {
    int mask = slots.length - 1;
    int at = hash(lane, source, epoch) & mask;
    for (ChainSequenceTracker chain = slots[at]; chain != null; chain = slots[at]) {
      if (chain.epoch == epoch && chain.lane == lane && chain.source.equals(source)) {
        return chain;
      }
      at = (at + 1) & mask;
    }
    return null;
  }

  private static int hash(int lane, String source, long epoch) {
    long hash = (epoch * 31 + lane) * 0x9E3779B97F4A7C15L + source.hashCode();
    return (int) ((hash * 0xD6E8FEB86659FD93L) >>> 32);
  }

  /** Adds a chain that was not found. */
  void add(ChainSequenceTracker chain) {
    if (size >= evictionThreshold) {
      evictLeastRecentlySeen();
    }
    if (2 * (size + 1) > slots.length) {
      rebuild(all(), slots.length * 2);
    }
    putInFreeSlot(chain);
  }

  private void putInFreeSlot(ChainSequenceTracker chain) {
    int mask = slots.length - 1;
    int at = hash(chain.lane, chain.source, chain.epoch) & mask;
    while (slots[at] != null) {
      at = (at + 1) & mask;
    }
    slots[at] = chain;
    size++;
  }

  /** Chains without missing numbers are evicted first, and those in use never. */
  private void evictLeastRecentlySeen() {
    List<ChainSequenceTracker> silent =
        all().stream()
            .filter(chain -> !chain.isInUse())
            .sorted(
                Comparator.comparing(ChainSequenceTracker::hasMissingNumbers)
                    .thenComparingLong(one -> one.lastArrivalMillis))
            .limit(size - MAX_CHAINS + EVICTED_AT_ONCE)
            .toList();
    removeIf(new HashSet<>(silent)::contains);
    evictionThreshold = Math.max(MAX_CHAINS, size + EVICTED_AT_ONCE);
    silent.forEach(onEvicted);
  }

  void removeIf(Predicate<ChainSequenceTracker> shouldRemove) {
    List<ChainSequenceTracker> kept = all();
    if (kept.removeIf(shouldRemove)) {
      rebuild(kept, slots.length);
    }
  }

  private void rebuild(List<ChainSequenceTracker> chains, int slotCount) {
    slots = new ChainSequenceTracker[slotCount];
    size = 0;
    chains.forEach(this::putInFreeSlot);
  }

  List<ChainSequenceTracker> all() {
    List<ChainSequenceTracker> all = new ArrayList<>(size);
    for (ChainSequenceTracker chain : slots) {
      if (chain != null) {
        all.add(chain);
      }
    }
    return all;
  }
}
