// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

/**
 * The lease of a lane of an outbox.
 *
 * @param lane from 0 to {@link OutboxStore#lanes} - 1
 * @param relay its relay
 * @param epoch the fencing token, higher with each lease of the lane: operations under an earlier
 *     one are refused
 */
public record LaneLease(int lane, String relay, long epoch) {}
