// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

/** How a send ended. */
public enum Outcome {
  /** The broker stored the message, as durably as it is configured to. */
  CONFIRMED,
  /**
   * No attempt has stored the message, so it is safe to send it again or to do something else
   * instead.
   */
  REJECTED,
  /**
   * The message may be stored, and may still be delivered. Send it again only under the same id.
   */
  UNKNOWN
}
