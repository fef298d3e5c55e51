// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Stamp;

/** The sources in the stamps of a group's dead letters and shed messages. Pure. */
public final class LetterSources {
  private LetterSources() {}

  public static String ofDeadLetters(String group) {
    return group + ".dead-letters";
  }

  public static String ofShedMessages(String group) {
    return group + ".shed";
  }

  /**
   * Whether a consumer has stored this message as a dead letter, or has shed it. The headers alone
   * do not prove that, since an application's copy of a letter inherits them.
   */
  public static boolean isLetter(Received message) {
    String group = message.headers().get(DeadLetterHeaders.GROUP);
    return group != null
        && message
            .stamp()
            .map(Stamp::source)
            .filter(source ->
                source.equals(ofDeadLetters(group)) || source.equals(ofShedMessages(group)))
            .isPresent();
  }
}
