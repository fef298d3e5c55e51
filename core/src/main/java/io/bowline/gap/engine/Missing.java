// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.Gap;
import io.bowline.gap.Gap.KeyNumbers;
import java.util.ArrayList;
import java.util.List;

/**
 * A range of missing numbers. Times are milliseconds since 1970.
 *
 * @param since when a later number arrived
 * @param promisedAt when an arrival said that they were stored before it, or {@link #NOT_PROMISED}
 * @param reported whether the gap was reported
 */
record Missing(
    long from, long to, long since, long promisedAt, boolean reported, List<KeyNumbers> keys) {
  /**
   * Stands for the time of confirmation while no arrival has said that the missing messages were
   * stored: they may still arrive.
   */
  static final long NOT_PROMISED = Long.MAX_VALUE;

  static Missing suspect(long from, long to, long since) {
    return new Missing(from, to, since, NOT_PROMISED, false, List.of());
  }

  boolean promised() {
    return promisedAt != NOT_PROMISED;
  }

  Missing part(long from, long to) {
    return new Missing(from, to, since, promisedAt, reported, keys);
  }

  Missing promisedAt(long now) {
    return new Missing(from, to, since, now, reported, keys);
  }

  Missing asReported() {
    return new Missing(from, to, since, promisedAt, true, keys);
  }

  /** Adds a key, unless it is contained or there is no room. */
  Missing named(KeyNumbers key) {
    if (keys.size() == Gap.MAX_KEYS || keys.contains(key)) {
      return this;
    }
    List<KeyNumbers> all = new ArrayList<>(keys);
    all.add(key);
    return new Missing(from, to, since, promisedAt, reported, all);
  }
}
