// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.DeadLetterHeaderReader;
import io.bowline.replay.ReplayReport.End;
import io.bowline.replay.ReplayReport.Fate;
import io.bowline.transport.TransportException;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the dead letters which would get a corrected body are copies of one message. An id
 * does not prove that, since tenants and topics may use the same ids. For one use.
 */
final class CorrectionTargetCheck {
  private final ReplayRequest request;
  private final int maxLetters;
  private @Nullable Received first;
  private int selectedCount;
  private boolean foundDifferentMessage;

  CorrectionTargetCheck(ReplayRequest request, int maxLetters) {
    this.request = request;
    this.maxLetters = maxLetters;
  }

  /**
   * Reads the letters, and returns the failure of the replay if they differ. Where a broker cannot
   * show all of them beforehand, the replay goes on with a warning.
   */
  Optional<DeadLetterPassResult> findRefusal(DeadLetterScanner dryRun, Consumer<String> warnings) {
    String unreadReason;
    try {
      DeadLetterPassResult read = dryRun.read(this::compareAndContinue);
      if (foundDifferentMessage) {
        return Optional.of(
            read.withFailure(
                "Nothing was corrected, since dead letters with this id differ in key, body or"
                    + " sender, and may belong to different tenants. Replay or discard the others"
                    + " first, or select one with ReplayBuilder.key or where"));
      }
      unreadReason = read.endReason() == End.TROUBLE ? read.failureOrWarning() : null;
    } catch (TransportException refused) {
      unreadReason = refused.getMessage();
    }
    if (unreadReason != null) {
      warnings.accept(
          "It could not be checked whether a different dead letter has this id: " + unreadReason);
    }
    return Optional.empty();
  }

  private boolean compareAndContinue(Received letter) {
    if (request.decideFate(letter) != Fate.REPLAYED) {
      return true;
    }
    first = first == null ? letter : first;
    foundDifferentMessage |= !areCopies(first, letter);
    return !foundDifferentMessage && ++selectedCount < maxLetters;
  }

  private static boolean areCopies(Received one, Received other) {
    // A replay sends a message under a source of its own.
    boolean wasReplayed =
        DeadLetterHeaderReader.replayCount(one) > 0
            || DeadLetterHeaderReader.replayCount(other) > 0;
    return one.key().equals(other.key())
        && Arrays.equals(one.body(), other.body())
        && (wasReplayed
            || Objects.equals(
                one.headers().get(DeadLetterHeaders.SOURCE),
                other.headers().get(DeadLetterHeaders.SOURCE)));
  }
}
