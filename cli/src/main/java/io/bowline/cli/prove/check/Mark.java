// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

/** What is known of a message. {@link MessageTable} has room for twelve marks. */
enum Mark {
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
  /** The late group found the message, or the message has not left the outbox. */
  STORED
}
