// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.store.RequiredStore;

/**
 * The retry store of a consumer. Healthy keys do not need it, and would stop if all members left
 * during an outage. So it explains a standstill only if a whole lane waits for it.
 */
record RetryStoreDependency(RetryStoreMonitor state, RetryKeyCacheLoader keyCacheLoader)
    implements RequiredStore {
  @Override
  public String name() {
    return "retry store";
  }

  /**
   * Reports the result of the last call, since the store's own thread calls the store all the time.
   */
  @Override
  public void probe() {
    if (!state.isAnswering()) {
      throw new IllegalStateException("The retry store has not answered its last call");
    }
  }

  @Override
  public boolean couldOutageExplainStall(StalledConsumerState standstill) {
    return !standstill.handlerRunning()
        && keyCacheLoader.keysOfAllLanes().stream()
            .anyMatch(known ->
                isLaneWaitingForStore(known, standstill.isLaneFull().test(known.lane.lane)));
  }

  private static boolean isLaneWaitingForStore(LaneRetryKeyCache laneKeys, boolean isLaneFull) {
    for (InFlightMessage message = laneKeys.lane.oldest();
        message != null;
        message = message.nextInLane) {
      if (message.awaitsRetryStore && (isLaneFull || !laneKeys.isCompleteFor(message))) {
        return true;
      }
    }
    return false;
  }
}
