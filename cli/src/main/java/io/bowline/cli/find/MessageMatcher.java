// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.find.SearchRequest.Criteria;
import io.bowline.cli.text.BidiControls;
import io.bowline.cli.text.BodyExcerpt;
import io.bowline.cli.text.BodyText;
import io.bowline.cli.text.HexSearchText;
import io.bowline.cli.text.SearchText;
import io.bowline.cli.text.TypedSpellings;
import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Compares messages with the criteria of a search, and extracts what is shown. Immutable. */
public final class MessageMatcher {
  /** A larger message is reduced at once, and not only if it is shown: 8 KiB. */
  static final int MAX_RETAINED_BYTES = 8 << 10;

  /** About what a header takes in memory, apart from its text. */
  static final int HEADER_OVERHEAD_BYTES = 64;

  private static final int MAX_HEADER_CHARS = 255;

  /** How well a message fits the search, the worst first. */
  enum Fit {
    NONE,
    /** The text is only in a header, which for a trace id is often chance. */
    HEADER,
    /** The text is only in a header, and the message was found in another place too. */
    HEADER_FOUND_ELSEWHERE,
    /** The text is in its body. */
    BODY,
    /** It is a copy of a message that was found in another place. */
    FOUND_ELSEWHERE,
    /** It has the id or the key. */
    EXACT
  }

  final Criteria criteria;

  /** The text, and what a typed term stands for if it was copied from a page. */
  private final List<String> spellings;

  private final List<SearchText> texts;

  private final @Nullable HexSearchText hexDigits;

  private final boolean searchesHeaders;
  private final OptionalInt bodyBytes;
  private final boolean withExcerpts;
  private final @Nullable String onlyId;

  /**
   * @param bodyBytes how many bytes are kept of each body, and of its headers; empty to keep none
   * @param withExcerpts whether the part of a body around its match is kept too
   */
  public MessageMatcher(Criteria criteria, OptionalInt bodyBytes, boolean withExcerpts) {
    this(criteria, bodyBytes, withExcerpts, null);
  }

  private MessageMatcher(
      Criteria criteria, OptionalInt bodyBytes, boolean withExcerpts, @Nullable String onlyId) {
    this.criteria = criteria;
    this.bodyBytes = bodyBytes;
    this.withExcerpts = withExcerpts;
    this.onlyId = onlyId;
    Set<SearchRequest.Leniency> leniency = criteria.leniency();
    this.searchesHeaders = leniency.contains(SearchRequest.Leniency.HEADERS);
    String text = criteria.text();
    Stream<String> typed =
        text != null && criteria.anyOf()
            ? Stream.of(text, undoDisplay(text)).filter(one -> !one.isEmpty())
            : Stream.ofNullable(text);
    this.spellings =
        (leniency.contains(SearchRequest.Leniency.IGNORE_CASE)
                ? typed.flatMap(TypedSpellings::of)
                : typed)
            .distinct()
            .toList();
    this.texts =
        spellings.stream()
            .map(one ->
                new SearchText(
                    one,
                    leniency.contains(SearchRequest.Leniency.IGNORE_CASE),
                    leniency.contains(SearchRequest.Leniency.JSON_ESCAPES)))
            .toList();
    this.hexDigits = text != null && criteria.anyOf() ? HexSearchText.of(text).orElse(null) : null;
  }

  /** Removes what a page adds to a text: escapes, and an ellipsis where it is cut. */
  private static String undoDisplay(String shown) {
    return BidiControls.unescape(shown.replaceAll("^… *|…$", ""));
  }

  /** Returns a matcher for one of the matching messages, which keeps this many bytes of it. */
  public MessageMatcher restrictTo(String messageId, int bytes) {
    return new MessageMatcher(criteria, OptionalInt.of(bytes), withExcerpts, messageId);
  }

  /**
   * Compares all but the time.
   *
   * @param followedIds the messages whose copies match even if a correction has changed them
   */
  Fit fit(Received message, Set<String> followedIds) {
    if (onlyId != null && !onlyId.equals(message.id())) {
      return Fit.NONE;
    }
    if (criteria.anyOf()) {
      if (hasTermAsIdOrKey(message)) {
        return Fit.EXACT;
      }
    } else if ((criteria.key() != null && !message.key().equals(Optional.of(criteria.key())))
        || (criteria.id() != null && !message.id().equals(criteria.id()))) {
      return Fit.NONE;
    } else if (texts.isEmpty()) {
      return Fit.EXACT;
    }
    boolean isFollowed = followedIds.contains(message.id());
    if (isInBody(message.body())) {
      return isFollowed ? Fit.FOUND_ELSEWHERE : Fit.BODY;
    }
    if (findHeader(message.headers()) != null) {
      return isFollowed ? Fit.HEADER_FOUND_ELSEWHERE : Fit.HEADER;
    }
    return isFollowed ? Fit.FOUND_ELSEWHERE : Fit.NONE;
  }

