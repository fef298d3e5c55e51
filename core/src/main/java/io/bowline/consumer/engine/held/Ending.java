// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

/** Why nothing more is to be done with a message, so that it can be acknowledged. */
public enum Ending {
  /** Its handler has succeeded, now or before, or it was replayed for another group. */
  HANDLED,
  /** It has failed for good, and its dead letter is confirmed. */
  DEAD_LETTERED,
  /** It has followed an earlier message of its key to the dead letters, without a call. */
  KEY_PARKED,
  /** Its copy on the parking topic is confirmed. */
  SHED,
  /** It was moved into the retry store. */
  STORED,
  /** It was out of turn while its topic grew, and its copy in that topic is confirmed. */
  RESENT,
  /** Its tag is unwanted. */
  FILTERED,
  /** It is a watermark, a seal or a fence. */
  CONTROL_RECORD
}
