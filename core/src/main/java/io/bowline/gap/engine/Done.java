// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.ChainState;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.NumberSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The numbers of a chain that are not expected: the completed ones, if they are tracked, and the
 * explained ones. They are separate sets, since an explained number that arrives is not a
 * duplicate. Pure.
 */
final class Done {
  /** The maximum number of ranges of explained numbers, of holes, and of numbers set aside. */
  static final int MAX_SPANS = 1_024;

  private static final NumberSet NONE = new NumberSet(); // never written to

  private long base;
  private @Nullable NumberSet explained;
  private @Nullable Completed completed;

  /** Creates an empty state, without tracking completed numbers. */
  Done() {}

  /** Restores a saved state. */
  Done(ChainState saved) {
    base = saved.extent().base();
    completed = new Completed(saved);
    saved.explained().forEach(this::explain);
  }

  /** Numbers below this one are unknown; 0 before the first contact. */
  long base() {
    return base;
  }

  /** Starts again with this number. */
  void begin(long number) {
    base = number;
    completed = completed == null ? null : new Completed(number - 1);
  }

  /** Removes numbers below this one. */
  void beginNotBelow(long number) {
    base = Math.max(base, number);
  }

  /** Tracks completed numbers from now on. */
  void keepCompleted() {
    completed = new Completed(Math.max(0, base - 1));
  }

  /** The completed numbers; null if they are not tracked. */
  @Nullable Completed completed() {
    return completed;
  }

  /** Adds the number of a finished message; {@code setAside} if it was not processed. */
  void complete(long number, boolean setAside) {
    Completed kept = completed;
    if (kept == null || number < base) {
      return;
    }
    if (explained != null) {
      explained.remove(number, number);
    }
    if (setAside) {
      kept.setAside(number);
    }
    kept.add(number, explainedOrNone());
    while (kept.holes().count() > MAX_SPANS) {
      base = kept.holes().removeFirst() + 1;
    }
  }

  /** Whether this number is known to be completed. */
  boolean isCompleted(long number) {
    return completed != null && number >= base && completed.contains(number, explainedOrNone());
  }

  /** The tracked numbers below this one that are neither completed nor explained. */
  NumberSet outstandingBelow(long end) {
    return completed == null
        ? new NumberSet()
        : completed.lackingIn(base, end - 1).without(explainedOrNone());
  }

  private NumberSet explainedOrNone() {
    return explained == null ? NONE : explained;
  }

  /** Adds numbers that have not arrived and are not expected any more. */
  void explain(Range range) {
    NumberSet spans = explained == null ? new NumberSet() : explained;
    explained = spans;
    spans.add(range.from(), range.to());
    if (spans.count() > MAX_SPANS) {
      beginNotBelow(spans.removeFirst() + 1);
    }
    if (completed != null) {
      completed.advance(spans);
    }
  }

  /** Handles the arrival of a number; returns whether it was explained. */
  boolean arriveIfExplained(long number) {
    boolean known = explained != null && explained.contains(number);
    if (known && completed == null) { // else it stays explained until it is completed
      explainedOrNone().remove(number, number);
    }
    return known;
  }

  List<Range> explained() {
    return explainedOrNone().ranges();
  }
}
