// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterRecords;
import io.bowline.message.Received;
import io.bowline.message.engine.LetterRecordReference;
import io.bowline.transport.engine.LocalLetterRecords;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Changes the record of a dead letter before the letter is discarded or corrected. In the other
 * order, a crash would leave a record from which the letter comes back as it was.
 *
 * @param named the records that the user has named; null for those of the running consumers
 */
public record LetterRecordUpdater(@Nullable DeadLetterRecords named, LocalLetterRecords local) {

  /**
   * Updates the record of a selected letter, and returns why the letter must stay if that fails.
   */
  Optional<String> update(ReplayRequest request, Received letter) {
    return useRecords(
        request,
        letter,
        records -> {
          if (request.action().discards()) {
            records.recordDiscard(letter);
          } else {
            records.recordCorrection(letter, request.copyForOriginalTopic(letter));
          }
        });
  }

  /** What {@link #update} would return, without a change. */
  Optional<String> check(ReplayRequest request, Received letter) {
    return useRecords(request, letter, records -> records.check(letter));
  }

  private Optional<String> useRecords(
      ReplayRequest request, Received letter, Consumer<DeadLetterRecords> use) {
    boolean discards = request.action().discards();
    if (!(discards || request.isCorrection()) || LetterRecordReference.of(letter).isEmpty()) {
      return Optional.empty();
    }
    String refusal =
        "dead letter %s is not %s"
            .formatted(LogSafeText.formatName(letter.id()), discards ? "discarded" : "corrected");
    try {
      Optional<DeadLetterRecords> records =
          Optional.ofNullable(named).or(() -> local.recordsOf(letter));
      if (records.isEmpty()) {
        return Optional.of(
            ("%s, since group %s has recorded it in the database of its inbox, and a repair would"
                    + " resend it from there as it was. Name that database by --store, or in Java"
                    + " by recordedIn(JdbcDeadLetterRecords.in(dataSource))")
                .formatted(refusal, request.group()));
      }
      use.accept(records.get());
      return Optional.empty();
    } catch (RuntimeException failure) {
      return Optional.of(refusal + ": " + failure.getMessage());
    }
  }
}
