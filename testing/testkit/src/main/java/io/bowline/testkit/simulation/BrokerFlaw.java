// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

/** Deliberate faults of the simulated broker, which prove that a simulation detects them. */
enum BrokerFlaw {
  /** The broker has no deliberate fault. */
  NONE,
  /** Confirms sends that it did not store. */
  CONFIRMS_WHAT_IT_LOST,
  /** Loses messages that it stored and confirmed. */
  LOSES_WHAT_IT_STORED,
  /** Hands the messages of a lane out in the wrong order. */
  HANDS_OUT_OF_ORDER,
  /** Says that a message was not stored when it was. */
  REFUSES_WHAT_IT_STORED,
  /** Treats the acceptance of a message as that of all earlier ones in its lane. */
  ACCEPTS_ALL_BEFORE,
  /** Hands out more messages than were asked for. */
  HANDS_OUT_TOO_MANY
}