  private boolean hasTermAsIdOrKey(Received message) {
    for (String term : spellings) {
      if (isName(term, message.id()) || isName(term, message.key().orElse(""))) {
        return true;
      }
    }
    return false;
  }

  /** A typed term has no blanks at its ends, and those of a name are invisible. */
  private static boolean isName(String term, String name) {
    return term.equalsIgnoreCase(name) || term.equalsIgnoreCase(name.strip());
  }

  private boolean isInBody(byte[] body) {
    return findTextIn(body) != null || (hexDigits != null && hexDigits.isInBody(body));
  }

  private @Nullable SearchText findTextIn(byte[] body) {
    for (SearchText text : texts) {
      if (text.isInBody(body)) {
        return text;
      }
    }
    return null;
  }

  private Map.@Nullable Entry<String, String> findHeader(Map<String, String> headers) {
    if (searchesHeaders) {
      for (SearchText text : texts) {
        for (Map.Entry<String, String> header : headers.entrySet()) {
          if (isOfSender(header.getKey()) && text.isInHeader(header.getKey(), header.getValue())) {
            return header;
          }
        }
      }
    }
    return null;
  }

  /** The headers that describe a failure or a replay are neither searched nor listed. */
  private static boolean isOfSender(String header) {
    return !header.startsWith(DeadLetterHeaders.PREFIX) && !header.startsWith("bowline-replay");
  }

  /** Extracts what is shown of a message, late if it is small: most matches are displaced. */
  Supplier<Sighting.Content> contentOf(Received message) {
    // The message itself is not kept, since it holds the client's record with all raw headers.
    String type = message.type().map(MessageMatcher::shorten).orElse(null);
    byte[] body = message.body();
    Map<String, String> headers = new LinkedHashMap<>(message.headers());
    headers.keySet().removeIf(name -> !isOfSender(name));
    long size = body.length;
    for (Map.Entry<String, String> header : headers.entrySet()) {
      size += HEADER_OVERHEAD_BYTES + header.getKey().length() + header.getValue().length();
    }
    if (size <= MAX_RETAINED_BYTES) {
      return () -> extractContent(type, headers, body);
    }
    Sighting.Content content = extractContent(type, headers, body);
    return () -> content;
  }

  private Sighting.Content extractContent(
      @Nullable String type, Map<String, String> headers, byte[] body) {
    Map.Entry<String, String> header = findHeader(headers);
    HeaderLines listed = listHeaders(withExcerpts ? headers : Map.of(), bodyBytes.orElse(0));
    return new Sighting.Content(
        type,
        header == null ? null : shorten(header.getKey() + ": " + header.getValue()),
        header != null && !isInBody(body),
        listed.lines,
        listed.isCut,
        bodyBytes.isEmpty() ? null : BodyText.of(body, bodyBytes.getAsInt()),
        withExcerpts
            ? BodyExcerpt.of(body, findTextIn(body), bodyBytes.orElse(0)).orElse(null)
            : null);
  }

  private record HeaderLines(List<String> lines, boolean isCut) {}

  /** Lists headers within about this many bytes. An ellipsis marks each cut. */
  private static HeaderLines listHeaders(Map<String, String> headers, int maxBytes) {
    List<String> lines = new ArrayList<>();
    int left = maxBytes;
    boolean isCut = false;
    for (Map.Entry<String, String> header : new TreeMap<>(headers).entrySet()) {
      if (left <= 0) {
        lines.add("…");
        return new HeaderLines(lines, true);
      }
      String whole = header.getKey() + ": " + header.getValue();
      int maxChars = Math.max(MAX_HEADER_CHARS, left / 8);
      isCut |= whole.codePointCount(0, whole.length()) > maxChars;
      String line = LogSafeText.truncateAndEscape(whole, maxChars);
      lines.add(line);
      left -= HEADER_OVERHEAD_BYTES + line.length();
    }
    return new HeaderLines(lines, isCut);
  }

  private static String shorten(String header) {
    return LogSafeText.truncateAndEscape(header, MAX_HEADER_CHARS);
  }
}
