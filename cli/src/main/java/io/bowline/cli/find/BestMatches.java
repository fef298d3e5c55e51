// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.find.MessageMatcher.Fit;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Keeps the matches that fit best, and of these the preferred ones. Confined to one thread. */
final class BestMatches {
  static final Comparator<Match> OLDEST_FIRST =
      Comparator.comparing(
          (Match one) -> Objects.requireNonNullElse(one.seen.since(), Instant.MIN));

  private final Map<Object, Match> byIdentity = new HashMap<>();
  private final NavigableSet<Match> worstFirst;
  private final Comparator<Match> order;
  private final int limit;
  private long count;
  private boolean overflowed;

  /**
   * A message that matches. Its content is extracted late, since most matches are displaced.
   *
   * @param index counts the matches as they are read
   * @param seen has no content
   * @param headerIds the other ids under which a group may have recorded it
   */
  record Match(
      Object identity,
      Fit fit,
      long index,
      Sighting seen,
      Supplier<Sighting.Content> content,
      Set<String> headerIds) {
    Sighting toSighting() {
      return new Sighting(seen.place(), seen.id(), seen.key(), seen.since(), content.get());
    }
  }

  /**
   * @param order matches that it does not distinguish are in the order of reading
   * @param prefersLast whether the limit keeps the last ones in that order, and not the first
   */
  BestMatches(Comparator<Match> order, boolean prefersLast, int limit) {
    this.order = order.thenComparingLong(Match::index);
    this.worstFirst =
        new TreeSet<>(
            Comparator.comparing(Match::fit)
                .thenComparing(prefersLast ? this.order : this.order.reversed()));
    this.limit = limit;
  }

  /** Offers a match, which replaces an earlier one with the same identity. */
  void offer(
      Object identity,
      Fit fit,
      Sighting seen,
      Supplier<Sighting.Content> content,
      Set<String> headerIds) {
    Match earlier = byIdentity.get(identity);
    if (earlier != null) {
      worstFirst.remove(earlier);
    }
    Match match =
        new Match(
            identity, fit, earlier == null ? count++ : earlier.index, seen, content, headerIds);
    byIdentity.put(identity, match);
    worstFirst.add(match);
    if (worstFirst.size() > limit) {
      byIdentity.remove(worstFirst.removeFirst().identity);
      overflowed = true;
    }
  }

  /** Whether a match was left out. */
  boolean hasOverflowed() {
    return overflowed;
  }

  /** The matches in their order. */
  Stream<Match> stream() {
    return worstFirst.stream().sorted(order);
  }
}
