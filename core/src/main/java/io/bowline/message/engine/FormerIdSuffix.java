// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.Message;
import io.bowline.message.Received;
import java.util.Map;

/**
 * Lets a dead letter and its replay carry both the id and the {@linkplain Received#formerId former
 * id} of a message. The stamp has the former id, since other groups may have recorded only that. A
 * header names the suffix that is no part of the id. Pure.
 */
public final class FormerIdSuffix {
  public static final String HEADER = "bowline-id-suffix";

  private FormerIdSuffix() {}

  /** The id of a message whose stamp matches and has this id. */
  public static String removeFrom(String stampedId, Map<String, String> headers) {
    String suffix = headers.get(HEADER);
    return suffix != null
            && stampedId.length() > suffix.length()
            && stampedId.endsWith(suffix)
            && DerivedMessageId.parse(stampedId).isPresent()
        ? stampedId.substring(0, stampedId.length() - suffix.length())
        : stampedId;
  }

  /** Copies a message that a consumer has received, with the former id that it has there. */
  public static Message copyWithFormerId(Received message, String topic) {
    return copyWithStampedId(message, topic, message.formerId().orElse(message.id()));
  }

  /**
   * Copies a dead letter with the ids that its consumer gave it, however the reader spells the
   * dead-letter topic.
   */
  public static Message copyWithIdsOfStamp(Received letter, String topic) {
    return copyWithStampedId(letter, topic, idForStampOfCopy(letter));
  }

  /** The id of a dead letter, with the suffix that its stamp has. */
  public static String idForStampOfCopy(Received letter) {
    return letter.formerId().isPresent() ? letter.stamp().orElseThrow().id() : letter.id();
  }

  private static Message copyWithStampedId(Received message, String topic, String stampedId) {
    Message copy = Message.copyOf(message, topic);
    String suffix = stampedId.substring(message.id().length());
    return AppendOrigin.passOn(
        message, suffix.isEmpty() ? copy : copy.id(stampedId).header(HEADER, suffix));
  }
}
