// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * What a search looks for in one topic, and how far it reads.
 *
 * @param groups the groups to ask; if empty, all that the broker lists
 * @param deadLetterTopics null to choose them by their names
 * @param joinReplayGroup whether dead letters may be read where that counts as a delivery
 * @param allLanes whether a search by key also reads the lanes that the key cannot have
 * @param maxMatches the most matching messages that are kept from one topic or table
 * @param newest how many of the topic's newest messages are read at least
 * @param readTimeout the time for reading the topic and its dead letters
 * @param bodyBytes how many bytes are kept of each body; empty to keep no bodies
 */
public record SearchRequest(
    String topic,
    Criteria criteria,
    List<String> groups,
    @Nullable List<String> deadLetterTopics,
    boolean joinReplayGroup,
    boolean allLanes,
    int maxMatches,
    long newest,
    Duration readTimeout,
    OptionalInt bodyBytes) {
  /** How many of a topic's newest messages a search by text reads by default. */
  public static final long DEFAULT_NEWEST = 100_000;

  /**
   * The id, the key and a piece of the body of the wanted messages; null where none is given.
   *
   * @param anyOf whether one of them is enough; otherwise all must match
   */
  public record Criteria(
      @Nullable String id, @Nullable String key, @Nullable String text, boolean anyOf) {
    /** Matches the messages that have this term as their id, as their key or in their body. */
    public static Criteria anyOf(String term) {
      return new Criteria(term, term, term, true);
    }

    /** The id that every match has, if any. */
    @Nullable String requiredId() {
      return anyOf ? null : id;
    }

    /** The key that every match has, if any. */
    @Nullable String requiredKey() {
      return anyOf ? null : key;
    }

    /** Splits these criteria into those whose parts must all match, the most exact first. */
    List<Criteria> alternatives() {
      return anyOf
          ? List.of(
              new Criteria(id, null, null, false),
              new Criteria(null, key, null, false),
              new Criteria(null, null, text, false))
          : List.of(this);
    }
  }
}
