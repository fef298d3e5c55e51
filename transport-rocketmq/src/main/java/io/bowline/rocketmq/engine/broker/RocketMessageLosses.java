// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import io.bowline.gap.Gap.Cause;
import io.bowline.rocketmq.engine.message.MessagePosition;
import io.bowline.rocketmq.engine.message.RocketMessageConverter.SubscribedTopic;
import io.bowline.transport.Loss;

/**
 * Describes messages that were lost from a RocketMQ queue. A queue contains several lanes, and it
 * is unknown which of them lost messages, so a loss is reported once, for the lane that matches the
 * queue's number. Pure.
 */
public final class RocketMessageLosses {
  private static final int INCIDENT_ID_OFFSET_BITS = 40;

  private RocketMessageLosses() {}

  /**
   * A loss from an offset on.
   *
   * @param queue as in a {@link MessagePosition}
   */
  public static Loss of(
      SubscribedTopic topic, Cause cause, String queue, long offset, long messages, String detail) {
    int lane = new MessagePosition(queue, offset, "").queueNumber() % topic.lanes();
    return new Loss(lane, cause, computeIncidentId(queue, offset), messages, detail);
  }

  /** The broker deleted the messages from the group's position to the oldest that is left. */
  public static Loss byRetention(
      SubscribedTopic topic, String queue, long position, long oldestOffset) {
    return of(
        topic,
        Cause.RETENTION,
        queue,
        position,
        oldestOffset - position,
        ("The broker removed offsets %d to %d of queue %s, of any lane, before the group received"
                + " them. Have them sent again, and check the broker's fileReservedTime and free"
                + " disk space")
            .formatted(position, oldestOffset - 1, queue));
  }

  /**
   * Computes the id of a loss from its queue and offset, so that all members report the same loss
   * under the same id.
   */
  public static long computeIncidentId(String queue, long offset) {
    return (((long) queue.hashCode() << INCIDENT_ID_OFFSET_BITS) + offset) & Long.MAX_VALUE;
  }
}
