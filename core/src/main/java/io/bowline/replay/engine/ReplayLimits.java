// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import java.time.Duration;

/**
 * The limits of one request to read, replay or discard dead letters.
 *
 * @param maxLetters how many letters it reads, replays or discards at most
 * @param dryRun whether it changes nothing
 * @param timeout for all its passes together
 * @param quietTime how long nothing new must arrive before the end is assumed
 * @param arrivalTimeout the same time while a lane or letter must still arrive
 * @param maxUnacknowledged how many letters a member reads without acknowledging them
 * @param requiresBrokerCount whether it is refused if the broker cannot count the letters
 * @param requiresKnownGroup whether it fails for a group that neither the broker nor a letter names
 */
public record ReplayLimits(
    int maxLetters,
    boolean dryRun,
    Duration timeout,
    Duration quietTime,
    Duration arrivalTimeout,
    int maxUnacknowledged,
    boolean requiresBrokerCount,
    boolean requiresKnownGroup) {

  /** How long to wait for letters that the broker counts: longer than a killed member's session. */
  Duration takeoverTimeout() {
    return arrivalTimeout.multipliedBy(2);
  }
}
