// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import io.bowline.audit.Audited;
import io.bowline.kafka.engine.admin.KafkaBacklogQuery.GroupOffsets;
import io.bowline.kafka.engine.connect.BatchedAdminLookups;
import io.bowline.kafka.engine.connect.BatchedAdminLookups.OffsetKind;
import io.bowline.kafka.engine.connect.PrefetchedAnswers;
import io.bowline.kafka.engine.connect.PrefetchedTopics;
import java.time.Duration;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.jspecify.annotations.Nullable;

/**
 * The offsets that one audit or provisioning needs. Each kind is read for all topics when the first
 * needs it. They serve findings and the wait for leaders, and never decide where a group starts.
 * Confined to one thread.
 */
final class PrefetchedOffsets {
  private static final String CLUSTER = "cluster";

  private record Backlogs(
      PrefetchedAnswers<String, String> clusterId,
      PrefetchedAnswers<String, Map<TopicPartition, OffsetAndMetadata>> commitsByGroup,
      Map<OffsetKind, PrefetchedAnswers<TopicPartition, ListOffsetsResultInfo>> offsetsByKind) {}

  private record AgeQuestion(Duration age, Optional<String> retention) {}

  private final Supplier<Admin> admin;
  private final BatchedAdminLookups lookups;
  private final Duration requestTimeout;
  private final PrefetchedTopics prefetched;
  private final Set<String> allTopics;
  private final Set<String> backlogTopics;
  private final Set<String> groups;
  private final Map<AgeQuestion, PrefetchedAnswers<TopicPartition, ListOffsetsResultInfo>>
      offsetsByAge = new HashMap<>();
  private @Nullable PrefetchedAnswers<TopicPartition, ListOffsetsResultInfo> answersOfLeaders;
  private @Nullable Backlogs backlogs;

  PrefetchedOffsets(
      Supplier<Admin> admin,
      BatchedAdminLookups lookups,
      Duration requestTimeout,
      PrefetchedTopics prefetched,
      List<Audited> topicUses) {
    this.admin = admin;
    this.lookups = lookups;
    this.requestTimeout = requestTimeout;
    this.prefetched = prefetched;
    allTopics = KafkaAdminBatch.topicsOf(topicUses);
    backlogTopics =
        topicUses.stream()
            .filter(use -> !use.groups().isEmpty())
            .map(Audited::topic)
            .collect(Collectors.toCollection(HashSet::new));
    groups = topicUses.stream().flatMap(use -> use.groups().stream()).collect(Collectors.toSet());
  }

  /** Whether the leader of each partition of a topic has answered. */
  boolean hasAnsweringLeaders(String topic) {
    List<TopicPartition> partitions = partitionsIfOnline(topic);
    if (partitions.isEmpty()) {
      return false;
    }
    if (answersOfLeaders == null) {
      answersOfLeaders = fetchOffsets(OffsetKind.END, allTopics);
    }
    return answersOfLeaders.valuesOf(partitions).isPresent();
  }

  /** All that the backlog of a group is counted from; empty if a part has no answer. */
  Optional<GroupOffsets> offsetsOf(String topic, String group) {
    List<TopicPartition> partitions = partitionsIfOnline(topic);
    if (partitions.isEmpty()) {
      return Optional.empty();
    }
    if (backlogs == null) {
      backlogs = fetchBacklogs();
    }
    Map<OffsetKind, Map<TopicPartition, ListOffsetsResultInfo>> offsets =
        new EnumMap<>(OffsetKind.class);
    backlogs.offsetsByKind.forEach(
        (kind, answers) -> answers.valuesOf(partitions).ifPresent(all -> offsets.put(kind, all)));
    Optional<String> clusterId = backlogs.clusterId.valueOf(CLUSTER);
    return backlogs
        .commitsByGroup
        .valueOf(group)
        .filter(_ -> offsets.size() == OffsetKind.values().length)
        .flatMap(commits -> clusterId.map(id -> new GroupOffsets(id, commits, offsets)));
  }

  /**
   * Reads in the order that {@link KafkaBacklogQuery#fetchBacklog} needs. A topic that lacks an
   * answer is left out from then on, so that its silent leader is waited for only once.
   */
  private Backlogs fetchBacklogs() {
    Backlogs read =
        new Backlogs(
            PrefetchedAnswers.fetch(
                List.of(CLUSTER), requestTimeout, _ -> _ -> lookups.clusterId()),
            PrefetchedAnswers.fetch(groups, requestTimeout, lookups::commitsForAllTopics),
            new EnumMap<>(OffsetKind.class));
    for (OffsetKind kind : List.of(OffsetKind.OLDEST, OffsetKind.END, OffsetKind.STABLE_END)) {
      var answers = fetchOffsets(kind, backlogTopics);
      read.offsetsByKind.put(kind, answers);
      backlogTopics.removeIf(topic -> answers.valuesOf(partitionsIfOnline(topic)).isEmpty());
    }
    return read;
  }

  /**
   * The first offsets of a topic that are younger than this age; empty if one has no answer. An
   * audit derives the age from the retention, so the topics with the same retention are read along.
   */
  Optional<Map<TopicPartition, ListOffsetsResultInfo>> offsetsYoungerThan(
      String topic, Duration age) {
    return offsetsByAge
        .computeIfAbsent(new AgeQuestion(age, retentionOf(topic)), this::fetchOffsetsByAge)
        .valuesOf(partitionsIfOnline(topic));
  }

  private PrefetchedAnswers<TopicPartition, ListOffsetsResultInfo> fetchOffsetsByAge(
      AgeQuestion question) {
    OffsetSpec since =
        OffsetSpec.forTimestamp(System.currentTimeMillis() - question.age.toMillis());
    List<String> topics =
        backlogTopics.stream().filter(one -> retentionOf(one).equals(question.retention)).toList();
    return PrefetchedAnswers.fetch(
        onlinePartitionsOf(topics),
        requestTimeout,
        some ->
            admin.get().listOffsets(some.stream().collect(Collectors.toMap(one -> one, _ -> since)))
                ::partitionResult);
  }

  private Optional<String> retentionOf(String topic) {
    return prefetched.settings().valueOf(topic).flatMap(all -> all.text("retention.ms"));
  }

  private PrefetchedAnswers<TopicPartition, ListOffsetsResultInfo> fetchOffsets(
      OffsetKind kind, Collection<String> topics) {
    return PrefetchedAnswers.fetch(
        onlinePartitionsOf(topics), requestTimeout, some -> lookups.offsets(kind, some));
  }

  private List<TopicPartition> onlinePartitionsOf(Collection<String> topics) {
    return topics.stream().flatMap(topic -> partitionsIfOnline(topic).stream()).toList();
  }

  /**
   * The partitions of a topic; none if it was not described or one lacks a leader, for which a
   * request would wait.
   */
  private List<TopicPartition> partitionsIfOnline(String topic) {
    List<TopicPartitionInfo> all =
        prefetched
            .descriptions()
            .valueOf(topic)
            .map(TopicDescription::partitions)
            .orElse(List.of());
    return all.stream().anyMatch(one -> one.leader() == null || one.leader().isEmpty())
        ? List.of()
        : all.stream().map(one -> new TopicPartition(topic, one.partition())).toList();
  }
}
