// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

/** Nothing can be concluded or resent in this set-up. The message names the cause and the cure. */
public final class RepairRefused extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public RepairRefused(String causeAndCure) {
    super(causeAndCure);
  }

  public RepairRefused(String causeAndCure, Throwable cause) {
    super(causeAndCure, cause);
  }
}
