// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog;

import io.bowline.backlog.engine.ScalingConstraints;
import io.bowline.engine.Internal;
import java.time.Duration;

/**
 * Computes what would drain a backlog in time.
 *
 * @deprecated internal; use {@link BacklogAlert#advice}
 * @hidden
 */
@Internal
@Deprecated
public final class BacklogAdvisor {
  private BacklogAdvisor() {}

  public static BacklogAdvice advise(
      BacklogView view, BacklogRates.Rates rates, Team team, Duration drainWithin) {
    return io.bowline.backlog.engine.BacklogAdvisor.advise(
        view, rates, team, drainWithin, ScalingConstraints.NONE);
  }
}
