// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.DeadLetterHeaders;
import java.util.Map;

/**
 * The kind of run that has sent a message. It is a suffix of the run's id, so that the ids of all
 * runs stay ordered by time. Pure.
 */
public final class ReplayRuns {
  private static final String LOOK_SUFFIX = "-look";
  private static final String ALL_GROUPS_SUFFIX = "-all";

  private ReplayRuns() {}

  /** Turns the id of a run into that of a look. */
  public static String markAsLook(String runId) {
    return runId + LOOK_SUFFIX;
  }

  /** Whether the last run that sent a message with these headers was a look. */
  public static boolean isFromLook(Map<String, String> headers) {
    return headers.getOrDefault(DeadLetterHeaders.REPLAY_RUN, "").endsWith(LOOK_SUFFIX);
  }

  /** Turns the id of a run into that of a replay to all groups. */
  public static String markAsForAllGroups(String runId) {
    return runId + ALL_GROUPS_SUFFIX;
  }

  /**
   * Whether a replayed or resent message need not reach any queue but that of its group. In a
   * replay to all groups, the others need the number of each message, also of one that they skip.
   */
  public static boolean isForOneGroupAlone(Map<String, String> headers) {
    return headers.containsKey(DeadLetterHeaders.REPLAY_FOR)
        && !headers.containsKey(DeadLetterHeaders.REPLAY_NOT_FOR)
        && !headers.getOrDefault(DeadLetterHeaders.REPLAY_RUN, "").endsWith(ALL_GROUPS_SUFFIX);
  }
}
