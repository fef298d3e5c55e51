// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import io.bowline.backlog.engine.BufferedLane;
import io.bowline.backlog.engine.WorkSum;
import io.bowline.consumer.engine.health.OldestMessageAge;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import java.util.HashMap;
import java.util.Map;

/**
 * What is in memory, by lane, and how busy the handlers are, as of the last check by the polling
 * thread. Written by that thread, read by any.
 */
public final class InMemoryBacklogSampler {
  /** The most messages whose keys are counted, so that a check stays short. */
  private static final int MAX_SCANNED_MESSAGES = 10_000;

  private final boolean samplesHandlerLoad;
  private volatile BacklogSnapshot snapshot = new BacklogSnapshot(Map.of(), 0, 0, WorkSum.ZERO);
  private long previousSettledCount;

  /**
   * The messages in memory and the handlers' load at one sample.
   *
   * @param lanes what is held, by lane
   * @param ownedLaneCount how many lanes only this member has; 0 if unknown
   * @param acknowledgedCount how many messages were acknowledged since the start
   */
  record BacklogSnapshot(
      Map<Integer, BufferedLane> lanes,
      int ownedLaneCount,
      long acknowledgedCount,
      WorkSum handlerLoadSums) {
    int bufferedMessageCount() {
      return lanes.values().stream().mapToInt(BufferedLane::messages).sum();
    }
  }

  /**
   * Creates a sampler whose first snapshot has no messages.
   *
   * @param samplesHandlerLoad whether running handlers and keys are counted
   */
  InMemoryBacklogSampler(boolean samplesHandlerLoad) {
    this.samplesHandlerLoad = samplesHandlerLoad;
  }

  /**
   * Takes a new snapshot of the messages in memory.
   *
   * @param settledCount how many messages the current subscription has acknowledged
   */
  public void sampleBacklog(ConsumerMessageBuffer held, int ownedLaneCount, long settledCount) {
    Map<Integer, BufferedLane> lanes = new HashMap<>();
    for (AssignedLaneState lane : held.allLanes()) {
      lanes.put(
          lane.lane,
          new BufferedLane(lane.messageCount, OldestMessageAge.createdAtMillis(lane.oldest())));
    }
    BacklogSnapshot last = snapshot;
    long fresh =
        settledCount < previousSettledCount ? settledCount : settledCount - previousSettledCount;
    previousSettledCount = settledCount;
    WorkSum work =
        samplesHandlerLoad
            ? addHandlerLoadSample(held, last.handlerLoadSums)
            : last.handlerLoadSums;
    snapshot = new BacklogSnapshot(lanes, ownedLaneCount, last.acknowledgedCount + fresh, work);
  }

  private static WorkSum addHandlerLoadSample(ConsumerMessageBuffer held, WorkSum before) {
    Map<String, Integer> keys = new HashMap<>();
    int running = 0;
    int looked = 0;
    int unkeyed = 0;
    int most = 0;
    for (AssignedLaneState lane : held.allLanes()) {
      running += lane.runningCount();
      for (InFlightMessage inFlight = lane.oldest();
          inFlight != null && looked < MAX_SCANNED_MESSAGES;
          inFlight = inFlight.nextInLane) {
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

  /** The messages in memory and the load of the handlers, as of the polling thread's last check. */
  BacklogSnapshot snapshot() {
    return snapshot;
  }
}
