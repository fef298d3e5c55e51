// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import java.util.Optional;

/**
 * Decides whether a group that its store does not know may be recorded there, and begin. While it
 * is held nothing is recorded, so a restart does not end the hold. Thread-safe.
 */
public interface NewGroupHold {
  /** Why the group must wait; empty if it may begin. Waits for the store, and does not throw. */
  Optional<String> findReason(PlacementStore store);

  /** Whether the program may still be starting, so that a hold is not yet worth a warning. */
  boolean mayEndSoon();
}
