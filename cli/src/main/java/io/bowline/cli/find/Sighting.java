// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.text.BodyExcerpt;
import io.bowline.cli.text.BodyText;
import io.bowline.message.Received;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A message, as a search has seen it in one place.
 *
 * @param since when it came there, or into the topic, by the clock of that place; null if unknown
 */
public record Sighting(
    Place place, String id, Optional<String> key, @Nullable Instant since, Content content) {

  /** A message without its content. */
  Sighting(Place place, Received message, @Nullable Instant since) {
    this(place, message.id(), message.key(), since, Content.NONE);
  }

  /** How a body relates to the one that was sent. */
  public enum Version {
    AS_SENT,
    /** A repair has sent it again, perhaps with a correction. */
    RESENT,
    /** A replay has sent it again, perhaps with a correction. */
    REPLAYED,
    /** It was corrected in the retry store. */
    CORRECTED
  }

  /**
   * What is shown of a message. Each part is null if the message or its place has none.
   *
   * @param checksum of the whole body
   * @param matchingHeader a header whose value has the searched text, as {@code name: value}
   * @param headers those of the sender, as {@code name: value}; empty unless excerpts were asked
   *     for
   * @param body null also unless bodies were asked for
   * @param excerpt null also unless excerpts were asked for
   */
  public record Content(
      MessageMatcher.Fit fit,
      @Nullable Version version,
      int checksum,
      @Nullable String type,
      @Nullable String matchingHeader,
      List<String> headers,
      boolean hasCutHeaders,
      @Nullable BodyText body,
      @Nullable BodyExcerpt excerpt) {
    static final Content NONE =
        new Content(MessageMatcher.Fit.NONE, null, 0, null, null, List.of(), false, null, null);

    /** Whether a part of the body or of the headers is left out. */
    public boolean isCut() {
      return (body != null && body.isCut()) || hasCutHeaders;
    }
  }

  /** The position in the topic; null in all other places. */
  public Place.@Nullable Topic inTopic() {
    if (place instanceof Place.Group position) {
      return position.copy();
    }
    return place instanceof Place.Topic copy ? copy : null;
  }

  /** Whether this is the copy that its producer has sent to the topic. */
  boolean isOriginalInTopic() {
    return inTopic() != null && content.version == Version.AS_SENT;
  }

  /** Whether this is the row of an outbox whose relay has not sent it. */
  boolean isUnsent() {
    return place instanceof Place.Outbox && place.state() != Place.State.KEPT;
  }

  Sighting in(Place other) {
    return new Sighting(other, id, key, since, content);
  }
}
