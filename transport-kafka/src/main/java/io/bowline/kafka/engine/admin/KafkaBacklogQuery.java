// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import io.bowline.kafka.engine.connect.BatchedAdminLookups;
import io.bowline.kafka.engine.connect.BatchedAdminLookups.OffsetKind;
import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import io.bowline.kafka.engine.receive.KafkaMessageLosses;
import io.bowline.kafka.engine.receive.LaneStartLookup;
import io.bowline.kafka.engine.receive.StartPositionResolver;
import io.bowline.kafka.engine.receive.SubscribedTopicMonitor;
import io.bowline.transport.Backlog;
import io.bowline.transport.Backlog.Quality;
import io.bowline.transport.Loss;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.jspecify.annotations.Nullable;

/**
 * The number of offsets between a group's commits and the end of a topic's partitions. Not all of
 * them are messages for the group: markers of transactions, compacted records and messages that
 * were acknowledged out of order count too, so the backlog is at most this. An instance serves one
 * request.
 */
final class KafkaBacklogQuery {
  /**
   * The group name that stands for a reader without a group, for which no commits are looked up.
   */
  static final String NO_GROUP = "";

  /** The commits of a group, and the offsets of a topic's partitions that were read after them. */
  record GroupOffsets(
      String clusterId,
      Map<TopicPartition, OffsetAndMetadata> commits,
      Map<OffsetKind, Map<TopicPartition, ListOffsetsResultInfo>> offsetsByKind) {}

  private final Supplier<Admin> admin;
  private final BatchedAdminLookups lookups;
  private final String topic;
  private final String group;
  private final long deadlineNanos;

  /** The group's commits for all topics. Null until their first use fetches them. */
  private @Nullable Map<TopicPartition, OffsetAndMetadata> allCommits;

  private @Nullable GroupOffsets prefetched;

  /**
   * Prepares one request about a group's backlog.
   *
   * @param timeout the longest wait for all answers together
   */
  KafkaBacklogQuery(
      Supplier<Admin> admin,
      BatchedAdminLookups lookups,
      String topic,
      String group,
      Duration timeout) {
    this.admin = admin;
    this.lookups = lookups;
    this.topic = topic;
    this.group = group;
    this.allCommits = group.equals(NO_GROUP) ? Map.of() : null;
    this.deadlineNanos = System.nanoTime() + timeout.toNanos();
  }

  /** Makes this query use these answers instead of asking the broker, and returns it. */
  KafkaBacklogQuery use(GroupOffsets answers) {
    prefetched = answers;
    allCommits = answers.commits();
    return this;
  }

  /**
   * Fetches the group's backlog in each partition. The end offsets are read after the commits, so
   * that no commit made meanwhile lies beyond them.
   */
  Backlog fetchBacklog(TopicDescription description) {
    int partitions = description.partitions().size();
    Map<TopicPartition, OffsetAndMetadata> committed = fetchValidCommits(description);
    Map<TopicPartition, ListOffsetsResultInfo> first = fetchOffsets(partitions, OffsetKind.OLDEST);
    Map<TopicPartition, ListOffsetsResultInfo> last = fetchOffsets(partitions, OffsetKind.END);
    dropCommitsAheadOfLog(committed, last);
    Map<TopicPartition, ListOffsetsResultInfo> stable =
        fetchOffsets(partitions, OffsetKind.STABLE_END);
    Map<Integer, Long> lanes = new HashMap<>();
    Set<Integer> held = new TreeSet<>();
    stable.forEach((partition, end) -> {
      OffsetAndMetadata position = committed.get(partition);
      boolean isOpen = end.offset() < Objects.requireNonNull(last.get(partition)).offset();
      if (isOpen && position != null && position.offset() >= end.offset()) {
        held.add(partition.partition());
      }
    });
    last.forEach((partition, latest) ->
        lanes.put(
            partition.partition(),
            countUnread(
                committed.get(partition),
                Objects.requireNonNull(first.get(partition)).offset(),
                latest.offset())));
    Backlog all = Backlog.ofLanes(topic, group, lanes, Quality.AT_MOST);
    return held.isEmpty()
        ? all
        : all.heldBack(
            "in lanes %s until another producer ends its open transaction (kafka-transactions.sh find-hanging lists transactions that hang)"
                .formatted(held));
  }

