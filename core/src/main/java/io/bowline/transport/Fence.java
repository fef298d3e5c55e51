// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A record in a new lane of a topic that has grown; only authors of transports need it. A
 * subscription delivers neither the fence nor anything behind it until its group has acknowledged
 * the parent lane up to and including the position, or the broker has removed those messages.
 * Waiting messages must not count against the limits of other lanes. Immutable.
 *
 * @param parent the lane that had the keys before; lower than the lane of the fence
 * @param position that of a seal, a record in the parent that no handler receives
 */
public record Fence(int parent, long position) {
  private static final Pattern HEADER_PATTERN =
      Pattern.compile("2;fence=[^;]*;l=([0-9]{1,9});at=([0-9]{1,18})(;.*)?");

  /**
   * Reads the fence in a record without key and body; empty if the record is no fence.
   *
   * @param watermarkHeader the value of its header {@value io.bowline.message.Watermark#HEADER}
   * @param lane the lane of the record. One that names no lower lane was copied there, and is no
   *     fence
   */
  public static Optional<Fence> read(String watermarkHeader, int lane) {
    Matcher fields = HEADER_PATTERN.matcher(watermarkHeader);
    return fields.matches() && Integer.parseInt(fields.group(1)) < lane
        ? Optional.of(new Fence(Integer.parseInt(fields.group(1)), Long.parseLong(fields.group(2))))
        : Optional.empty();
  }
}
