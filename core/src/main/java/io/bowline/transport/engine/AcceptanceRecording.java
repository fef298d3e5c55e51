// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.transport.Delivery;

/**
 * The capability of a subscription that commits one position for each lane, and can record which
 * messages beyond it were accepted. It still delivers those, so that their numbers are seen, and
 * they must be accepted again. Confined to the polling thread.
 */
public interface AcceptanceRecording {
  /** Turns the recording on. Called before the first poll. */
  void recordAcceptances();

  /** Whether the group accepted this very message before its lane was assigned. */
  boolean wasAcceptedBefore(Delivery delivery);

  /**
   * Forgets the earlier acceptance of this message, and of all later ones of its lane. If only this
   * one were repeated, it would take effect after newer messages of its key.
   */
  void forgetAcceptancesFrom(Delivery delivery);
}
