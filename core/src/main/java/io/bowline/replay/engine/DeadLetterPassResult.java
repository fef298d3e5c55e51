// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.replay.ReplayReport.End;
import io.bowline.transport.Loss;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a pass over the dead letters ended.
 *
 * @param failureText the failure that ended it, or null
 * @param uncertainEndWarning why {@link End#DONE} is not certain, or null
 */
record DeadLetterPassResult(
    End endReason,
    @Nullable String failureText,
    @Nullable String uncertainEndWarning,
    List<Loss> losses) {
  boolean isComplete() {
    return endReason == End.DONE && uncertainEndWarning == null;
  }

  @Nullable String failureOrWarning() {
    return failureText == null ? uncertainEndWarning : failureText;
  }

  /** A copy that ended by this failure. */
  DeadLetterPassResult withFailure(String why) {
    return new DeadLetterPassResult(End.TROUBLE, why, null, losses);
  }
}
