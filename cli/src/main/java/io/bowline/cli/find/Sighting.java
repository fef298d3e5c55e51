// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.text.BodyExcerpt;
import io.bowline.cli.text.BodyText;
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

  /**
   * What is shown of a message. Each part is null if the message or its place has none.
   *
   * @param matchingHeader a header whose value has the searched text, as {@code name: value}
   * @param matchesOnlyByHeader whether a header has that text, and the body has not
   * @param headers those of the sender, as {@code name: value}; empty unless excerpts were asked
   *     for
   * @param body null also unless bodies were asked for
   * @param excerpt null also unless excerpts were asked for
   */
  public record Content(
      @Nullable String type,
      @Nullable String matchingHeader,
      boolean matchesOnlyByHeader,
      List<String> headers,
      boolean hasCutHeaders,
      @Nullable BodyText body,
      @Nullable BodyExcerpt excerpt) {
    static final Content NONE = new Content(null, null, false, List.of(), false, null, null);

    /** What must differ for a copy to be shown again. Places add headers of their own. */
    public Content withoutHeaders() {
      return new Content(
          type, matchingHeader, matchesOnlyByHeader, List.of(), false, body, excerpt);
    }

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

  /** Returns the same message in another place. */
  public Sighting in(Place other) {
    return new Sighting(other, id, key, since, content);
  }
}
