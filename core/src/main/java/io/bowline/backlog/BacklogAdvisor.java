// SPDX-License-Identifier: Apache-2.0
package io.bowline.backlog;

import java.time.Duration;
import java.util.Optional;

/**
 * Computes what would drain a backlog in time.
 *
 * @deprecated internal; use {@link BacklogAlert#advice}
 * @hidden
 */
@Deprecated
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
public final class BacklogAdvisor {
  private BacklogAdvisor() {}

  public static BacklogAdvice advise(
      BacklogView view, BacklogRates.Rates rates, Team team, Duration drainWithin) {
    return io.bowline.backlog.engine.BacklogAdvisor.advise(
        view, rates, team, drainWithin, Optional.empty());
  }
}
