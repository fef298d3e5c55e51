// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.engine.BoundedMap;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import java.util.Map;
import java.util.zip.CRC32;

/**
 * Notices messages of a topic that have the same id and different bodies. Confined to one thread.
 */
final class ReusedIds {
  /** How many of the last ids are remembered. They take about 13 MiB. */
  private static final int MAX_IDS = 100_000;

  private record FirstUse(int lane, int bodyChecksum) {}

  private final Map<String, FirstUse> firstUses = new BoundedMap<>(MAX_IDS);
  private final Map<String, Boolean> usedInSeveralLanes = new BoundedMap<>(MAX_IDS);

  /**
   * Records the next message of its lane.
   *
   * @return whether an earlier message has its id and another body
   */
  boolean recordAndCheck(Received message) {
    if (message.headers().containsKey(DeadLetterHeaders.REPLAYS)) {
      return false; // a replay keeps its id, also with a corrected body
    }
    CRC32 checksum = new CRC32();
    checksum.update(message.body());
    FirstUse use = new FirstUse(message.origin().lane(), (int) checksum.getValue());
    FirstUse first = firstUses.putIfAbsent(message.id(), use);
    if (first == null || first.bodyChecksum == use.bodyChecksum) {
      return false;
    }
    if (first.lane != use.lane) {
      usedInSeveralLanes.put(message.id(), true);
    }
    return true;
  }

  /** Whether different messages in several lanes have this id, so that any may have been first. */
  boolean isUsedInSeveralLanes(String id) {
    return usedInSeveralLanes.containsKey(id);
  }
}
