// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import io.bowline.kafka.engine.connect.KafkaClientSettings;
import io.bowline.kafka.engine.connect.TopicOrBrokerConfig;
import io.bowline.transport.Growable;
import io.bowline.transport.Growth;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * Adds partitions to topics. The record of a growth is the metadata of a commit of the group {@code
 * bowline.grow.<topic>}, which has no members: Kafka deletes it with the topic, and after {@code
 * offsets.retention.minutes}. Thread-safe.
 */
public final class KafkaTopicGrowth implements Growable {

  private static final String GROUP_PREFIX = "bowline.grow.";
  private static final String OFFSETS_TOPIC = "__consumer_offsets";
  private static final Pattern GROWTH_RECORD_PATTERN =
      Pattern.compile("1;from=([1-9][0-9]{0,8});to=([1-9][0-9]{0,8});state=([A-Z]+);topic=(.*)");

  private final Supplier<Admin> admin;
  private final Transport transport;

  /** Is called with a topic and its number of partitions after each look-up of that number. */
  private final ObjIntConsumer<String> partitionCountListener;

  private final KafkaTopicProvisioner provision;
  private final Duration requestTimeout;
  private final Duration laneCountCheckInterval;

  /**
   * Whether Kafka's topic of committed offsets may exist. Once this is true, that topic is not
   * looked up again.
   */
  private volatile boolean offsetsTopicMayExist;

  /**
   * @param requestTimeout the longest wait for one answer
   */
  public KafkaTopicGrowth(
      Supplier<Admin> admin,
      Transport transport,
      ObjIntConsumer<String> partitionCountListener,
      KafkaTopicProvisioner provision,
      Duration requestTimeout,
      Duration laneCountCheckInterval) {
    this.admin = admin;
    this.transport = transport;
    this.partitionCountListener = partitionCountListener;
    this.provision = provision;
    this.requestTimeout = requestTimeout;
    this.laneCountCheckInterval = laneCountCheckInterval;
  }

  /** The consumer group whose commit holds the record of a topic's growth. */
  static String growthRecordGroupOf(String topic) {
    return GROUP_PREFIX + topic;
  }

  @Override
  public Duration checkInterval() {
    return laneCountCheckInterval;
  }

  @Override
  public Duration settleTime() {
    return KafkaClientSettings.MAX_LANE_CHECK_INTERVAL.multipliedBy(4);
  }

  @Override
  public int lanes(String topic) {
    int partitions = provision.describeTopic(topic).partitions().size();
    partitionCountListener.accept(topic, partitions);
    return partitions;
  }

  /**
   * Reads the record of a growth. Waits only half of the connect timeout, so that a first send can
   * go on without the record.
   */
  @Override
  public Optional<Growth> growth(String topic) {
    if (!mayHaveOffsetsTopic()) {
      return Optional.empty();
    }
    TopicPartition first = new TopicPartition(topic, 0);
    Duration wait = requestTimeout.dividedBy(2);
    ListConsumerGroupOffsetsResult result =
        admin
            .get()
            .listConsumerGroupOffsets(
                Map.of(
                    growthRecordGroupOf(topic),
                    new ListConsumerGroupOffsetsSpec().topicPartitions(List.of(first))),
                new ListConsumerGroupOffsetsOptions()
                    .timeoutMs((int) Math.min(Integer.MAX_VALUE, wait.toMillis())));
    String tried = "Reading the growth of topic " + topic + " on Kafka";
    try {
      return Optional.ofNullable(
              KafkaAdminCalls.await(
                      result.partitionsToOffsetAndMetadata(growthRecordGroupOf(topic)), wait, tried)
                  .get(first))
          .flatMap(commit -> parseGrowth(topic, commit.metadata()));
    } catch (TransportException e) {
      if (e.getCause() instanceof GroupAuthorizationException) {
        throw permissionFailure(tried, "Describe on group " + growthRecordGroupOf(topic), e);
      }
      throw e;
    }
  }

  /**
   * Whether the topic of committed offsets may exist. A request for commits would create it, which
   * takes seconds, and never succeeds while the cluster has too few brokers for it.
   */
  private boolean mayHaveOffsetsTopic() {
    if (!offsetsTopicMayExist) {
      try {
        provision.describeTopic(OFFSETS_TOPIC);
      } catch (TransportException e) {
        if (e.getCause() instanceof UnknownTopicOrPartitionException) {
          return false;
        }
        if (e.verdict() != Verdict.REFUSED) {
          throw e;
        }
      }
      offsetsTopicMayExist = true;
    }
    return true;
  }

