// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog.engine;

import io.bowline.backlog.BacklogPolicy;
import io.bowline.backlog.BacklogView;

/**
 * Whether a backlog is high. The level changes at the two thresholds of a {@link BacklogPolicy},
 * and stays the same between them and while the backlog is unknown. Pure; not thread-safe.
 */
public final class BacklogLevel {
  /**
   * The level counts as outdated once the backlog could not be measured this many times in a row:
   * 3.
   */
  public static final int MOST_UNKNOWN = 3;

  private final BacklogPolicy policy;
  private boolean high;
  private int consecutiveUnknownCount;

  /** How a measurement has changed the level of the backlog. */
  public enum Change {
    /** The measurement has not changed whether the backlog counts as high. */
    NONE,
    /** The level became high. */
    ROSE,
    /** The level became low. */
    FELL
  }

  /** Starts with a low level. */
  public BacklogLevel(BacklogPolicy policy) {
    this.policy = policy;
  }

  /** Adds a measurement of the backlog, and returns how it has changed the level. */
  public Change next(BacklogView view) {
    if (!view.isKnown()) {
      consecutiveUnknownCount = Math.min(consecutiveUnknownCount + 1, MOST_UNKNOWN);
      return Change.NONE;
    }
    consecutiveUnknownCount = 0;
    boolean turns = high ? policy.isLow(view) : policy.isHigh(view);
    if (!turns) {
      return Change.NONE;
    }
    high = !high;
    return high ? Change.ROSE : Change.FELL;
  }

  /** Whether the backlog is high. */
  public boolean isHigh() {
    return high;
  }

  /** Whether the backlog is high, and that level is not outdated. */
  public boolean isSurelyHigh() {
    return high && consecutiveUnknownCount < MOST_UNKNOWN;
  }
}
