// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

/** Whether a message without an id may have taken effect through another delivery. */
public enum DeliveryHistory {
  /** The broker delivers it for the first time, so it has not. */
  FIRST,

  /**
   * Its first delivery comes from a retry store. If the acknowledgement of that was lost, a
   * redelivery may have overtaken it.
   */
  STORED_FIRST,

  /** The broker may have delivered it before. */
  REPEATED
}