  private Map<TopicPartition, OffsetAndMetadata> fetchCommits() {
    if (allCommits == null) {
      allCommits =
          KafkaAdminCalls.await(
              lookups.commitsForAllTopics(group),
              remainingTime(),
              describeOperation("Looking up the commits"));
    }
    return allCommits;
  }

  /**
   * Fetches the group's committed offsets, except those for a deleted topic of the same name, which
   * members ignore too.
   */
  private Map<TopicPartition, OffsetAndMetadata> fetchValidCommits(TopicDescription description) {
    Future<String> asked =
        prefetched == null
            ? lookups.clusterId()
            : CompletableFuture.completedFuture(prefetched.clusterId());
    Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>(fetchCommits());
    String cluster =
        KafkaAdminCalls.await(asked, remainingTime(), describeOperation("Looking up the cluster"));
    Uuid id = description.topicId();
    commits
        .values()
        .removeIf(
            each -> each == null || SubscribedTopicMonitor.isForDeletedTopic(each, id, cluster));
    return commits;
  }

  private static void dropCommitsAheadOfLog(
      Map<TopicPartition, OffsetAndMetadata> commits,
      Map<TopicPartition, ListOffsetsResultInfo> endOffsets) {
    endOffsets.forEach((partition, end) ->
        commits.computeIfPresent(
            partition,
            (_, commit) ->
                StartPositionResolver.isCommitAheadOfLog(commit, end.leaderEpoch())
                    ? null
                    : commit));
  }

  /**
   * Fetches the offset ranges that the group has not read, and the message losses that a member
   * would report now.
   */
  KafkaBacklogCursor.UnreadRanges fetchUnreadRanges(TopicDescription description) {
    int partitions = description.partitions().size();
    Set<TopicPartition> everCommitted = fetchCommits().keySet();
    Map<TopicPartition, OffsetAndMetadata> committed = fetchValidCommits(description);
    Map<TopicPartition, ListOffsetsResultInfo> first = fetchOffsets(partitions, OffsetKind.OLDEST);
    Map<TopicPartition, ListOffsetsResultInfo> last = fetchOffsets(partitions, OffsetKind.END);
    dropCommitsAheadOfLog(committed, last);
    List<KafkaBacklogCursor.OffsetRange> ranges = new ArrayList<>();
    List<Loss> losses = new ArrayList<>();
    last.forEach((partition, latest) -> {
      long oldest = Objects.requireNonNull(first.get(partition)).offset();
      OffsetAndMetadata commit = committed.get(partition);
      long unread = countUnread(commit, oldest, latest.offset());
      ranges.add(
          new KafkaBacklogCursor.OffsetRange(
              partition, oldest, latest.offset() - unread, latest.offset()));
      LaneStartLookup.PartitionLogState log =
          new LaneStartLookup.PartitionLogState(oldest, latest.leaderEpoch());
      Uuid id = description.topicId();
      int lane = partition.partition();
      if (commit == null) {
        if (everCommitted.contains(partition)) {
          losses.add(KafkaMessageLosses.byDeletion(id, lane, log));
        }
      } else if (commit.offset() < oldest) {
        losses.add(KafkaMessageLosses.byRetention(id, lane, commit.offset(), log));
      } else if (commit.offset() > latest.offset()) {
        losses.add(KafkaMessageLosses.byTruncation(id, lane, commit.offset(), log));
      }
    });
    return new KafkaBacklogCursor.UnreadRanges(topic, ranges, losses);
  }

  /** Whether the group has commits or members. */
  boolean hasCommitsOrMembers() {
    return !fetchCommits().isEmpty() || !fetchMembers().isEmpty();
  }

  /**
   * Whether the group has members that read this topic. While no member has partitions, as in a
   * rebalance, every member counts.
   */
  boolean hasMembers() {
    Collection<MemberDescription> members = fetchMembers();
    List<TopicPartition> assigned =
        members.stream().flatMap(one -> one.assignment().topicPartitions().stream()).toList();
    return assigned.isEmpty()
        ? !members.isEmpty()
        : assigned.stream().anyMatch(partition -> partition.topic().equals(topic));
  }

  private Collection<MemberDescription> fetchMembers() {
    try {
      ConsumerGroupDescription found =
          KafkaAdminCalls.await(
                  admin.get().describeConsumerGroups(List.of(group)).all(),
                  remainingTime(),
                  describeOperation("Looking up the members"))
              .get(group);
      return found == null ? List.of() : found.members();
    } catch (TransportException e) {
      if (e.getCause() instanceof GroupIdNotFoundException) {
        return List.of();
      }
      throw e;
    }
  }

