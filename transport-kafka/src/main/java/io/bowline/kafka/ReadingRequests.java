// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.transport.SubscriptionSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;

/**
 * The requests of a subscription to the admin client. None of them waits. All but {@link
 * #cleanupPolicy} need only the permissions of a consumer. Thread-safe.
 */
final class ReadingRequests {
  /** Short, so that a silent cluster is noticed. */
  private static final int WATCH_MILLIS = 2_000;

  /** Long enough for a busy broker. */
  private static final int MILLIS = 5_000;

  private final Admin admin;
  private final String topic;
  private final String group;

  ReadingRequests(Admin admin, SubscriptionSpec spec) {
    this.admin = admin;
    this.topic = spec.topic();
    this.group = spec.group();
  }

  /** The topic, for a {@link TopicWatch}. */
  CompletableFuture<TopicWatch.Seen> topic() {
    return topic(WATCH_MILLIS);
  }

  private CompletableFuture<TopicWatch.Seen> topic(int millis) {
    return described(millis)
        .thenApply(found -> new TopicWatch.Seen(found.topicId(), found.partitions().size()));
  }

  private CompletableFuture<TopicDescription> described(int millis) {
    DescribeTopicsOptions options = new DescribeTopicsOptions().timeoutMs(millis);
    return plain(admin.describeTopics(List.of(topic), options).allTopicNames())
        .thenApply(found -> Objects.requireNonNull(found.get(topic)));
  }

  /** The ends of lanes without their open transactions, for {@link SilentLanes}. */
  Map<Integer, CompletableFuture<Long>> ends(Set<Integer> lanes) {
    CompletableFuture<Map<Integer, CompletableFuture<Long>>> asked =
        described(MILLIS).thenApply(found -> ends(lanes, found));
    Map<Integer, CompletableFuture<Long>> ends = new HashMap<>();
    for (int lane : lanes) {
      ends.put(lane, asked.thenCompose(all -> Objects.requireNonNull(all.get(lane))));
    }
    return ends;
  }

  /** A lane without a leader is left out of the request, which would wait for one. */
  private Map<Integer, CompletableFuture<Long>> ends(Set<Integer> lanes, TopicDescription found) {
    Map<Integer, Node> leaders = new HashMap<>();
    Map<TopicPartition, OffsetSpec> wanted = new HashMap<>();
    for (TopicPartitionInfo info : found.partitions()) {
      if (lanes.contains(info.partition()) && info.leader() != null && !info.leader().isEmpty()) {
        leaders.put(info.partition(), info.leader());
        wanted.put(partition(info.partition()), OffsetSpec.latest());
      }
    }
    ListOffsetsResult result =
        admin.listOffsets(
            wanted, new ListOffsetsOptions(IsolationLevel.READ_COMMITTED).timeoutMs(MILLIS));
    Map<Integer, CompletableFuture<Long>> ends = new HashMap<>();
    for (int lane : lanes) {
      Node leader = leaders.get(lane);
      ends.put(
          lane,
          leader == null
              ? CompletableFuture.failedFuture(
                  new KafkaException(
                      "there is no leader. Start a broker that has an in-sync replica"))
              : plain(result.partitionResult(partition(lane)))
                  .thenApply(end -> end.offset())
                  .exceptionallyCompose(failure -> unanswered(leader, failure)));
    }
    return ends;
  }

  private static CompletableFuture<Long> unanswered(Node leader, Throwable failure) {
    return CompletableFuture.failedFuture(
        new KafkaException(
            ("requests to the leader, broker %d at %s:%d, fail with %s. Check that broker, and that"
                    + " this address can be reached from here")
                .formatted(
                    leader.id(),
                    leader.host(),
                    leader.port(),
                    KafkaAnswers.cause(failure).getClass().getSimpleName())));
  }

