// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Keeps the best of the matches that it is offered. Confined to one thread. */
final class BestMatches<T> {
  private final NavigableSet<T> kept;
  private final int limit;
  private boolean overflowed;

  /**
   * @param worstFirst must distinguish all matches
   */
  BestMatches(Comparator<T> worstFirst, int limit) {
    this.kept = new TreeSet<>(worstFirst);
    this.limit = limit;
  }

  void offer(T match) {
    kept.add(match);
    if (kept.size() > limit) {
      kept.pollFirst();
      overflowed = true;
    }
  }

  /** Whether a match was left out. */
  boolean hasOverflowed() {
    return overflowed;
  }

  /** The matches, the worst first. */
  Stream<T> stream() {
    return kept.stream();
  }
}
