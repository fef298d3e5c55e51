// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import java.util.List;
import java.util.Map;

/**
 * The result of {@link OutboxStore#readFrom}. Only the authors of a store need it.
 *
 * @param rows the rows of each lane that has any. A lane's list is empty if the bytes did not
 *     suffice for it, or if rows of parked keys hid its other rows; the relay then reads it again
 * @param sums the sum of ids for each lane that {@linkplain LaneSeek#needsSum needs one}
 */
public record LanePages(Map<LaneLease, List<OutboxRow>> rows, Map<LaneLease, Long> sums) {}
