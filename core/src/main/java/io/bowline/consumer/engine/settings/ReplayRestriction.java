// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.settings;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.ResentCopies;
import io.bowline.transport.TopicSpec;

/** Recognises for which groups a message was replayed. Pure. */
public final class ReplayRestriction {
  private ReplayRestriction() {}

  /**
   * Whether this group must skip the message, because a replay or a resend sent it only for other
   * groups. Older versions and other programs copy the replay's header to dead letters and further
   * topics. Such a copy has the id of another replay, another source or a mismatched stamp, and is
   * handled.
   */
  public static boolean excludesGroup(String group, Received message) {
    String restriction = message.headers().get(DeadLetterHeaders.REPLAY_FOR);
    if (hasSeparateCopyForGroup(group, message)) {
      return true;
    }
    if (restriction == null) {
      return false;
    }
    String run =
        " " + message.headers().getOrDefault(DeadLetterHeaders.REPLAY_RUN, ResentCopies.NO_RUN);
    if (!restriction.endsWith(run) || message.stampMismatched()) {
      return false;
    }
    String addressee = restriction.substring(0, restriction.length() - run.length());
    // A letter that was written back is for the group that reads the addressee's dead letters.
    boolean isWriteBackForGroup =
        message.headers().containsKey(DeadLetterHeaders.REPLAY_NOT_FOR)
            && group.equals(TopicSpec.replayGroup(addressee));
    return !addressee.equals(group)
        && !isWriteBackForGroup
        && message
            .stamp()
            .filter(stamp -> stamp.source().equals(TopicSpec.replayGroup(addressee)))
            .isPresent();
  }

  private static boolean hasSeparateCopyForGroup(String group, Received message) {
    String except = message.headers().get(DeadLetterHeaders.REPLAY_NOT_FOR);
    return except != null
        && except.equals(group + " " + message.headers().get(DeadLetterHeaders.REPLAY_RUN))
        && isReplayOf(group, message);
  }

  /** Whether the message is a replayed dead letter of this group. */
  public static boolean isReplayOf(String group, Received message) {
    return message.headers().containsKey(DeadLetterHeaders.REPLAY_RUN)
        && message
            .stamp()
            .filter(stamp -> stamp.source().equals(TopicSpec.replayGroup(group)))
            .isPresent()
        && !message.stampMismatched();
  }
}
