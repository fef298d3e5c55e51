// SPDX-License-Identifier: Apache-2.0
package io.bowline.dedupe;

import java.time.Duration;
import java.util.List;

/**
 * Deduplicates messages whose effects are outside the store's own transactions; shared by all
 * members of a group. A message is claimed, then processed, then marked as done: marking it first
 * would lose its effect in a crash. If a crash happens between the effect and the mark, the message
 * is processed again; so this is best effort by design.
 *
 * <p>All times are of the store's own clock, so clocks of members do not matter. Implementations
 * are thread-safe. Handler threads wait for them, so they limit their own waits; if something
 * failed, or may have failed, they throw. At most one claim of a message is valid at a time, and an
 * outdated claim changes nothing. The kit {@code DedupeStoreConformance} of the testkit checks
 * implementations.
 */
public interface DedupeStore extends Remembers {

  /** The result of trying to claim a message for processing. */
  sealed interface Answer {
    /**
     * The caller holds the claim, until the message is done, the claim is released, or its lease
     * ends.
     */
    record Mine(Claim claim) implements Answer {}

    /**
     * Another member or delivery holds a valid claim on the message.
     *
     * @param left until its lease ends, if it is not extended; not negative
     */
    record Busy(Duration left) implements Answer {}

    /** The message was processed before. */
    record Done() implements Answer {}
  }

  /** How long a claim is valid without an extension; above 0. */
  Duration lease();

  /**
   * Claims a message, unless it is done or another claim is valid. If the answer is lost, the claim
   * stays valid until its lease ends.
   *
   * @throws RuntimeException if that failed or may have failed
   */
  Answer claim(DedupeKey message);

  /**
   * Extends claims by a lease from now on, if they are still the latest of their messages.
   *
   * @throws RuntimeException if that failed for any of them
   */
  void extend(List<Claim> claims);

  /**
   * Marks a message as processed: it cannot be {@linkplain Answer.Mine claimed} for as long as this
   * {@link #remembers}. Calling it again returns the same. If another claim has followed, that one
   * is not changed; if the message is unknown, it is marked now.
   *
   * @return whether no other claim can have existed since: if false, the message may have been
   *     processed twice
   * @throws RuntimeException if that failed or may have failed: it is called again
   */
  boolean done(Claim claim);

  /**
   * Releases the claim of a message that was not processed. Outdated claims change nothing.
   *
   * @throws RuntimeException if that failed: the claim then ends with its lease
   */
  void release(Claim claim);
}
