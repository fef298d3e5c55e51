// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a search looks for, and how far it reads.
 *
 * @param joinReplayGroup whether dead letters may be read where that counts as a delivery
 * @param allLanes whether a search by key also reads the lanes that the key cannot have
 * @param maxMatches the most matching messages that are kept from one topic or table
 * @param newest how many of a topic's newest messages are read at least
 * @param readTimeout the time for reading all topics and tables
 */
public record SearchRequest(
    MessageMatcher matcher,
    boolean joinReplayGroup,
    boolean allLanes,
    int maxMatches,
    long newest,
    Duration readTimeout) {
  /** How many of a topic's newest messages a search by text reads by default. */
  public static final long DEFAULT_NEWEST = 100_000;

  Criteria criteria() {
    return matcher.criteria;
  }

  /**
   * The topics in which dead letters are searched.
   *
   * @param own those that are known to be for this topic
   * @param withoutLetters those that had no letter of this topic when they had this fingerprint
   */
  public record DeadLetterTopics(
      List<String> own, Map<String, TopicFingerprint> withoutLetters, Choice choice) {}

  /** How the dead-letter topics were chosen. Those that are named like one are added to most. */
  public enum Choice {
    /** The operator has named them all, so none is added. */
    NAMED,
    /** Not at all, so it is reported if no topic turns out to be for the searched one. */
    NONE,
    /** By reading all topics. */
    COMPLETE,
    /** By reading topics, and the caller has reported that it may have missed one. */
    INCOMPLETE
  }

  /** A way in which a text also matches. */
  public enum Leniency {
    IGNORE_CASE,
    JSON_ESCAPES,
    HEADERS,
    /** It may be a piece of the key, or of the id. */
    KEYS
  }

  /**
   * The id, the key and a piece of the body of the wanted messages; null where none is given.
   *
   * @param anyOf whether one of them is enough; otherwise all must match
   */
  public record Criteria(
      @Nullable String id,
      @Nullable String key,
      @Nullable String text,
      boolean anyOf,
      Set<Leniency> leniency,
      TimeRange time) {
    /**
     * Matches the messages that have this term in their id, key or body or in a header, in any
     * case. An empty term matches all.
     */
    public static Criteria asTyped(String term, TimeRange time) {
      return term.isEmpty()
          ? new Criteria(null, null, null, false, Set.of(), time)
          : new Criteria(term, term, term, true, Set.of(Leniency.values()), time);
    }

    /** The id that every match has, if any. */
    @Nullable String requiredId() {
      return anyOf ? null : id;
    }

    /** The key that every match has, if any. */
    @Nullable String requiredKey() {
      return anyOf ? null : key;
    }

    /** Whether a database can select the matching rows by itself. */
    boolean isExact() {
      return !anyOf && leniency.isEmpty() && !time.isBounded();
    }
  }
}
