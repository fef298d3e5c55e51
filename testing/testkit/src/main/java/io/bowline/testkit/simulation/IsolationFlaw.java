// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

/**
 * Deliberate faults of the simulated transport, which prove that the episodes detect them. They are
 * no {@link BrokerFlaw}s, because a new constant of a public enum breaks its users' switches.
 */
enum IsolationFlaw {
  NONE,
  /** Hands out messages of a lane that has no room. */
  IGNORES_THE_ROOM_OF_A_LANE,
  /** Pauses a lane at its span, and does not report that. */
  HIDES_THE_LIMIT_OF_A_LANE,
  /** Counts only the body into the size of a delivery. */
  COUNTS_ONLY_BODIES,
  /** Lets a poll wait far beyond its timeout while deliveries are unsettled. */
  POLLS_LONG_WHILE_UNSETTLED,
  /** Ends sends as UNKNOWN while it answers those before them. */
  TIMES_OUT_WHILE_IT_ANSWERS
}
