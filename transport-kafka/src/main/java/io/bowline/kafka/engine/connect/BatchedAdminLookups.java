// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.kafka.engine.connect.LookupBatcher.RequestPace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/**
 * The look-ups that every consumer makes, batched for all consumers of a transport. The admin
 * client has one request in flight for each broker, so a broker that is 60 ms away answers only 16
 * a second. No method waits. Thread-safe.
 */
public final class BatchedAdminLookups {
  /** An offset that a partition's leader reports. */
  public enum OffsetKind {
    /** The first offset that retention has left. */
    OLDEST,
    /** The offset after the last message. */
    END,
    /** The end offset, or the start of the oldest open transaction. */
    STABLE_END
  }

  private record GroupPartition(String group, TopicPartition partition) {}

  private final SharedAdminClient admin;
  private final int timeoutMillis;
  private final RequestPace pace;
  private final LookupBatcher<String, String> clusterIdBatcher;
  private final LookupBatcher<String, TopicDescription> topicBatcher;
  private final LookupBatcher<ConfigResource, Config> settingsBatcher;
  private final LookupBatcher<GroupPartition, Optional<OffsetAndMetadata>> commitBatcher;
  private final LookupBatcher<String, Map<TopicPartition, OffsetAndMetadata>> allCommitsBatcher;
  private final Map<OffsetKind, LookupBatcher<TopicPartition, ListOffsetsResultInfo>>
      offsetBatchersByKind = new EnumMap<>(OffsetKind.class);

  /**
   * Creates look-ups that go through this admin client.
   *
   * @param timeout of a request, from when it is sent
   */
  public BatchedAdminLookups(SharedAdminClient admin, Duration timeout, RequestPace pace) {
    this.admin = admin;
    this.timeoutMillis = KafkaClientSettings.toPositiveMillis(timeout);
    this.pace = pace;
    clusterIdBatcher = createBatcher(_ -> _ -> askForClusterId());
    topicBatcher = createBatcher(this::askForTopics);
    settingsBatcher = createBatcher(this::askForSettings);
    commitBatcher = createBatcher(this::askForCommits);
    allCommitsBatcher = createBatcher(this::askForAllCommits);
    for (OffsetKind which : OffsetKind.values()) {
      offsetBatchersByKind.put(
          which, createBatcher(partitions -> askForOffsets(which, partitions)));
    }
  }

  private <K, V> LookupBatcher<K, V> createBatcher(
      Function<Set<K>, Function<K, KafkaFuture<V>>> request) {
    return new LookupBatcher<>(
        keys -> request.apply(keys).andThen(answer -> answer.thenApply(admin::recordAnswerTime)),
        pace,
        System::nanoTime,
        admin::schedule);
  }

  public CompletableFuture<String> clusterId() {
    return clusterIdBatcher.lookUp("cluster");
  }

  private KafkaFuture<String> askForClusterId() {
    return admin
        .get()
        .describeCluster(new DescribeClusterOptions().timeoutMs(timeoutMillis))
        .clusterId();
  }

  public CompletableFuture<TopicDescription> topic(String name) {
    return topicBatcher.lookUp(name);
  }

  public Function<String, CompletableFuture<TopicDescription>> topics(Collection<String> names) {
    return topicBatcher.lookUpAll(names);
  }

  private Function<String, KafkaFuture<TopicDescription>> askForTopics(Set<String> names) {
    DescribeTopicsOptions options = new DescribeTopicsOptions().timeoutMs(timeoutMillis);
    return toLookupFunction(admin.get().describeTopics(names, options).topicNameValues());
  }

  /** Looks up the settings of a topic, which needs the permission DESCRIBE_CONFIGS. */
  public CompletableFuture<TopicOrBrokerConfig> settings(String topic) {
    return settings(List.of(topic)).apply(topic);
  }

