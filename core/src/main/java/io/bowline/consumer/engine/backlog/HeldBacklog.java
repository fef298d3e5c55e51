// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import io.bowline.backlog.HeldLane;
import io.bowline.backlog.WorkSum;
import io.bowline.consumer.engine.health.OldestMessageAge;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.LaneMessages;
import java.util.HashMap;
import java.util.Map;

/**
 * What is in memory, by lane, and how busy the handlers are, as of the last check by the polling
 * thread. Written by that thread, read by any.
 */
public final class HeldBacklog {
  /** The most messages whose keys are counted, so that a check stays short. */
  private static final int MAX_SCANNED = 10_000;

  private final boolean counts;
  private volatile Seen seen = new Seen(Map.of(), 0, 0, WorkSum.ZERO);
  private long settledBefore;

  /**
   * The state at one check.
   *
   * @param lanes what is held, by lane
   * @param owned how many lanes only this member has; 0 if unknown
   * @param acknowledged how many messages were acknowledged since the start
   */
  record Seen(Map<Integer, HeldLane> lanes, int owned, long acknowledged, WorkSum work) {
    int held() {
      return lanes.values().stream().mapToInt(HeldLane::messages).sum();
    }
  }

  /**
   * Starts with nothing held.
   *
   * @param counts whether running handlers and keys are counted
   */
  HeldBacklog(boolean counts) {
    this.counts = counts;
  }

  /**
   * Checks what is held now.
   *
   * @param settled how many messages the current subscription has acknowledged
   */
  public void update(HeldMessages held, int owned, long settled) {
    Map<Integer, HeldLane> lanes = new HashMap<>();
    for (LaneMessages lane : held.all()) {
      lanes.put(lane.lane, new HeldLane(lane.messages, OldestMessageAge.bornAt(lane.oldest())));
    }
    Seen last = seen;
    long fresh = settled < settledBefore ? settled : settled - settledBefore;
    settledBefore = settled;
    WorkSum work = counts ? counted(held, last.work) : last.work;
    seen = new Seen(lanes, owned, last.acknowledged + fresh, work);
  }

  private static WorkSum counted(HeldMessages held, WorkSum before) {
    Map<String, Integer> keys = new HashMap<>();
    int running = 0;
    int looked = 0;
    int unkeyed = 0;
    int most = 0;
    for (LaneMessages lane : held.all()) {
      running += lane.running();
      for (InFlightMessage inFlight = lane.oldest();
          inFlight != null && looked < MAX_SCANNED;
          inFlight = inFlight.next) {
        looked++;
        String key = inFlight.delivery.orderKey();
        if (key == null) {
          unkeyed++;
        } else {
          most = Math.max(most, keys.merge(key, 1, Integer::sum));
        }
      }
    }
    return before.plus(running, keys.size() + unkeyed, looked, most);
  }

  /** The state at the last check. */
  Seen seen() {
    return seen;
  }
}
