// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import java.util.Map;
import java.util.Set;

/**
 * The form of a kept message that is sent again to one group. It is addressed as a replay is, but
 * belongs to no replay run, so the group still applies its tag filter. The reasons are in {@code
 * docs/internals/decisions/resent-copies.md}. Pure.
 */
public final class ResentCopies {
  /** What {@link DeadLetterHeaders#REPLAY_FOR} has in the place of a run. It must never change. */
  public static final String NO_RUN = "null";

  private static final Set<String> REPLAY_HEADERS =
      Set.of(
          DeadLetterHeaders.REPLAYS,
          DeadLetterHeaders.REPLAY_RUN,
          DeadLetterHeaders.REPLAYED_STAMP,
          DeadLetterHeaders.REPLAY_FOR,
          DeadLetterHeaders.REPLAY_NOT_FOR);

  private ResentCopies() {}

  /** The copy for a group, which a producer with the source {@code <group>.replay} must send. */
  public static Message addressTo(String group, Message kept) {
    return kept.withoutHeaders(REPLAY_HEADERS::contains)
        .header(DeadLetterHeaders.REPLAY_FOR, group + " " + NO_RUN);
  }

  /** Whether the headers of an outgoing message, with its stamp, are those of such a copy. */
  public static boolean isResentCopy(Map<String, String> headers) {
    String address = headers.get(DeadLetterHeaders.REPLAY_FOR);
    return address != null
        && !headers.containsKey(DeadLetterHeaders.REPLAY_RUN)
        && StampCodec.read(headers.getOrDefault(StampCodec.HEADER, ""))
            .flatMap(stamp -> ReplayGroups.ownerOf(stamp.source()))
            .filter(group -> address.equals(group + " " + NO_RUN))
            .isPresent();
  }
}
