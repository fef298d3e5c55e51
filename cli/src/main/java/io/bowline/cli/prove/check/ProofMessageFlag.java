// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

/**
 * A flag for one fact that is known about a message of a proof. {@link ProofMessageTable} has room
 * for twelve flags.
 */
enum ProofMessageFlag {
  INTENDED,
  CONFIRMED,
  REJECTED,
  ARRIVED,
  DAMAGED,
  /** A handler has returned, or has failed for good. */
  FINISHED,
  EFFECT,
  REPEATED,
  /** The message's first effect came after that of a later message of its key. */
  OVERTAKEN,
  DEAD,
  WAITS,
  /**
   * The group that reads the topic only at the end found the message, or the message has not left
   * the outbox.
   */
  STORED
}
