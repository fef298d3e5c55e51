// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sequence;

import org.jspecify.annotations.Nullable;

/**
 * The counters whose locks put the appends of each key in the order of their commits.
 *
 * @param source to which the counters belong
 * @param numberRows whether rows get the counters' values. If not, a row looks like one that was
 *     appended without a counter, so that every relay and command can handle both
 */
public record KeyCounters(String source, boolean numberRows) {
  /** The counters of key sequences; null if the source is null. */
  public static @Nullable KeyCounters ofSequences(@Nullable String source) {
    return source == null ? null : new KeyCounters(source, true);
  }

  /** The counters of an outbox without key sequences, which only give order. */
  public static KeyCounters forOrderOf(String outboxName) {
    return new KeyCounters("order of outbox " + outboxName, false);
  }

  /** The key number of a row whose counter has this value. */
  public long keyNumberFor(long counterValue) {
    return numberRows ? counterValue : 0;
  }
}
