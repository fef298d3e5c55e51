// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

/**
 * Implemented by the admin of a broker that routes each message to the queues of groups, and does
 * not store one that no queue takes.
 */
public interface UnroutedMessageCheck {
  /**
   * Whether a topic is known to feed only the queues of its groups, so that without a group the
   * broker has none of its messages. Changes nothing.
   *
   * @throws io.bowline.transport.TransportException REFUSED if the topic does not exist
   */
  boolean feedsOnlyGroups(String topic);
}
