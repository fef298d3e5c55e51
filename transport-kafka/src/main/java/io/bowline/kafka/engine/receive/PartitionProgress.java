// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/**
 * Computes the offset that may be committed for one partition, during one assignment: the lowest
 * one that was handed out and not accepted, or else the read position. Records that were only
 * fetched do not count. It also lists the finished offsets beyond that one. Pure; confined to the
 * polling thread.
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

  /** What earlier owners of the partition have finished. */
  private FinishedOffsets finishedBefore = FinishedOffsets.NONE;

  /** The offset after the highest one that was accepted during this assignment. */
  private long acceptedEnd;

  private String committedList = "";
  private final FinishedListSchedule listSchedule = new FinishedListSchedule();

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

  /** Takes over the finished offsets of the commit at which reading starts. */
  void restoreFinished(OffsetAndMetadata commit) {
    finishedBefore = FinishedOffsets.read(commit);
    committedList = FinishedOffsets.listOf(commit);
  }

  /** Whether an earlier owner has finished a record that was handed out in this assignment. */
  boolean wasFinishedBefore(long generation, long offset) {
    return generation == this.generation && finishedBefore.contains(offset);
  }

  /** Forgets what earlier owners have finished from this offset on. */
  void forgetFinishedFrom(long offset) {
    finishedBefore = finishedBefore.below(offset);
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
    if (generation != this.generation || !unacceptedOffsets.remove(offset)) {
      return false;
    }
    acceptedEnd = Math.max(acceptedEnd, offset + 1);
    return true;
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

  /** Whether a periodic commit at this time is to list the finished offsets. */
  boolean isListDue(long now) {
    long reached = lowestUnacceptedOffset();
    return listSchedule.isDue(
        reached, reached > committedOffset, finishedEnd(), !committedList.isEmpty(), now);
  }

  private long finishedEnd() {
    return Math.max(acceptedEnd, finishedBefore.end());
  }

  /**
   * Lists the finished offsets from the {@link #lowestUnacceptedOffset} on. The list is empty if
   * there are none, or if no leader epoch could show the next owner that the log was truncated.
   */
  String listFinished(int maxChars) {
    long reached = lowestUnacceptedOffset();
    if (finishedEnd() <= reached || leaderEpoch.isEmpty()) {
      return "";
    }
    int epoch = Math.max(leaderEpoch.get(), finishedBefore.leaderEpoch());
    var list = new FinishedOffsets.ListWriter(reached, epoch, maxChars);
    long[] start = {reached};
    unacceptedOffsets.forEachWhile(offset -> {
      if (offset < acceptedEnd && !finishedBefore.contains(offset)) {
        list.add(start[0], offset);
        start[0] = offset + 1;
      }
      return offset < acceptedEnd && !list.isFull();
    });
    list.add(start[0], acceptedEnd);
    finishedBefore.addTo(list, Math.max(reached, acceptedEnd));
    return list.finish();
  }

  /** Whether this list has to be committed, although the offset is committed already. */
  boolean isNewListAtCommittedOffset(String list) {
    return committedOffset != NO_OFFSET
        && lowestUnacceptedOffset() == committedOffset
        && !list.equals(committedList);
  }

  void markListCommitted(String list) {
    committedList = list;
  }

  /** The number of offsets between the committable one and the last one handed out. */
  long offsetSpan() {
    return nextOffset == NO_OFFSET ? 0 : nextOffset - lowestUnacceptedOffset();
  }

  /** The leader epoch of the last record, if known. */
  Optional<Integer> leaderEpoch() {
    return leaderEpoch;
  }

  /** Sets the leader epoch of what is read next; an unknown one changes nothing. */
  void updateLeaderEpoch(Optional<Integer> leaderEpoch) {
    if (leaderEpoch.isPresent()) {
      this.leaderEpoch = leaderEpoch;
      if (leaderEpoch.get() > finishedBefore.leaderEpoch()) {
        forgetFinishedFrom(nextOffset); // a later leader has given those offsets to other records
      }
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