  /**
   * Looks up lanes. The consumer must not read the commits: it would adopt their leader epochs, and
   * then ignore the metadata of a topic that was created again, whose epochs are lower.
   */
  Map<Integer, LaneLookup> lanes(Set<Integer> lanes) {
    List<TopicPartition> partitions = lanes.stream().map(this::partition).toList();
    CompletableFuture<TopicWatch.Seen> seen = topic(MILLIS);
    CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> commits = commits(partitions);
    ListOffsetsResult first = offsets(partitions, OffsetSpec.earliest());
    ListOffsetsResult last = offsets(partitions, OffsetSpec.latest());
    Map<Integer, LaneLookup> lookups = new HashMap<>();
    for (TopicPartition partition : partitions) {
      CompletableFuture<LaneLookup.Log> log =
          plain(first.partitionResult(partition))
              .thenCombine(
                  plain(last.partitionResult(partition)),
                  (oldest, end) -> new LaneLookup.Log(oldest.offset(), end.leaderEpoch()));
      lookups.put(
          partition.partition(),
          new LaneLookup(seen, commits.thenApply(all -> commit(all, partition)), log));
    }
    return lookups;
  }

  /** How far the group is in a lane, for {@link Fences}. */
  CompletableFuture<Fences.Progress> progress(int lane) {
    TopicPartition partition = partition(lane);
    List<TopicPartition> one = List.of(partition);
    CompletableFuture<Long> committed =
        commits(one)
            .thenApply(all -> commit(all, partition).map(OffsetAndMetadata::offset).orElse(0L));
    return plain(offsets(one, OffsetSpec.earliest()).partitionResult(partition))
        .thenCombine(committed, (oldest, commit) -> Math.max(oldest.offset(), commit))
        .thenCombine(
            plain(offsets(one, OffsetSpec.latest()).partitionResult(partition)),
            (finished, end) -> new Fences.Progress(finished, end.offset()));
  }

  private CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> commits(
      List<TopicPartition> partitions) {
    return plain(
        admin
            .listConsumerGroupOffsets(
                Map.of(group, new ListConsumerGroupOffsetsSpec().topicPartitions(partitions)),
                new ListConsumerGroupOffsetsOptions().requireStable(true).timeoutMs(MILLIS))
            .partitionsToOffsetAndMetadata(group));
  }

  /** The client maps a partition without a commit to null, and omits one with an error. */
  private static Optional<OffsetAndMetadata> commit(
      Map<TopicPartition, OffsetAndMetadata> all, TopicPartition partition) {
    if (!all.containsKey(partition)) {
      throw new KafkaException("The coordinator returned an error for the commit of " + partition);
    }
    return Optional.ofNullable(all.get(partition));
  }

  private ListOffsetsResult offsets(List<TopicPartition> partitions, OffsetSpec which) {
    Map<TopicPartition, OffsetSpec> wanted = new HashMap<>();
    partitions.forEach(partition -> wanted.put(partition, which));
    return admin.listOffsets(wanted, new ListOffsetsOptions().timeoutMs(MILLIS));
  }

  /** The topic's {@code cleanup.policy}, if the broker reports it. Needs DESCRIBE_CONFIGS. */
  CompletableFuture<Optional<String>> cleanupPolicy() {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    DescribeConfigsOptions options = new DescribeConfigsOptions().timeoutMs(MILLIS);
    return plain(admin.describeConfigs(List.of(resource), options).all())
        .thenApply(all -> new KafkaSettings(all.get(resource)).text("cleanup.policy"));
  }

  /** Whether the leader of a lane remembers a producer that wrote a transaction to it. */
  CompletableFuture<Boolean> hasTransactions(int lane) {
    TopicPartition partition = partition(lane);
    DescribeProducersOptions options = new DescribeProducersOptions().timeoutMs(MILLIS);
    return plain(admin.describeProducers(List.of(partition), options).partitionResult(partition))
        .thenApply(all -> all.activeProducers().stream().anyMatch(ReadingRequests::transacts));
  }

  private static boolean transacts(ProducerState producer) {
    return producer.coordinatorEpoch().isPresent()
        || producer.currentTransactionStartOffset().isPresent();
  }

  private TopicPartition partition(int lane) {
    return new TopicPartition(topic, lane);
  }

  private static <T> CompletableFuture<T> plain(KafkaFuture<T> answer) {
    return answer.toCompletionStage().toCompletableFuture();
  }
}