  public Function<String, CompletableFuture<TopicOrBrokerConfig>> settings(
      Collection<String> topics) {
    Function<String, ConfigResource> key =
        topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic);
    return key.andThen(settingsBatcher.lookUpAll(topics.stream().map(key).toList()))
        .andThen(answer -> answer.thenApply(TopicOrBrokerConfig::new));
  }

  private Function<ConfigResource, KafkaFuture<Config>> askForSettings(
      Set<ConfigResource> resources) {
    DescribeConfigsOptions options = new DescribeConfigsOptions().timeoutMs(timeoutMillis);
    return toLookupFunction(admin.get().describeConfigs(resources, options).values());
  }

  public Function<TopicPartition, CompletableFuture<ListOffsetsResultInfo>> offsets(
      OffsetKind offsetKind, Collection<TopicPartition> partitions) {
    return Objects.requireNonNull(offsetBatchersByKind.get(offsetKind)).lookUpAll(partitions);
  }

  private Function<TopicPartition, KafkaFuture<ListOffsetsResultInfo>> askForOffsets(
      OffsetKind offsetKind, Set<TopicPartition> partitions) {
    OffsetSpec spec = offsetKind == OffsetKind.OLDEST ? OffsetSpec.earliest() : OffsetSpec.latest();
    Map<TopicPartition, OffsetSpec> wanted = new HashMap<>();
    partitions.forEach(partition -> wanted.put(partition, spec));
    IsolationLevel isolation =
        offsetKind == OffsetKind.STABLE_END
            ? IsolationLevel.READ_COMMITTED
            : IsolationLevel.READ_UNCOMMITTED;
    ListOffsetsOptions options = new ListOffsetsOptions(isolation).timeoutMs(timeoutMillis);
    return admin.get().listOffsets(wanted, options)::partitionResult;
  }

  /**
   * Looks up the commits of a group. The look-up fails for a commit that an open transaction is
   * about to change.
   */
  public Function<TopicPartition, CompletableFuture<Optional<OffsetAndMetadata>>> commits(
      String group, Collection<TopicPartition> partitions) {
    Function<TopicPartition, GroupPartition> key =
        partition -> new GroupPartition(group, partition);
    return key.andThen(commitBatcher.lookUpAll(partitions.stream().map(key).toList()));
  }

  private Function<GroupPartition, KafkaFuture<Optional<OffsetAndMetadata>>> askForCommits(
      Set<GroupPartition> keys) {
    Map<String, List<TopicPartition>> byGroup = new HashMap<>();
    keys.forEach(
        key -> byGroup.computeIfAbsent(key.group, _ -> new ArrayList<>()).add(key.partition));
    Map<String, ListConsumerGroupOffsetsSpec> wanted = new HashMap<>();
    byGroup.forEach((group, some) ->
        wanted.put(group, new ListConsumerGroupOffsetsSpec().topicPartitions(some)));
    var options =
        new ListConsumerGroupOffsetsOptions().requireStable(true).timeoutMs(timeoutMillis);
    ListConsumerGroupOffsetsResult result = admin.get().listConsumerGroupOffsets(wanted, options);
    return key ->
        result
            .partitionsToOffsetAndMetadata(key.group)
            .thenApply(all -> extractCommit(all, key.partition));
  }

  /**
   * Returns one partition's committed offset from the admin client's result, or empty if it has
   * none. Throws if the result omits the partition, which is how the client reports an error.
   */
  private static Optional<OffsetAndMetadata> extractCommit(
      Map<TopicPartition, OffsetAndMetadata> commitsByPartition, TopicPartition partition) {
    if (!commitsByPartition.containsKey(partition)) {
      throw new KafkaException("The coordinator returned an error for the commit of " + partition);
    }
    return Optional.ofNullable(commitsByPartition.get(partition));
  }

  /** The commits of a group for all topics. */
  public CompletableFuture<Map<TopicPartition, OffsetAndMetadata>> commitsForAllTopics(
      String group) {
    return allCommitsBatcher.lookUp(group);
  }

  public Function<String, CompletableFuture<Map<TopicPartition, OffsetAndMetadata>>>
      commitsForAllTopics(Collection<String> groups) {
    return allCommitsBatcher.lookUpAll(groups);
  }

  private Function<String, KafkaFuture<Map<TopicPartition, OffsetAndMetadata>>> askForAllCommits(
      Set<String> groups) {
    Map<String, ListConsumerGroupOffsetsSpec> wanted = new HashMap<>();
    groups.forEach(group -> wanted.put(group, new ListConsumerGroupOffsetsSpec()));
    var options = new ListConsumerGroupOffsetsOptions().timeoutMs(timeoutMillis);
    return admin.get().listConsumerGroupOffsets(wanted, options)::partitionsToOffsetAndMetadata;
  }

  private static <K, V> Function<K, V> toLookupFunction(Map<K, V> answers) {
    return key -> Objects.requireNonNull(answers.get(key));
  }
}
