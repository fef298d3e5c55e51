// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

/**
 * Implemented by the admin of a broker on which a further group can change where messages go. That
 * matters to a tool that reads as a group of its own.
 */
public interface UnroutedMessageCheck {
  /**
   * Whether a new group may take messages that no other group takes, and that the broker would
   * otherwise return to their senders or route elsewhere. Changes nothing.
   */
  boolean newGroupMayTakeUnrouted(String topic);
}
