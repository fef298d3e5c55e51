// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.gap.Gap;

/**
 * Messages of a lane that the group will not receive, as the transport learned from its broker. A
 * transport passes it to {@link LaneListener#missed}, and users receive it as a {@link Gap}.
 *
 * @param lane the lane
 * @param cause what removed the messages; never {@link Gap.Cause#UNKNOWN}
 * @param incident a number that is the same for each member that notices this loss, and another for
 *     the next loss of the lane, such as the first lost offset; not negative. Without such a
 *     number, the time in milliseconds since 1970
 * @param messages how many were lost at most, or 0 if that is not known
 * @param detail for the log: what was seen and what to do, without a body or a secret
 */
public record Loss(int lane, Gap.Cause cause, long incident, long messages, String detail) {

  /**
   * Validates the numbers and the cause.
   *
   * @throws IllegalArgumentException if a number is negative, or the cause is unknown
   */
  public Loss {
    if (lane < 0 || incident < 0 || messages < 0 || cause == Gap.Cause.UNKNOWN) {
      throw new IllegalArgumentException(
          "A loss has a known cause and no negative number, but it was lane=%d cause=%s incident=%d messages=%d"
              .formatted(lane, cause, incident, messages));
    }
  }
}
