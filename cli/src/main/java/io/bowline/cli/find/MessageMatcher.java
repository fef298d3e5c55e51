// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.find.SearchRequest.Criteria;
import io.bowline.cli.find.SearchRequest.Leniency;
import io.bowline.cli.find.Sighting.Version;
import io.bowline.cli.text.BidiControls;
import io.bowline.cli.text.BodyExcerpt;
import io.bowline.cli.text.BodyText;
import io.bowline.cli.text.HexSearchText;
import io.bowline.cli.text.SearchText;
import io.bowline.cli.text.TypedSpellings;
import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.ResentCopies;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/** Compares messages with the criteria of a search, and extracts what is shown. Immutable. */
public final class MessageMatcher {
  /** A larger message is reduced at once, and not only if it is shown: 8 KiB. */
  static final int MAX_RETAINED_BYTES = 8 << 10;

  /** About what a header takes in memory, apart from its text. */
  static final int HEADER_OVERHEAD_BYTES = 64;

  private static final int MAX_HEADER_CHARS = 255;

  /** A shorter text is in generated ids by chance. */
  private static final int MIN_PIECE_OF_ID = 8;

  /** How well a message fits the search, the worst first. */
  public enum Fit {
    NONE,
    /** The text is only in a header, which for a trace id is often chance. */
    HEADER,
    /** The text is only in a header, and the message was found in another place too. */
    HEADER_FOUND_ELSEWHERE,
    /** The text is in its body, or a piece of its key or id. */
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

  private final OptionalInt bodyBytes;
  private final boolean withExcerpts;
  private final @Nullable String onlyId;

  /**
   * @param bodyBytes how many bytes are kept of each body, and of its headers; empty to keep none
   * @param withExcerpts whether the part of a body around its match is kept too
   * @param onlyId the only message that can match; null for any
   */
  public MessageMatcher(
      Criteria criteria, OptionalInt bodyBytes, boolean withExcerpts, @Nullable String onlyId) {
    this.criteria = criteria;
    this.bodyBytes = bodyBytes;
    this.withExcerpts = withExcerpts;
    this.onlyId = onlyId;
    Set<Leniency> leniency = criteria.leniency();
    String text = criteria.text();
    Stream<String> typed =
        text != null && criteria.anyOf()
            ? Stream.of(text, undoDisplay(text)).filter(one -> !one.isEmpty())
            : Stream.ofNullable(text);
    this.spellings =
        (leniency.contains(Leniency.IGNORE_CASE) ? typed.flatMap(TypedSpellings::of) : typed)
            .distinct()
            .toList();
    this.texts =
        spellings.stream()
            .map(one ->
                new SearchText(
                    one,
                    leniency.contains(Leniency.IGNORE_CASE),
                    leniency.contains(Leniency.JSON_ESCAPES)))
            .toList();
    this.hexDigits = text != null && criteria.anyOf() ? HexSearchText.of(text).orElse(null) : null;
  }

  /** Removes what a page adds to a text: escapes, and an ellipsis where it is cut. */
  private static String undoDisplay(String shown) {
    return BidiControls.unescape(shown.replaceAll("^… *|…$", ""));
  }

  /**
   * Compares all but the time.
   *
   * @param followedIds the messages whose copies match even if a correction has changed them
   */
  Fit fit(Received message, Set<String> followedIds) {
    String id = message.id();
    return fit(id, message.key(), message.headers(), message.body(), followedIds.contains(id));
  }

  private Fit fit(
      String id,
      Optional<String> key,
      Map<String, String> headers,
      byte[] body,
      boolean isFollowed) {
    if (onlyId != null && !onlyId.equals(id)) {
      return Fit.NONE;
    }
    if (criteria.anyOf()) {
      if (isTerm(id) || isTerm(key.orElse(""))) {
        return Fit.EXACT;
      }
    } else if ((criteria.key() != null && !key.equals(Optional.of(criteria.key())))
        || (criteria.id() != null && !id.equals(criteria.id()))) {
      return Fit.NONE;
    } else if (texts.isEmpty()) {
      return Fit.EXACT;
    }
    if (isInBody(body) || isInName(key.orElse(""), 1) || isInName(id, MIN_PIECE_OF_ID)) {
      return isFollowed ? Fit.FOUND_ELSEWHERE : Fit.BODY;
    }
    if (findHeader(headers) != null) {
      return isFollowed ? Fit.HEADER_FOUND_ELSEWHERE : Fit.HEADER;
    }
    return isFollowed ? Fit.FOUND_ELSEWHERE : Fit.NONE;
  }

  /** A typed term has no blanks at its ends, and those of a name are invisible. */
  private boolean isTerm(String name) {
    return spellings.stream().anyMatch(name.strip()::equalsIgnoreCase);
  }

  private boolean isInName(String name, int minLength) {
    return criteria.leniency().contains(Leniency.KEYS)
        && Objects.requireNonNull(criteria.text()).length() >= minLength
        && texts.stream().anyMatch(text -> text.isIn(name));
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
    if (criteria.leniency().contains(Leniency.HEADERS)) {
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

  /**
   * Extracts what is shown of a message, late if it is small: most matches are displaced.
   *
   * @param isCorrected whether its place records that its body was corrected
   */
  Supplier<Sighting.Content> contentOf(Received message, boolean isCorrected) {
    // The message itself is not kept, since it holds the client's record with all raw headers.
    String id = message.id();
    Optional<String> key = message.key();
    Version version = isCorrected ? Version.CORRECTED : versionOf(message.headers());
    String type = message.type().map(MessageMatcher::shorten).orElse(null);
    byte[] body = message.body();
    Map<String, String> headers = new LinkedHashMap<>(message.headers());
    headers.keySet().removeIf(name -> !isOfSender(name));
    Supplier<Sighting.Content> extraction =
        () -> {
          Map.Entry<String, String> header = findHeader(headers);
          HeaderLines listed = listHeaders(withExcerpts ? headers : Map.of(), bodyBytes.orElse(0));
          return new Sighting.Content(
              fit(id, key, headers, body, false),
              version,
              checksumOf(body),
              type,
              header == null ? null : shorten(header.getKey() + ": " + header.getValue()),
              listed.lines,
              listed.isCut,
              bodyBytes.isEmpty() ? null : BodyText.of(body, bodyBytes.getAsInt()),
              withExcerpts
                  ? BodyExcerpt.of(body, findTextIn(body), bodyBytes.orElse(0)).orElse(null)
                  : null);
        };
    long size = body.length;
    for (Map.Entry<String, String> header : headers.entrySet()) {
      size += HEADER_OVERHEAD_BYTES + header.getKey().length() + header.getValue().length();
    }
    if (size <= MAX_RETAINED_BYTES) {
      return extraction;
    }
    Sighting.Content content = extraction.get();
    return () -> content;
  }

  static int checksumOf(byte[] body) {
    CRC32 checksum = new CRC32();
    checksum.update(body);
    return (int) checksum.getValue();
  }

  static Version versionOf(Map<String, String> headers) {
    if (headers.containsKey(DeadLetterHeaders.REPLAYS)) {
      return Version.REPLAYED;
    }
    boolean isForOneGroup =
        headers.getOrDefault(DeadLetterHeaders.REPLAY_FOR, "").endsWith(" " + ResentCopies.NO_RUN);
    return isForOneGroup ? Version.RESENT : Version.AS_SENT;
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
