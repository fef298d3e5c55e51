// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.Gap;
import io.bowline.gap.Gap.KeyNumbers;
import java.util.ArrayList;
import java.util.List;

/**
 * A range of missing numbers. Times are milliseconds since 1970.
 *
 * @param sinceMillis when a later number arrived
 * @param knownStoredAtMillis when an arrival said that they were stored before it, or {@link
 *     #NOT_KNOWN_STORED}
 * @param reported whether the gap was reported
 */
record MissingRange(
    long from,
    long to,
    long sinceMillis,
    long knownStoredAtMillis,
    boolean reported,
    List<KeyNumbers> keys) {
  /**
   * Stands for the time of confirmation while no arrival has said that the missing messages were
   * stored: they may still arrive.
   */
  static final long NOT_KNOWN_STORED = Long.MAX_VALUE;

  static MissingRange suspectedRange(long from, long to, long sinceMillis) {
    return new MissingRange(from, to, sinceMillis, NOT_KNOWN_STORED, false, List.of());
  }

  boolean isKnownStored() {
    return knownStoredAtMillis != NOT_KNOWN_STORED;
  }

  MissingRange subRange(long from, long to) {
    return new MissingRange(from, to, sinceMillis, knownStoredAtMillis, reported, keys);
  }

  MissingRange asKnownStoredAt(long nowMillis) {
    return new MissingRange(from, to, sinceMillis, nowMillis, reported, keys);
  }

  MissingRange asReported() {
    return new MissingRange(from, to, sinceMillis, knownStoredAtMillis, true, keys);
  }

  /** Adds a key, unless it is contained or there is no room. */
  MissingRange withKey(KeyNumbers key) {
    if (keys.size() == Gap.MAX_KEYS || keys.contains(key)) {
      return this;
    }
    List<KeyNumbers> all = new ArrayList<>(keys);
    all.add(key);
    return new MissingRange(from, to, sinceMillis, knownStoredAtMillis, reported, all);
  }
}
