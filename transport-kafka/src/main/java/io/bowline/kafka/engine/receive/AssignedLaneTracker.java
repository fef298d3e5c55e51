// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.message.KafkaDelivery;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The assigned lanes of a subscription and their progress. Attempts are remembered beyond an
 * assignment, so that they do not decrease when a lane returns. Confined to the polling thread.
 */
final class AssignedLaneTracker {
  /** The default of the broker's {@code offset.metadata.max.bytes}. */
  private static final int MAX_METADATA_CHARS = 4_096;

  /** For the lists of all lanes: the broker stores a commit as one batch, by default of 1 MiB. */
  private static final int MAX_LIST_CHARS_OF_COMMIT = 256 << 10;

  private final String topic;
  private final long maxOffsetSpan;
  private final Map<Integer, PartitionProgress> progressByLane = new HashMap<>();
  private final Map<Integer, Map<Long, Integer>> earlierAttemptsByLane = new HashMap<>();
  private long lastAssignmentGeneration;
  private String commitMetadata = "";
  private boolean commitsEnabled = true;
  private boolean listsFinishedOffsets;

  /** The longest list of finished offsets that the broker may take. */
  private int maxListChars = MAX_METADATA_CHARS;

  /**
   * @param maxOffsetSpan the most offsets of a lane between the oldest message that was not
   *     accepted and the last one handed out: they are all redelivered after a crash. At the limit
   *     the lane is not read further until that message is accepted
   */
  AssignedLaneTracker(String topic, long maxOffsetSpan) {
    this.topic = topic;
    this.maxOffsetSpan = maxOffsetSpan;
  }

  /** Begins a new assignment of each of these lanes. */
  void assign(Set<Integer> lanes) {
    lanes.forEach(
        lane -> progressByLane.put(lane, new PartitionProgress(++lastAssignmentGeneration)));
  }

  /**
   * Reading of a lane starts at this offset.
   *
   * @param isCommitted false if it has yet to be committed
   */
  void setStartOffset(int lane, long offset, boolean isCommitted) {
    Objects.requireNonNull(progressByLane.get(lane)).setStartOffset(offset, isCommitted);
  }

  /** Takes over the finished offsets of the commit at which a lane starts. */
  void restoreFinished(int lane, OffsetAndMetadata commit) {
    if (listsFinishedOffsets
        && FinishedOffsets.withoutList(commit.metadata()).equals(commitMetadata)) {
      Objects.requireNonNull(progressByLane.get(lane)).restoreFinished(commit);
    }
  }

  /** Whether an earlier owner of its lane has finished a delivery's record. */
  boolean wasFinishedBefore(KafkaDelivery delivery) {
    PartitionProgress progress = progressByLane.get(delivery.lane());
    return progress != null
        && progress.wasFinishedBefore(delivery.assignmentGeneration(), delivery.offset());
  }

  /** Forgets what earlier owners have finished of a lane, from this delivery on. */
  void forgetFinishedFrom(KafkaDelivery delivery) {
    if (wasFinishedBefore(delivery)) {
      Objects.requireNonNull(progressByLane.get(delivery.lane()))
          .forgetFinishedFrom(delivery.offset());
    }
  }

  /** Ends the assignment of these lanes; their deliveries can no longer be settled. */
  void unassignKeepingAttempts(Set<Integer> lanes) {
    for (int lane : lanes) {
      PartitionProgress ended = progressByLane.remove(lane);
      if (ended != null) {
        // The remembered attempts are bounded by the number of lanes and of unsettled
        // deliveries.
        Map<Long, Integer> attempts =
            new HashMap<>(earlierAttemptsByLane.getOrDefault(lane, Map.of()));
        attempts.keySet().removeIf(offset -> offset < ended.lowestUnacceptedOffset());
        attempts.putAll(ended.unsettledAttemptsByOffset());
        earlierAttemptsByLane.put(lane, attempts);
      }
    }
  }

  /**
   * Ends the assignment of these lanes, because their offsets belong to other messages from now on.
   */
  void unassignForgettingAttempts(Set<Integer> lanes) {
    unassignKeepingAttempts(lanes);
    lanes.forEach(earlierAttemptsByLane::remove);
  }

  /** Forgets all lanes, also those that were revoked earlier. */
  void forgetAll() {
    progressByLane.clear();
    earlierAttemptsByLane.clear();
  }

  /** The assigned lanes. */
  Set<Integer> lanes() {
    return new HashSet<>(progressByLane.keySet());
  }

  boolean hasLanes() {
    return !progressByLane.isEmpty();
  }

  boolean isAssigned(int lane) {
    return progressByLane.containsKey(lane);
  }

  /** Hands out a fetched record; null if its lane was revoked. */
  @Nullable KafkaDelivery handOut(ConsumerRecord<byte[], byte[]> record) {
    PartitionProgress progress = progressByLane.get(record.partition());
    if (progress == null) {
      return null;
    }
    int attempt = 1 + takeEarlierAttempts(record);
    if (record.leaderEpoch().isEmpty()) {
      progress.forgetFinishedFrom(record.offset()); // nothing shows that it is the same record
    }
    progress.updateLeaderEpoch(record.leaderEpoch());
    progress.markHandedOut(record.offset(), attempt);
    return new KafkaDelivery(record, progress.assignmentGeneration(), attempt);
  }

