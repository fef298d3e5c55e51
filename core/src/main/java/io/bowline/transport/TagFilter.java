// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Names;
import io.bowline.transport.engine.WordPatterns;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The {@linkplain io.bowline.message.Message#tag(String) tags} that a group wants. Its consumers
 * apply it themselves, so a transport may ignore it. Immutable and thread-safe.
 *
 * <p>A pattern is words separated by dots, where {@code *} stands for one word and {@code #} for
 * any number of words, including none. For a message without a tag, consumers match its type
 * instead.
 */
public final class TagFilter {
  /** Passes every message. */
  public static final TagFilter ALL = new TagFilter(List.of("#"), false);

  private static final int MAX_PATTERN_BYTES = 255;

  private final List<String> patterns;
  private final List<String[]> patternWords;
  private final boolean brokerMayFilter;

  private TagFilter(List<String> patterns, boolean brokerMayFilter) {
    this.patterns = patterns;
    this.patternWords = patterns.stream().map(TagFilter::splitWords).toList();
    this.brokerMayFilter = brokerMayFilter;
  }

  /**
   * Passes the tags that match any of these patterns, and lets the broker drop the others.
   *
   * @throws IllegalArgumentException if there is no pattern or only {@code *}, or one is blank, has
   *     more than 255 bytes, blanks at an end, a {@code |}, a control character, or a wildcard
   *     within a word
   */
  public static TagFilter of(Collection<String> patterns) {
    if (patterns.isEmpty()) {
      throw new IllegalArgumentException("A filter needs at least one pattern; # passes all tags");
    }
    List<String> sorted =
        patterns.stream().map(TagFilter::requireValidPattern).distinct().sorted().toList();
    if (sorted.equals(List.of("*"))) { // in RocketMQ's own clients, * passes everything
      throw new IllegalArgumentException(
          "Pattern of tags '*' alone would skip untagged messages and tags with dots; # passes"
              + " all");
    }
    return sorted.contains("#") ? ALL : new TagFilter(sorted, true);
  }

  private static String requireValidPattern(String pattern) {
    String objection = findPatternError(Names.required("pattern of tags", pattern));
    if (objection != null) {
      throw new IllegalArgumentException(
          "Pattern of tags '%s': %s".formatted(LogSafeText.formatName(pattern), objection));
    }
    return pattern;
  }

  private static @Nullable String findPatternError(String pattern) {
    if (pattern.getBytes(UTF_8).length > MAX_PATTERN_BYTES) {
      return "the longest that every broker takes has " + MAX_PATTERN_BYTES + " bytes";
    }
    if (pattern.contains("|")) {
      return "give each alternative as a pattern of its own, without |";
    }
    if (!pattern.strip().equals(pattern) || pattern.chars().anyMatch(Character::isISOControl)) {
      return "remove control characters, and the blanks at its ends";
    }
    for (String word : splitWords(pattern)) {
      if (word.length() > 1 && hasWildcard(word)) {
        return "* and # stand for whole words between dots, as in order.*";
      }
    }
    return null;
  }

  private static boolean hasWildcard(String text) {
    return text.contains("*") || text.contains("#");
  }

  private static String[] splitWords(String text) {
    return text.split("\\.", -1);
  }

  /**
   * A copy that only the consumer applies, and not the broker, since a group must receive every
   * message in order to detect losses.
   */
  @CheckReturnValue
  public TagFilter inConsumer() {
    return new TagFilter(patterns, false);
  }

  /**
   * Whether the broker may leave out other tags and watermarks. It must still deliver a dead letter
   * that is {@linkplain io.bowline.message.DeadLetterHeaders#REPLAY_FOR replayed to the group} or
   * replayed without a tag (see {@link BrokerAdmin#filtersStoredMessages} for the others), and the
   * subscription must {@linkplain LossFacts#isFiltered report it}.
   */
  public boolean atBroker() {
    return brokerMayFilter;
  }

  /** The patterns, sorted. */
  public List<String> patterns() {
    return patterns;
  }

  /** Whether every message passes. */
  public boolean passesAll() {
    return patterns.equals(ALL.patterns);
  }

  /** Whether each pattern is a whole tag, without wildcards. */
  public boolean isExact() {
    return patterns.stream().noneMatch(TagFilter::hasWildcard);
  }

  /** Whether a message with this tag passes; null for one without a tag. */
  public boolean passes(@Nullable String tag) {
    if (tag == null) {
      return passesAll();
    }
    String[] given = splitWords(tag);
    for (String[] pattern : patternWords) {
      if (WordPatterns.matches(pattern, given)) {
        return true;
      }
    }
    return false;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof TagFilter that
        && patterns.equals(that.patterns)
        && brokerMayFilter == that.brokerMayFilter;
  }

  @Override
  public int hashCode() {
    return Objects.hash(patterns, brokerMayFilter);
  }

  @Override
  public String toString() {
    return patterns.toString();
  }
}
