// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

import io.bowline.gap.GapStore;
import java.util.Optional;

/** The gap store in the database of an inbox. Thread-safe. */
public interface InboxGapStore {
  /** How many of the inbox's newest records {@link #hasUnsavedMessages} reads at most. */
  int MAX_SEARCHED_RECORDS = 10_000;

  /** Ends each refusal of {@link #checkAtStart}. */
  String HOW_TO_TURN_OFF =
      "To run without a gap store, which leaves a loss around a restart unnoticed, call"
          + " withoutGapStore(), or in Spring set bowline.listener.gap-store=false";

  /** The store, which is not used before its first call. */
  GapStore store();

  /** Empty if the inbox cannot be reconciled. */
  default Optional<InboxLedger> ledger() {
    return Optional.empty();
  }

  /** Whether a store that the user has named is known to keep its state where this one does. */
  boolean isSameAs(GapStore other);

  /**
   * Checks the store's tables and rights, waiting briefly for an answer.
   *
   * @throws IllegalStateException if one is missing; not if the database does not answer
   */
  void checkAtStart();

  /**
   * Whether a member that saves no progress has processed a message of the topic since this lane
   * was last saved. The inbox does not record lanes, so the message may be of another one.
   *
   * @throws RuntimeException if the database fails
   */
  boolean hasUnsavedMessages(GapStore.GroupLane lane);
}
