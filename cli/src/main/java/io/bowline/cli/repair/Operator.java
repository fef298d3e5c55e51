// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.engine.ChangeLog;
import java.time.Instant;

/**
 * The person who changes a store.
 *
 * @param who the name for the log of changes
 * @param dryRun whether changes are only checked
 */
public record Operator(String who, boolean dryRun) {

  /** Logs a change that was made; nothing in a dry run. */
  public void log(String description) {
    if (!dryRun) {
      ChangeLog.logOperatorAction(who, Instant.now(), description);
    }
  }
}
