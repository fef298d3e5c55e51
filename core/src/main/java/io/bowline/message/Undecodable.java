// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import io.bowline.engine.LogSafeText;

/**
 * Thrown by a {@link Codec} for a body that it can never read. A consumer dead-letters the message
 * at once.
 */
public final class Undecodable extends RuntimeException {
  private static final long serialVersionUID = 1;

  /**
   * Creates the exception with the problem of this body. The error message begins with the topic,
   * lane, position and id.
   *
   * @param problem what was expected, what was found, and where: the type and the position. Never a
   *     part of the body, since errors are logged
   */
  public Undecodable(Received message, String problem) {
    super(
        "Message "
            + LogSafeText.formatName(message.id())
            + " of "
            + LogSafeText.formatName(message.topic())
            + " lane "
            + message.origin().lane()
            + " position "
            + message.origin().position()
            + " cannot be decoded: "
            + problem);
  }
}
