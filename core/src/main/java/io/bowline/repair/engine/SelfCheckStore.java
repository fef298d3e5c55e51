// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** What the replicas of a group share about its reconciliation of one topic. Thread-safe. */
public interface SelfCheckStore {
  /**
   * The state of the group's check. Times are milliseconds since 1970 by the store's clock.
   *
   * @param dueAt 0 before the first run
   * @param checkedAt when a run last completed, or else when the first began; 0 before that
   * @param missing how many messages the last run has found lost; empty if it had no sender
   * @param earlier how many messages from before its first start the group has never received
   */
  record Status(long now, long dueAt, long checkedAt, OptionalLong missing, long earlier) {}

  /**
   * How far the runs have come.
   *
   * @param checkedUntil for each sender, by its clock, and the times of {@link SourceHistory}
   * @param unsettled the verdicts that may still change, by {@linkplain #toStoredId stored id}
   */
  record State(Map<String, Long> checkedUntil, Map<String, MessageVerdict> unsettled) {}

  /** Empty while the group is not recorded. */
  Optional<Status> readStatus();

  /** Takes the run that is due, and postpones the next. False if another replica was first. */
  boolean tryClaimRun(Status seen, long nextDueAt);

  State readState();

  /**
   * Saves what a run has changed.
   *
   * @param isComplete false leaves {@link Status#checkedAt} as it is
   */
  void saveRun(State before, State after, OptionalLong missing, boolean isComplete);

  /** An id as the store returns it, which may be truncated. */
  String toStoredId(String messageId);
}
