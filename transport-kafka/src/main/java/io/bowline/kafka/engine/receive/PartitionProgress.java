// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Computes the offset that may be committed for one partition, during one assignment: the lowest
 * one that was handed out and not accepted, or else the read position. Records that were only
 * fetched do not count. Pure; confined to the polling thread.
 */
final class PartitionProgress {
  private static final long NO_OFFSET = -1;

  private final long generation;

  private final UnacknowledgedOffsets unacceptedOffsets = new UnacknowledgedOffsets();

  /**
   * All records below this offset were handed out. Offsets have gaps, so the position is set rather
   * than counted.
   */
  private long nextOffset = NO_OFFSET;

  private long committedOffset = NO_OFFSET;
  private Optional<Integer> leaderEpoch = Optional.empty();

  /**
   * Begins an assignment.
   *
   * @param generation distinguishes the assignments of the partition: deliveries of an earlier one
   *     cannot be settled any more
   */
  PartitionProgress(long generation) {
    this.generation = generation;
  }

  long assignmentGeneration() {
    return generation;
  }

  /**
   * Reading starts at this offset.
   *
   * @param isCommitted false if it has yet to be committed
   */
  void setStartOffset(long offset, boolean isCommitted) {
    nextOffset = offset;
    committedOffset = isCommitted ? offset : NO_OFFSET;
  }

  /** A record was handed out for the {@code attempt}-th time. */
  void markHandedOut(long offset, int attempt) {
    if (nextOffset == NO_OFFSET) {
      // Reading started here, so there is nothing to commit below.
      committedOffset = offset;
    }
    unacceptedOffsets.put(offset, attempt);
    nextOffset = Math.max(nextOffset, offset + 1);
  }

  /**
   * Advances the read position to the given offset, past offsets that have no record, for example
   * after compaction.
   */
  void advancePosition(long offset) {
    nextOffset = Math.max(nextOffset, offset);
  }

  /**
   * A record was accepted.
   *
   * @return false, changing nothing, if it was handed out during another assignment or accepted
   *     before
   */
  boolean markAccepted(long generation, long offset) {
    return generation == this.generation && unacceptedOffsets.remove(offset);
  }

  /** Whether a record was handed out during this assignment and is not settled. */
  boolean isUnsettled(long generation, long offset) {
    return generation == this.generation && unacceptedOffsets.contains(offset);
  }

  /** The offset to commit; empty if it is committed already. Never decreases. */
  OptionalLong committableOffset() {
    long reached = lowestUnacceptedOffset();
    return reached > committedOffset ? OptionalLong.of(reached) : OptionalLong.empty();
  }

  void markCommitted(long offset) {
    committedOffset = Math.max(committedOffset, offset);
  }

  /** The number of offsets between the committable one and the last one handed out. */
  long offsetSpan() {
    return nextOffset == NO_OFFSET ? 0 : nextOffset - lowestUnacceptedOffset();
  }

  /** The leader epoch of the last record, if known. */
  Optional<Integer> leaderEpoch() {
    return leaderEpoch;
  }

  /** Sets the leader epoch; an unknown one changes nothing. */
  void updateLeaderEpoch(Optional<Integer> leaderEpoch) {
    if (leaderEpoch.isPresent()) {
      this.leaderEpoch = leaderEpoch;
    }
  }

  /** The offsets that are not settled, each with its last attempt. */
  Map<Long, Integer> unsettledAttemptsByOffset() {
    return unacceptedOffsets.attemptsByOffset();
  }

  /** The lowest offset that was not accepted; negative if nothing was read. */
  long lowestUnacceptedOffset() {
    return unacceptedOffsets.isEmpty() ? nextOffset : unacceptedOffsets.lowestOffset();
  }
}