  /**
   * Parses the record of a growth. Empty for a commit of another program, or for an earlier topic
   * of this name.
   */
  private Optional<Growth> parseGrowth(String topic, String metadata) {
    Matcher fields = GROWTH_RECORD_PATTERN.matcher(metadata);
    try {
      return fields.matches() && fields.group(4).equals(fetchTopicId(topic))
          ? Optional.of(
              new Growth(
                  Integer.parseInt(fields.group(1)),
                  Integer.parseInt(fields.group(2)),
                  Growth.State.valueOf(fields.group(3))))
          : Optional.empty();
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  private String fetchTopicId(String topic) {
    return provision.describeTopic(topic).topicId().toString();
  }

  @Override
  public void check(String topic, Growth planned) {
    String tried = describeOperation(topic, planned);
    requireTopicRights(topic, tried);
    requireNoCompaction(topic, tried);
    if (lanes(topic) < planned.to()) {
      createPartitions(topic, planned, new CreatePartitionsOptions().validateOnly(true));
    }
    try {
      // Tests the permission on the group: Kafka checks it first, and stores nothing for a
      // partition that does not exist.
      commitGrowthRecord(new TopicPartition(topic, Integer.MAX_VALUE), planned);
    } catch (TransportException e) {
      if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
        throw e;
      }
    }
  }

  private void requireTopicRights(String topic, String operation) {
    DescribeTopicsOptions withRights =
        new DescribeTopicsOptions().includeAuthorizedOperations(true);
    Map<String, TopicDescription> found =
        KafkaAdminCalls.await(
            admin.get().describeTopics(List.of(topic), withRights).allTopicNames(),
            requestTimeout,
            operation);
    Set<AclOperation> granted = Objects.requireNonNull(found.get(topic)).authorizedOperations();
    if (granted == null || granted.isEmpty()) {
      return; // this broker does not report permissions
    }
    List<String> missing =
        Stream.of(
                AclOperation.ALTER,
                AclOperation.DESCRIBE_CONFIGS,
                AclOperation.READ,
                AclOperation.WRITE)
            .filter(needed -> !granted.contains(needed))
            .map(AclOperation::name)
            .toList();
    if (!missing.isEmpty()) {
      throw permissionFailure(operation, String.join(", ", missing) + " on topic " + topic, null);
    }
  }

  private void requireNoCompaction(String topic, String operation) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    Map<ConfigResource, Config> all =
        KafkaAdminCalls.await(
            admin.get().describeConfigs(List.of(resource)).all(), requestTimeout, operation);
    if (new TopicOrBrokerConfig(all.get(resource))
        .text("cleanup.policy")
        .orElse("")
        .contains("compact")) {
      throw new TransportException(
          Verdict.REFUSED,
          operation
              + " is refused: it is compacted, and the old values of a key that moves would stay"
              + " in its old partition for ever. Copy it to a new topic with more partitions.");
    }
  }

  @Override
  public void advance(String topic, Growth next) {
    commitGrowthRecord(new TopicPartition(topic, 0), next);
    offsetsTopicMayExist = true;
    if (next.state() != Growth.State.PLANNED) {
      return;
    }
    try {
      createPartitions(topic, next, new CreatePartitionsOptions());
    } catch (TransportException e) {
      // The partitions exist already.
      if (!(e.getCause() instanceof InvalidPartitionsException)) {
        throw e;
      }
    }
    provision.awaitLeaders(
        TopicSpec.of(topic).lanes(next.to()), System.nanoTime() + requestTimeout.toNanos());
  }

  private void createPartitions(String topic, Growth growth, CreatePartitionsOptions options) {
    Map<String, NewPartitions> more = Map.of(topic, NewPartitions.increaseTo(growth.to()));
    KafkaAdminCalls.await(
        admin.get().createPartitions(more, options).all(),
        requestTimeout,
        describeOperation(topic, growth));
  }

  private void commitGrowthRecord(TopicPartition partition, Growth growth) {
    String text =
        "1;from=%s;to=%s;state=%s;topic=%s"
            .formatted(growth.from(), growth.to(), growth.state(), fetchTopicId(partition.topic()));
    String group = growthRecordGroupOf(partition.topic());
    String tried = describeOperation(partition.topic(), growth);
    try {
      KafkaAdminCalls.await(
          admin
              .get()
              .alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(0, text)))
              .partitionResult(partition),
          requestTimeout,
          tried);
    } catch (TransportException e) {
      if (e.getCause() instanceof GroupAuthorizationException) {
        throw permissionFailure(tried, "Read on group " + group, e);
      }
      throw e;
    }
  }

  private static String describeOperation(String topic, Growth growth) {
    return "Growing topic " + topic + " to " + growth.to() + " partitions on Kafka";
  }

  private static TransportException permissionFailure(
      String operation, String permission, @Nullable Throwable cause) {
    return new TransportException(
        Verdict.REFUSED,
        operation + " is not permitted. Grant this user " + permission + ".",
        cause);
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    return transport.send(message);
  }
}
