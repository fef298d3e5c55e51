// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import java.time.Duration;

/**
 * The limits of a run.
 *
 * @param limit how many letters it replays at most
 * @param dryRun whether it sends nothing
 * @param quiet how long nothing new must arrive before the end is assumed
 * @param firstSign the same time while a lane or letter must still arrive
 * @param mostLooked how many letters a dry run reads at most, and a replay reads ahead
 */
public record ReplayLimits(
    int limit, boolean dryRun, Duration quiet, Duration firstSign, int mostLooked) {}
