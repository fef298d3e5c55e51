// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import java.util.List;
import java.util.Map;

/**
 * The result of closing a consumer.
 *
 * @param settled how many messages were acknowledged since its start: processed or dead-lettered
 * @param returned how many messages had arrived but were not finished, or belonged to lanes that
 *     were revoked meanwhile: they are delivered again, to another member or after the next start
 * @param stillRunning how many handlers were still running when the time was over, and were
 *     interrupted; their messages are among the returned
 * @param returnedByLane those of the returned that were still in memory, by lane
 * @param left the first {@value #MOST_LEFT} of these by name, starting with those whose handlers
 *     were still running
 */
public record DrainReport(
    long settled,
    int returned,
    int stillRunning,
    Map<Integer, Integer> returnedByLane,
    List<Left> left) {
  /** The most unfinished messages that a report lists: 100. */
  public static final int MOST_LEFT = 100;

  /**
   * A message that was not finished when its consumer closed.
   *
   * @param id its id
   * @param lane the lane it was delivered by
   * @param position the broker's name for its place in the lane
   * @param running whether its handler was still running
   */
  public record Left(String id, int lane, String position, boolean running) {}

  /** Copies the map and the list, so that the report is immutable. */
  public DrainReport {
    returnedByLane = Map.copyOf(returnedByLane);
    left = List.copyOf(left);
  }
}
