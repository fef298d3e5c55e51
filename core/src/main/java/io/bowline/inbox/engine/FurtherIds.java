// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.DerivedMessageId;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * The ids that an inbox or a dedupe store records beside a message's own, where that does not
 * identify it. Stores keep them, so the results for the same message must never change. Pure.
 */
public final class FurtherIds {
  private FurtherIds() {}

  /**
   * The ids of a dead letter, which shares its own id with the letters of other groups.
   *
   * @param ofGroup identifies the letter
   * @param marker is recorded with the first letter of an id. Without it, the own id was recorded
   *     by 1.10.0 or earlier for a letter of an unknown group, and so stands for all
   */
  public record Letter(String ofGroup, String marker) {}

  /** Empty unless the message is a dead letter. */
  public static Optional<Letter> ofLetter(Received message, String ownId) {
    return Optional.ofNullable(message.headers().get(DeadLetterHeaders.GROUP))
        .map(group -> new Letter(derive(ownId, "letter of " + group), derive(ownId, "letters")));
  }

  private static String derive(String ownId, String meaning) {
    return DerivedMessageId.of(ownId, 0, meaning, null, Map.of(), new byte[0]);
  }

  /** A hash of the message, if its own id differs at each delivery. Equal messages share it. */
  public static Optional<String> ofContent(Received message, String ownId) {
    if (!message.hasNewIdAtEachDelivery() || !ownId.equals(message.id())) {
      return Optional.empty();
    }
    String timeAndTag =
        message.timestamp().map(Instant::getEpochSecond).orElse(0L)
            + " "
            + message.tag().orElse("");
    return Optional.of(
        DerivedMessageId.of(
            "content",
            0,
            timeAndTag,
            message.key().orElse(null),
            message.headers(),
            message.body()));
  }

  /** Is recorded with a hash that a redelivery has recorded first. */
  public static String ofRedeliveredContent(String contentId) {
    return derive(contentId, "redelivered");
  }

  /** Why a redelivered message whose hash is recorded can be neither skipped nor handled. */
  public static String describeDoubt(Received message) {
    return ("A message of topic %s has no id and may have been delivered before, and an equal"
            + " message has been processed. It is either that one or a second one, so it is not"
            + " handled. If its effect is missing, replay its dead letter, and otherwise"
            + " discard it. To prevent this, let the sender set the property message-id, or"
            + " name a unique header with idHeader (id-header in Spring)")
        .formatted(message.topic());
  }
}
