// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.engine.health.StoreOutageDetector;
import io.bowline.move.engine.ConsumerBrokerChangeHold;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides whether a consumer may be a member of its group. It may not while it is cut off from a
 * store, while its topic is on another broker, or while the group is paused. Confined to the
 * polling thread, except {@link #healthReasons}.
 */
record GroupMembershipGuard(
    StoreOutageDetector storeOutageDetector, ConsumerBrokerChangeHold brokerChangeHold) {
  /** Whether the consumer must not join at its start; waits for the broker and the store. */
  boolean mustStayOutAtStart() {
    return brokerChangeHold.mustWaitAtStart();
  }

  /** Whether a consumer that is out of its group must not join yet. */
  boolean mustStayOut() {
    return storeOutageDetector.checkStillWaiting()
        || brokerChangeHold.mustStayOutOfGroup(true)
        || brokerChangeHold.mustNotJoinForPause();
  }

  /**
   * Whether a member must finish its messages and leave. For a pause it lets its calls end first,
   * however long they take, since no other member waits for its lanes.
   *
   * @param hasNoMessages whether it has no message in memory
   */
  boolean mustLeave(boolean hasNoMessages, PollLoop loop) {
    return brokerChangeHold.mustStayOutOfGroup(hasNoMessages)
        || (brokerChangeHold.mustLeaveForPause() && !loop.hasRunningCalls());
  }

  /** Why the consumer stays out of its group, or may have to, for its health. */
  List<String> healthReasons() {
    return Stream.concat(
            brokerChangeHold.reason().stream(), storeOutageDetector.healthReason().stream())
        .toList();
  }

  void close() {
    brokerChangeHold.close();
    storeOutageDetector.close();
  }
}
