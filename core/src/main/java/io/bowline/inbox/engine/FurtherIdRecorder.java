// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

import io.bowline.message.Received;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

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
    List<Id> ids = new ArrayList<>();
    for (Candidate one : candidates) {
      one.ids.letter().ifPresent(letter -> ids.add(new Id(one.message, letter.ofGroup())));
      if (one.isNew) {
        one.ids.letter().ifPresent(letter -> ids.add(new Id(one.message, letter.marker())));
        one.ids.contentId().ifPresent(content -> ids.add(new Id(one.message, content)));
        // If the hash is known, the redelivery is refused, and this is rolled back.
        one.ids
            .contentId()
            .filter(any -> HandlerCallContext.historyOf(one.message) == DeliveryHistory.REPEATED)
            .ifPresent(
                content -> ids.add(new Id(one.message, FurtherIds.ofRedeliveredContent(content))));
      }
    }
    Set<Id> inserted = new HashSet<>(ids.isEmpty() ? ids : insertAbsent(ids));
    List<Received> toHandle = new ArrayList<>();
    for (Candidate one : candidates) {
      if (isToBeHandled(one, inserted)) {
        toHandle.add(one.message);
      }
    }
    return toHandle;
  }

  private boolean isInDoubt(Received message, String knownContent) throws X {
    return switch (HandlerCallContext.historyOf(message)) {
      case FIRST -> false;
      case STORED_FIRST ->
          isRecorded(new Id(message, FurtherIds.ofRedeliveredContent(knownContent)));
      case REPEATED -> true;
    };
  }

  private boolean isToBeHandled(Candidate one, Set<Id> inserted) throws X {
    String content = one.ids.contentId().orElse(null);
    if (one.isNew
        && content != null
        && !inserted.remove(new Id(one.message, content))
        && isInDoubt(one.message, content)) {
      throw unprocessable(FurtherIds.describeDoubt(one.message));
    }
    FurtherIds.Letter letter = one.ids.letter().orElse(null);
    if (letter == null) {
      return one.isNew;
    }
    return inserted.remove(new Id(one.message, letter.ofGroup()))
        && (one.isNew || isRecorded(new Id(one.message, letter.marker())));
  }
}
