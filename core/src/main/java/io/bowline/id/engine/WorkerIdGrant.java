// SPDX-License-Identifier: Apache-2.0
package io.bowline.id.engine;

/**
 * A worker id for a limited time. Times of the clock are milliseconds since the epoch of the ids.
 *
 * @param lastTickBeforeLease ids use ticks above this one
 * @param lastUsableMillis the last millisecond of the clock at which it may be used
 * @param leaseEndNanos the end of its lease, by the machine's steady clock
 */
public record WorkerIdGrant(
    int workerId, long lastTickBeforeLease, long lastUsableMillis, long leaseEndNanos) {}
