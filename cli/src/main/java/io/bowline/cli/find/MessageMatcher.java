// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.find.SearchRequest.Criteria;
import io.bowline.cli.text.BodyExcerpt;
import io.bowline.cli.text.BodyText;
import io.bowline.cli.text.SearchText;
import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Compares messages with the criteria of a search, and extracts what is shown. Immutable. */
public final class MessageMatcher {
  /** A message with a larger body is reduced at once, and not only if it is shown: 8 KiB. */
  private static final int MAX_RETAINED_BODY_BYTES = 8 << 10;

  private static final int MAX_HEADER_CHARS = 255;

  /** How well a message fits the search, the worst first. */
  enum Fit {
    NONE,
    /** The text is in its body or a header. */
    TEXT,
    /** It is a copy of a message that was found in another place. */
    FOUND_ELSEWHERE,
    /** It has the id or the key. */
    EXACT
  }

  final Criteria criteria;
  private final @Nullable SearchText text;
  private final boolean searchesHeaders;
  private final OptionalInt bodyBytes;
  private final boolean withExcerpts;

  /**
   * @param bodyBytes how many bytes are kept of each body; empty to keep no bodies
   * @param withExcerpts whether the part of a body around its match is kept too
   */
  public MessageMatcher(Criteria criteria, OptionalInt bodyBytes, boolean withExcerpts) {
    this.criteria = criteria;
    this.bodyBytes = bodyBytes;
    this.withExcerpts = withExcerpts;
    Set<SearchRequest.Leniency> leniency = criteria.leniency();
    this.searchesHeaders = leniency.contains(SearchRequest.Leniency.HEADERS);
    this.text =
        criteria.text() == null
            ? null
            : new SearchText(
                criteria.text(),
                leniency.contains(SearchRequest.Leniency.IGNORE_CASE),
                leniency.contains(SearchRequest.Leniency.JSON_ESCAPES));
  }

  /**
   * Compares all but the time.
   *
   * @param followedIds the messages whose copies match even if a correction has changed them
   */
  Fit fit(Received message, Set<String> followedIds) {
    if (criteria.anyOf()) {
      if (message.key().filter(key -> key.equalsIgnoreCase(criteria.key())).isPresent()
          || message.id().equalsIgnoreCase(criteria.id())) {
        return Fit.EXACT;
      }
    } else if ((criteria.key() != null && !message.key().equals(Optional.of(criteria.key())))
        || (criteria.id() != null && !message.id().equals(criteria.id()))) {
      return Fit.NONE;
    } else if (text == null) {
      return Fit.EXACT;
    }
    if (!followedIds.isEmpty() && followedIds.contains(message.id())) {
      return Fit.FOUND_ELSEWHERE;
    }
    return (text != null && text.isInBody(message.body())) || findHeader(message) != null
        ? Fit.TEXT
        : Fit.NONE;
  }

  /**
   * Finds a header with the text. Those that describe a failure or a replay are not the sender's.
   */
  private Map.@Nullable Entry<String, String> findHeader(Received message) {
    if (text != null && searchesHeaders) {
      for (Map.Entry<String, String> header : message.headers().entrySet()) {
        if (!header.getKey().startsWith(DeadLetterHeaders.PREFIX)
            && !header.getKey().startsWith("bowline-replay")
            && text.isIn(header.getValue())) {
          return header;
        }
      }
    }
    return null;
  }

  /** Extracts what is shown of a message, late if it is small: most matches are displaced. */
  Supplier<Sighting.Content> contentOf(Received message) {
    if (message.body().length <= MAX_RETAINED_BODY_BYTES) {
      return () -> extractContent(message);
    }
    Sighting.Content content = extractContent(message);
    return () -> content;
  }

  private Sighting.Content extractContent(Received message) {
    Map.Entry<String, String> header = findHeader(message);
    byte[] body = message.body();
    return new Sighting.Content(
        message.type().map(MessageMatcher::shorten).orElse(null),
        header == null ? null : shorten(header.getKey() + ": " + header.getValue()),
        bodyBytes.isEmpty() ? null : BodyText.of(body, bodyBytes.getAsInt()),
        withExcerpts ? BodyExcerpt.of(body, text, bodyBytes.orElse(0)).orElse(null) : null);
  }

  private static String shorten(String header) {
    return LogSafeText.truncateAndEscape(header, MAX_HEADER_CHARS);
  }
}
