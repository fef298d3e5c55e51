// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

/**
 * Deliberate faults of the simulated transport, which prove that a simulation's final scenarios (a
 * failing key, a slow broker) detect them. They are not {@link BrokerFlaw}s, because a new constant
 * of a public enum breaks its users' switches.
 */
enum SimulatedTransportFlaw {
  NONE,
  /**
   * The transport delivers messages of a lane although the consumer has no capacity left for that
   * lane.
   */
  IGNORES_THE_ROOM_OF_A_LANE,
  /**
   * The transport pauses a lane that is too far ahead of its oldest unacknowledged message, and
   * does not report the pause.
   */
  HIDES_THE_LIMIT_OF_A_LANE,
  /** Counts only the body into the size of a delivery. */
  COUNTS_ONLY_BODIES,
  /** Lets a poll wait far beyond its timeout while deliveries are unsettled. */
  POLLS_LONG_WHILE_UNSETTLED,
  /**
   * The transport lets sends time out as UNKNOWN although the broker is still confirming earlier
   * ones.
   */
  TIMES_OUT_WHILE_IT_ANSWERS
}
