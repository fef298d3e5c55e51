// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.search;

/** The table and state in which a search has found a message. */
public enum MessagePlace {
  /** The message is scheduled in an outbox. */
  SCHEDULED,
  /** The message is in an outbox, waiting for a relay. */
  OUTBOX,
  /** The message is in an outbox, and its key is parked. */
  OUTBOX_PARKED,
  /** An outbox has sent the message, and keeps it. */
  KEPT,
  /** The message is in the retry store, and its key will be tried again. */
  RETRYING,
  /** The message is in the retry store, and its key is parked. */
  RETRY_PARKED,
  /** A group has recorded the message as a dead letter, or as shed. */
  LETTER,
  /** A group has recorded that its dead letter was discarded. */
  LETTER_DISCARDED,
  /** The message is recorded as processed, by an inbox or a dedupe store. */
  APPLIED
}
