// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.gap.engine.GapStoreAdmin;
import io.bowline.message.Received;
import io.bowline.message.engine.NumberRangeSet;
import io.bowline.message.engine.ResentCopies;
import java.util.HashMap;
import java.util.Map;

/**
 * Collects the lost numbers whose copies the group has finished, until the next save. They close
 * through the store, since a copy may come in another lane than its original, and so to another
 * member. Thread-safe.
 */
final class RepairedNumberBuffer {
  private final String topic;
  private final String group;
  private Map<Gap.Chain, NumberRangeSet> unsaved = new HashMap<>();

  RepairedNumberBuffer(String topic, String group) {
    this.topic = topic;
    this.group = group;
  }

  void addIfCopy(Received finished) {
    ResentCopies.forEachOriginal(
        group,
        finished,
        (source, lost) ->
            add(
                new Gap.Chain(topic, group, source, lost.epoch(), lost.lane()),
                lost.from(),
                lost.to()));
  }

  private synchronized void add(Gap.Chain chain, long from, long to) {
    unsaved.computeIfAbsent(chain, _ -> new NumberRangeSet()).add(from, to);
  }

  private synchronized Map<Gap.Chain, NumberRangeSet> takeAll() {
    Map<Gap.Chain, NumberRangeSet> taken = unsaved;
    unsaved = new HashMap<>();
    return taken;
  }

  /** Throws the store's exceptions, and then keeps the numbers for the next call. */
  void flush(GapStore store) {
    Map<Gap.Chain, NumberRangeSet> taken = takeAll();
    try {
      taken.forEach((chain, numbers) -> GapStoreAdmin.closeNumbers(store, chain, numbers.ranges()));
    } catch (RuntimeException failure) {
      taken.forEach((chain, numbers) ->
          numbers.ranges().forEach(range -> add(chain, range.from(), range.to())));
      throw failure;
    }
  }
}
