// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import java.util.HashMap;
import java.util.Map;

/**
 * Remembers rows that were deleted during a query, which may still return them: they must not be
 * sent again. Queries are numbered in the order in which they start. Pure.
 */
final class RecentlyDeleted {
  private final Map<Object, Long> last = new HashMap<>();

  /** It was deleted; queries after this one do not return it. */
  void add(Object what, long reading) {
    last.put(what, reading);
  }

  boolean contains(Object what) {
    return last.containsKey(what);
  }

  /** All queries up to this one were processed. */
  void forget(long reading) {
    last.values().removeIf(shown -> shown <= reading);
  }
}
