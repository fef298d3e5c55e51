// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.gap.Gap;
import io.bowline.gap.GapListener;
import io.bowline.gap.GapStore;
import io.bowline.inbox.engine.FurtherIds;
import io.bowline.message.LaneNumber;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.engine.ReplayGroups;
import org.jspecify.annotations.Nullable;

/**
 * Whose gaps are tracked, and where they are reported and saved.
 *
 * @param listener null for none
 */
public record GapSettings(
    String topic, String group, @Nullable GapListener listener, GapStoreChoice storeChoice) {
  /** Where progress is saved; null if gaps are tracked in memory only. */
  public @Nullable GapStore store() {
    return storeChoice.store();
  }

  /** Notes that a message is filtered, for {@link #flushFiltered}. */
  public void recordFiltered(Received message) {
    FilteredNumberBuffer buffer = storeChoice.filteredNumbers;
    Stamp stamp = message.stamp().orElse(null);
    LaneNumber number = stamp == null ? null : stamp.lane();
    if (buffer != null && stamp != null && number != null && !message.stampMismatched()) {
      buffer.add(
          new Gap.Chain(topic, group, stamp.source(), stamp.epoch(), number.lane()),
          number.sequence(),
          stamp.source().equals(ReplayGroups.of(group)) ? inboxIdOf(message) : null);
    }
  }

  private static String inboxIdOf(Received message) {
    return FurtherIds.ofLetter(message, message.id())
        .map(FurtherIds.Letter::ofGroup)
        .orElse(message.id());
  }

  /** Writes the numbers of filtered messages to the inbox's database, if there are any. */
  void flushFiltered(long nowNanos) {
    FilteredNumberBuffer buffer = storeChoice.filteredNumbers;
    if (buffer != null) {
      buffer.flush(nowNanos);
    }
  }

  /** Whether the user has asked for the detection of gaps, and so is warned if there is none. */
  boolean isDetectionRequested() {
    return listener != null || storeChoice.namedStore() != null;
  }
}
