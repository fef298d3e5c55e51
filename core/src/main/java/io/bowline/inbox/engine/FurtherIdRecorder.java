// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

import io.bowline.inbox.engine.FurtherIds.Letter;
import io.bowline.message.Received;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The last step in which an inbox decides which messages are new: it records their {@link
 * FurtherIds}, in the transaction that has recorded their own ids. For one thread.
 *
 * @param <X> the failure of the database
 */
public abstract class FurtherIdRecorder<X extends Exception> {
  /** An id to record or look up for a message. */
  public record Id(Received message, String value) {}

  /**
   * A message whose own ids are recorded.
   *
   * @param isNew whether they were unknown
   */
  public record Candidate(Received message, InboxDedupeIds ids, boolean isNew) {}

  /** Records the ids, and returns those that were unknown; of equal values only the first. */
  protected abstract List<Id> insertAbsent(List<Id> ids) throws X;

  protected abstract boolean isRecorded(Id id) throws X;

  /** The exception that makes a message a dead letter at once. */
  protected abstract RuntimeException unprocessable(String reason);

  /**
   * Returns the messages to handle, in their order. Must be called on the handler's thread.
   *
   * @throws RuntimeException {@link #unprocessable}, if it is unknown whether one has taken effect
   */
  public final List<Received> recordAndReturnNewMessages(List<Candidate> candidates) throws X {
    List<Id> ids = candidates.stream().flatMap(FurtherIdRecorder::idsToRecord).toList();
    Set<Id> inserted = new HashSet<>(ids.isEmpty() ? ids : insertAbsent(ids));
    List<Received> toHandle = new ArrayList<>();
    for (Candidate one : candidates) {
      // Each insert counts once, also if a batch has the same message twice.
      Predicate<String> claimInsert = value -> inserted.remove(new Id(one.message, value));
      boolean hasKnownContent =
          one.isNew && one.ids.contentId().filter(claimInsert.negate()).isPresent();
      boolean isNewLetter = one.ids.letter().map(Letter::ofGroup).filter(claimInsert).isPresent();
      if (hasKnownContent && isInDoubt(one.message, one.ids.contentId().orElseThrow())) {
        throw unprocessable(FurtherIds.describeDoubt(one.message));
      }
      if (isToBeHandled(one, isNewLetter)) {
        toHandle.add(one.message);
      }
    }
    return toHandle;
  }

  private static Stream<Id> idsToRecord(Candidate one) {
    List<String> values = new ArrayList<>();
    one.ids.letter().map(Letter::ofGroup).ifPresent(values::add);
    if (one.isNew) {
      one.ids.letter().map(Letter::marker).ifPresent(values::add);
      one.ids.contentId().ifPresent(values::add);
      // If the hash is known, the redelivery is refused, and this is rolled back.
      one.ids
          .contentId()
          .filter(_ -> HandlerCallContext.historyOf(one.message) == DeliveryHistory.REPEATED)
          .map(FurtherIds::ofRedeliveredContent)
          .ifPresent(values::add);
    }
    return values.stream().map(value -> new Id(one.message, value));
  }

  private boolean isInDoubt(Received message, String knownContent) throws X {
    return switch (HandlerCallContext.historyOf(message)) {
      case FIRST -> false;
      case STORED_FIRST ->
          isRecorded(new Id(message, FurtherIds.ofRedeliveredContent(knownContent)));
      case REPEATED -> true;
    };
  }

  private boolean isToBeHandled(Candidate one, boolean isNewLetter) throws X {
    Letter letter = one.ids.letter().orElse(null);
    if (letter == null) { // an ordinary message, which its own id identifies
      return one.isNew;
    }
    if (!isNewLetter) { // the dead letter of this group was handled before
      return false;
    }
    // With the marker, a known id is that of another group's letter. Without it, it may be this
    // one.
    return one.isNew || isRecorded(new Id(one.message, letter.marker()));
  }
}
