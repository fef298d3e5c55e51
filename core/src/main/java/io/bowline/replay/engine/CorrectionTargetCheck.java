// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.message.engine.StampCodec;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the dead letters which would get a corrected body are copies of one message. An id
 * does not prove that, since tenants may use the same ids. For one pass.
 */
final class CorrectionTargetCheck {
  private @Nullable Received first;
  private boolean foundDifferentMessage;

  void add(Received letter) {
    first = first == null ? letter : first;
    foundDifferentMessage |= !areCopies(first, letter);
  }

  boolean foundDifferentMessage() {
    return foundDifferentMessage;
  }

  DeadLetterPassResult failIfLettersDiffer(DeadLetterPassResult pass) {
    return foundDifferentMessage
        ? pass.withFailure(
            "Nothing was corrected, since dead letters with this id differ in key, body or"
                + " sender, and may belong to different tenants. Replay or discard the others"
                + " first, or select one with ReplayBuilder.key or where")
        : pass;
  }

  private static boolean areCopies(Received one, Received other) {
    return one.key().equals(other.key())
        && Arrays.equals(one.body(), other.body())
        && originalSenderOf(one).equals(originalSenderOf(other));
  }

  /** Empty for a plain client. A replay does not count, though it sends under its own source. */
  private static Optional<String> originalSenderOf(Received letter) {
    return Optional.ofNullable(letter.headers().get(DeadLetterHeaders.REPLAYED_STAMP))
        .flatMap(StampCodec::read)
        .map(Stamp::source)
        .or(() -> Optional.ofNullable(letter.headers().get(DeadLetterHeaders.SOURCE)))
        .filter(source -> !ReplayGroups.isReplayGroup(source));
  }
}
