// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.message.Received;
import io.bowline.message.Stamp.KeyNumber;
import org.jspecify.annotations.Nullable;

/** Keeps the last number of each key, to name the keys of what is missing in a lane. Pure. */
final class GapKeyFinder {
  private final LastKeyNumberTable keys;

  GapKeyFinder(LastKeyNumberTable keys) {
    this.keys = keys;
  }

  /**
   * Records a message's key number. If numbers of its key were skipped, the key is added to the
   * lane's missing ranges.
   */
  void onMessageArrived(
      Received message, @Nullable KeyNumber number, long laneSequence, ChainSequenceTracker chain) {
    String key = message.key().orElse(null);
    if (key == null || number == null) {
      return;
    }
    long hash = LastKeyNumberTable.hash(key, chain.keyHashSalt);
    long sequence = number.sequence();
    if (!keys.findAndSelectEntry(hash)) {
      keys.add(hash, sequence, laneSequence);
      return;
    }
    long last = keys.lastKeySequence(sequence);
    if (sequence <= last) {
      return; // the message is late, or a duplicate
    }
    if (sequence > last + 1 && !number.first() && chain.hasMissingNumbers()) {
      long to = number.voided() > 0 ? number.firstVoided() - 1 : sequence - 1;
      if (to > last) {
        chain.addKeyToMissingRanges(
            keys.lastLaneSequence(laneSequence), laneSequence, new KeyNumbers(key, last + 1, to));
      }
    }
    keys.updateFoundEntry(sequence, laneSequence);
  }
}
