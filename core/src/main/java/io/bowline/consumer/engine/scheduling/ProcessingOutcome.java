// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

/** Why nothing more is to be done with a message, so that it can be acknowledged. */
public enum ProcessingOutcome {
  /** The handler has succeeded, now or before, or the message was replayed for another group. */
  HANDLED,
  /** The message has failed permanently, and its dead letter is confirmed. */
  DEAD_LETTERED,
  /** The message has followed an earlier one of its key to the dead letters, without a call. */
  KEY_PARKED,
  /** The message's copy on the parking topic is confirmed. */
  SHED,
  /** The message was moved into the retry store. */
  STORED,
  /**
   * The handler refused the message as too early while newly added lanes waited for it. It was sent
   * to its topic again, and that copy is confirmed.
   */
  RESENT,
  /** The message's tag does not pass the consumer's filter. */
  FILTERED,
  /** The group acknowledged the message earlier, while one before it in its lane was unfinished. */
  ACKNOWLEDGED_BEFORE,
  /**
   * The record is not meant for a handler. It is a watermark, or a seal or fence, which keep keys
   * in order while a topic gets more lanes.
   */
  CONTROL_RECORD
}
