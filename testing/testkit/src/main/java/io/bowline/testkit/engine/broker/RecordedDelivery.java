// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.transport.Delivery;

/**
 * A delivery that a {@link RecordingGroupMember} received.
 *
 * @param delivery the delivery
 * @param text its body as text
 * @param polledAtNanos when it was polled, by {@link System#nanoTime}
 * @param assignment the assignment of its lane at that time
 */
public record RecordedDelivery(
    Delivery delivery, String text, long polledAtNanos, LaneAssignmentState assignment) {

  /**
   * An assignment of a lane.
   *
   * @param assigned whether the lane was assigned
   * @param revocationCount how often it had been revoked before
   */
  public record LaneAssignmentState(boolean assigned, int revocationCount) {}

  static RecordedDelivery of(Delivery delivery, LaneAssignmentState laneAssignment) {
    String text = new String(delivery.body(), UTF_8);
    return new RecordedDelivery(delivery, text, System.nanoTime(), laneAssignment);
  }

  @Override
  public String toString() {
    return text.length() > 40 ? text.substring(0, 40) + "…" : text;
  }
}
