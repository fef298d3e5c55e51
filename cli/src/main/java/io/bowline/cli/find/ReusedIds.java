// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.engine.BoundedMap;
import io.bowline.message.Received;
import java.util.Map;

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
    if (MessageMatcher.versionOf(message.headers()) != Sighting.Version.AS_SENT) {
      return false; // a replay or a resend keeps its id, also with a corrected body
    }
    FirstUse use = new FirstUse(message.origin().lane(), MessageMatcher.checksumOf(message.body()));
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
