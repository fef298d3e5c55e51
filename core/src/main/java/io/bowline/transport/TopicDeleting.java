// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

/**
 * A {@linkplain Transport#capability capability} of a transport that can delete what it has
 * created. It is for tools that create topics of their own; producers and consumers never use it.
 * Thread-safe.
 */
public interface TopicDeleting {
  /**
   * Deletes a topic with its messages, and its groups. Parts that do not exist are skipped, so a
   * call that failed can be repeated. The dead-letter topic needs a call of its own.
   *
   * @param topic as it was created. Its groups must have no members, and must read no other topic
   * @throws TransportException REFUSED if the broker does not permit it; UNKNOWN if it did not
   *     answer, or cannot do it yet
   */
  void delete(TopicSpec topic);
}