  private int takeEarlierAttempts(ConsumerRecord<byte[], byte[]> record) {
    Map<Long, Integer> earlier =
        earlierAttemptsByLane.isEmpty() ? null : earlierAttemptsByLane.get(record.partition());
    Integer attempts = earlier == null ? null : earlier.remove(record.offset());
    if (earlier != null && earlier.isEmpty()) {
      earlierAttemptsByLane.remove(record.partition());
    }
    return attempts == null ? 0 : attempts;
  }

  /**
   * Records that all records below this offset were handed out; other offsets below it have no
   * record.
   */
  void advancePosition(int lane, OffsetAndMetadata next) {
    PartitionProgress progress = progressByLane.get(lane);
    if (progress != null) {
      progress.updateLeaderEpoch(next.leaderEpoch());
      progress.advancePosition(next.offset());
    }
  }

  /**
   * Whether a delivery can be settled: it was handed out during the present assignment, and is not
   * settled.
   */
  boolean canSettle(KafkaDelivery delivery) {
    PartitionProgress progress = progressByLane.get(delivery.lane());
    return progress != null
        && progress.isUnsettled(delivery.assignmentGeneration(), delivery.offset());
  }

  /** Marks a delivery as accepted; false if it can no longer be settled. */
  boolean markAccepted(KafkaDelivery delivery) {
    PartitionProgress progress = progressByLane.get(delivery.lane());
    return progress != null
        && progress.markAccepted(delivery.assignmentGeneration(), delivery.offset());
  }

  /** Whether a lane was read as far beyond its oldest unaccepted message as is allowed. */
  boolean isAtOffsetSpanLimit(int lane) {
    return remainingOffsetSpan(lane) <= 0;
  }

  /** How many more offsets of a lane may be handed out. */
  long remainingOffsetSpan(int lane) {
    PartitionProgress progress = progressByLane.get(lane);
    return maxOffsetSpan - (progress == null ? 0 : progress.offsetSpan());
  }

  /** Nothing is committed from now on, not even where a lane starts. */
  void disableCommits() {
    commitsEnabled = false;
  }

  /** Sets whether commits list the finished offsets beyond the committed one. */
  void setListsFinishedOffsets(boolean lists) {
    listsFinishedOffsets = lists;
  }

  /** All that has to be committed. */
  Map<TopicPartition, OffsetAndMetadata> committableOffsets() {
    return collectOffsets(_ -> true);
  }

  /** What a periodic commit at this time is to carry. */
  Map<TopicPartition, OffsetAndMetadata> takePeriodicOffsets(long now) {
    return collectOffsets(progress -> progress.isListDue(now));
  }

  private Map<TopicPartition, OffsetAndMetadata> collectOffsets(
      Predicate<PartitionProgress> isListDue) {
    if (!commitsEnabled) {
      return Map.of();
    }
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    progressByLane.forEach((lane, progress) -> {
      boolean lists = listsFinishedOffsets && isListDue.test(progress);
      String list = lists ? progress.listFinished(listCharsOfLane()) : "";
      if (progress.committableOffset().isPresent()
          || (lists && progress.isNewListAtCommittedOffset(list))) {
        offsets.put(toPartition(lane), toCommitWithLeaderEpoch(progress, list));
      }
    });
    return offsets;
  }

  private int listCharsOfLane() {
    return Math.min(
        Math.min(maxListChars, MAX_METADATA_CHARS - commitMetadata.length()),
        MAX_LIST_CHARS_OF_COMMIT / progressByLane.size());
  }

  /**
   * Limits the lists of finished offsets to half of the longest in a commit that was refused.
   *
   * @return false if that commit had none
   */
  boolean shortenLists(Map<TopicPartition, OffsetAndMetadata> refused) {
    int longest =
        refused.values().stream()
            .mapToInt(commit -> FinishedOffsets.listOf(commit).length())
            .max()
            .orElse(0);
    if (longest > 0) {
      maxListChars = Math.min(maxListChars, longest / 2);
    }
    return longest > 0;
  }

  /**
   * Returns the callback that marks these {@link #committableOffsets} as committed. It has no
   * effect on a later assignment of a lane, whose offsets may belong to other messages.
   */
  Runnable createCommitCallback(Map<TopicPartition, OffsetAndMetadata> offsets) {
    Map<PartitionProgress, OffsetAndMetadata> reached = new HashMap<>();
    offsets.forEach((partition, commit) ->
        reached.put(Objects.requireNonNull(progressByLane.get(partition.partition())), commit));
    return () ->
        reached.forEach((progress, commit) -> {
          progress.markCommitted(commit.offset());
          progress.markListCommitted(FinishedOffsets.listOf(commit));
        });
  }

  /** Sets the metadata of the commits from now on. */
  void setCommitMetadata(String metadata) {
    commitMetadata = metadata;
  }

  TopicPartition toPartition(int lane) {
    return new TopicPartition(topic, lane);
  }

  /**
   * Adds the leader epoch, so that the next owner notices if the log was truncated below the
   * offset.
   */
  private OffsetAndMetadata toCommitWithLeaderEpoch(PartitionProgress progress, String list) {
    return new OffsetAndMetadata(
        progress.lowestUnacceptedOffset(),
        progress.leaderEpoch(),
        list.isEmpty() ? commitMetadata : commitMetadata + list);
  }
}
