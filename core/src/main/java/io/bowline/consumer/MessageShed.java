// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

/**
 * The reason of a copy on a parking topic: the backlog was high, and {@link ConsumerBuilder#shed}
 * chose the message as one that can wait. The copy has the name of this class.
 */
public final class MessageShed extends RuntimeException {
  private static final long serialVersionUID = 1;

  /**
   * Creates the reason for a message that was diverted to the parking topic.
   *
   * @param backlogDescription the size of the backlog, in words
   */
  public MessageShed(String backlogDescription) {
    super("shed: " + backlogDescription, null, false, false);
  }
}