  /** Whether the group has an unread message that is older than the given time. */
  boolean hasUnreadOlderThan(TopicDescription description, Duration age) {
    long since = System.currentTimeMillis() - age.toMillis();
    return hasUnreadBefore(
        description, () -> fetchOffsetsAt(description.partitions().size(), since));
  }

  /** Whether the group has an unread message before the first young one of a partition. */
  boolean hasUnreadBefore(
      TopicDescription description,
      Supplier<Map<TopicPartition, ListOffsetsResultInfo>> firstYoungOffsets) {
    int partitions = description.partitions().size();
    Map<TopicPartition, OffsetAndMetadata> committed = fetchValidCommits(description);
    Map<TopicPartition, ListOffsetsResultInfo> first = fetchOffsets(partitions, OffsetKind.OLDEST);
    Map<TopicPartition, ListOffsetsResultInfo> younger = firstYoungOffsets.get();
    Map<TopicPartition, ListOffsetsResultInfo> last = fetchOffsets(partitions, OffsetKind.END);
    dropCommitsAheadOfLog(committed, last);
    return last.entrySet().stream()
        .anyMatch(each -> {
          TopicPartition partition = each.getKey();
          long end = each.getValue().offset();
          // Messages without a known timestamp count as old.
          long from = Objects.requireNonNull(younger.get(partition)).offset();
          // A prefetched end offset may lie before the first young message.
          long young = from < 0 ? 0 : Math.max(0, end - from);
          return countUnread(
                  committed.get(partition),
                  Objects.requireNonNull(first.get(partition)).offset(),
                  end)
              > young;
        });
  }

  /**
   * Counts the offsets from where a member would start if the partition was assigned to it now: see
   * {@link StartPositionResolver}.
   */
  static long countUnread(
      @Nullable OffsetAndMetadata committed, long oldestOffset, long endOffset) {
    long position = committed == null ? oldestOffset : committed.offset();
    boolean isKept = position >= oldestOffset && position <= endOffset;
    return Math.max(0, endOffset - (isKept ? position : oldestOffset));
  }

  private Map<TopicPartition, ListOffsetsResultInfo> fetchOffsets(
      int partitions, OffsetKind offsetKind) {
    if (prefetched != null) {
      return Objects.requireNonNull(prefetched.offsetsByKind().get(offsetKind));
    }
    List<TopicPartition> all = topicPartitions(partitions);
    return awaitOffsets(all, () -> lookups.offsets(offsetKind, all)::apply);
  }

  private Map<TopicPartition, ListOffsetsResultInfo> fetchOffsetsAt(
      int partitions, long timestamp) {
    Map<TopicPartition, OffsetSpec> wanted = new HashMap<>();
    topicPartitions(partitions).forEach(one -> wanted.put(one, OffsetSpec.forTimestamp(timestamp)));
    return awaitOffsets(wanted.keySet(), () -> admin.get().listOffsets(wanted)::partitionResult);
  }

  private List<TopicPartition> topicPartitions(int count) {
    return IntStream.range(0, count).mapToObj(lane -> new TopicPartition(topic, lane)).toList();
  }

  private Map<TopicPartition, ListOffsetsResultInfo> awaitOffsets(
      Collection<TopicPartition> partitions,
      Supplier<Function<TopicPartition, Future<ListOffsetsResultInfo>>> request) {
    String tried = describeOperation("Looking up the offsets");
    return KafkaAdminCalls.retryWhileTopicUnknown(
        remainingTime(),
        () -> {
          var answers = request.get();
          Map<TopicPartition, ListOffsetsResultInfo> offsets = new HashMap<>();
          for (TopicPartition partition : partitions) {
            offsets.put(
                partition, KafkaAdminCalls.await(answers.apply(partition), remainingTime(), tried));
          }
          return offsets;
        });
  }

  private Duration remainingTime() {
    return Duration.ofNanos(Math.max(1, deadlineNanos - System.nanoTime()));
  }

  private String describeOperation(String action) {
    String reader = group.equals(NO_GROUP) ? "" : " for group " + group;
    return action + " of topic " + topic + reader + " on Kafka";
  }
}
