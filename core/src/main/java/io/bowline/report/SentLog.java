// SPDX-License-Identifier: Apache-2.0
package io.bowline.report;

import java.time.Instant;
import java.util.List;

/**
 * Records how much each source had sent at which time, for a {@link GapReport}. Producers write it,
 * or consumers that read their watermarks, or both: repeating a mark changes nothing. Thread-safe.
 * Called on threads that may block for some seconds.
 */
public interface SentLog {

  /**
   * Stores marks, each of which says how much a producer had sent to a lane at a time.
   *
   * @throws RuntimeException if that fails; it can be ignored, since later marks contain the same
   *     information
   */
  void add(List<SentMark> marks);

  /**
   * The marks of a topic during a time, both ends included, and for each chain the last one before
   * {@code from}. The order is not specified.
   *
   * @throws RuntimeException if that fails
   */
  List<SentMark> read(String topic, Instant from, Instant to);
}
