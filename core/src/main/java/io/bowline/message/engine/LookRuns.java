// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.DeadLetterHeaders;
import java.util.Map;

/** Tells the dead letters that a look writes back from those that a replay writes back. Pure. */
public final class LookRuns {
  /** A suffix, so that the ids of all runs stay ordered by time. */
  private static final String SUFFIX = "-look";

  private LookRuns() {}

  /** Turns the id of a run into that of a look. */
  public static String markAsLook(String runId) {
    return runId + SUFFIX;
  }

  /** Whether the last run that sent a message with these headers was a look. */
  public static boolean isFromLook(Map<String, String> headers) {
    return headers.getOrDefault(DeadLetterHeaders.REPLAY_RUN, "").endsWith(SUFFIX);
  }
}
