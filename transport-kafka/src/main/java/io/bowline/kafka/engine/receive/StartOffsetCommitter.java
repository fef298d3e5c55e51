// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.UnknownMemberIdException;

/**
 * Commits the start of a new group, for all partitions in one request. A partition without a commit
 * is then one that was added later. An instance serves one call.
 */
public final class StartOffsetCommitter {
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(50);

  private final Supplier<Admin> admin;
  private final String topic;
  private final String group;
  private final Duration timeout;
  private final Supplier<Consumer<byte[], byte[]>> memberFactory;
  private final String operationDescription;

  /**
   * Prepares the first commit of a group.
   *
   * @param timeout the longest wait for one answer, and for joining the group
   * @param memberFactory opens a consumer of the group
   */
  public StartOffsetCommitter(
      Supplier<Admin> admin,
      SubscriptionSpec spec,
      Duration timeout,
      Supplier<Consumer<byte[], byte[]>> memberFactory) {
    this.admin = admin;
    this.topic = spec.topic();
    this.group = spec.group();
    this.timeout = timeout;
    this.memberFactory = memberFactory;
    this.operationDescription =
        "Storing the start of group " + group + " in topic " + topic + " on Kafka";
  }

  /**
   * Commits the group's start positions. Returns false if the group already has commits for the
   * topic.
   */
  public boolean commitStartIfNewGroup(int partitions, Optional<Instant> startTime) {
    if (hasCommits()) {
      // Checked first, so that an existing group does not depend on every partition's leader
      // answering.
      return false;
    }
    Map<TopicPartition, OffsetAndMetadata> start = fetchOffsets(partitions, OffsetSpec.latest());
    startTime.ifPresent(
        at -> start.putAll(fetchOffsets(partitions, OffsetSpec.forTimestamp(at.toEpochMilli()))));
    // The commits are checked after the offsets were read. These then precede the start of
    // every other member, so overwriting its commits skips nothing.
    if (hasCommits()) {
      return false;
    }
    try {
      KafkaAdminCalls.await(
          admin.get().alterConsumerGroupOffsets(group, start).all(), timeout, operationDescription);
      return true;
    } catch (TransportException e) {
      if (e.getCause() instanceof UnknownMemberIdException) {
        return !hasCommits() && commitAsMember(start);
      }
      throw e;
    }
  }

  private boolean hasCommits() {
    return KafkaAdminCalls.await(
            admin.get().listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata(group),
            timeout,
            operationDescription)
        .entrySet()
        .stream()
        .anyMatch(commit -> commit.getValue() != null && commit.getKey().topic().equals(topic));
  }

  /**
   * Looks up an offset of each partition, leaving out those that have none. Open transactions count
   * as not yet written.
   */
  private Map<TopicPartition, OffsetAndMetadata> fetchOffsets(
      int partitions, OffsetSpec offsetSpec) {
    Map<TopicPartition, OffsetSpec> wanted = new HashMap<>();
    for (int lane = 0; lane < partitions; lane++) {
      wanted.put(new TopicPartition(topic, lane), offsetSpec);
    }
    ListOffsetsOptions options = new ListOffsetsOptions(IsolationLevel.READ_COMMITTED);
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    KafkaAdminCalls.retryWhileTopicUnknown(
            timeout,
            () ->
                KafkaAdminCalls.await(
                    admin.get().listOffsets(wanted, options).all(), timeout, operationDescription))
        .forEach((partition, found) -> {
          if (found.offset() >= 0) {
            offsets.put(partition, new OffsetAndMetadata(found.offset()));
          }
        });
    return offsets;
  }

  /**
   * Joins the group to commit: while it has members, for example for its other topics, only a
   * member may commit.
   */
  private boolean commitAsMember(Map<TopicPartition, OffsetAndMetadata> start) {
    long end = System.nanoTime() + timeout.toNanos();
    try (Consumer<byte[], byte[]> member = memberFactory.get()) {
      AtomicBoolean joined = new AtomicBoolean();
      member.subscribe(List.of(topic), new PausingRebalanceListener(member, joined));
      while (System.nanoTime() - end < 0) {
        member.poll(POLL_TIMEOUT);
        if (joined.get()) {
          if (hasCommits()) {
            return false;
          }
          try {
            member.commitSync(start, timeout);
            return true;
          } catch (RebalanceInProgressException | CommitFailedException _) {
            // The next poll joins the group again.
          }
        }
      }
    } catch (KafkaException e) {
      throw KafkaErrorClassifier.toTransportException(FailurePhase.POLLED, operationDescription, e);
    }
    throw new TransportException(
        Verdict.UNKNOWN,
        "%s failed: its other members did not finish a rebalance within %s. Start again, or raise the connect timeout"
            .formatted(operationDescription, timeout));
  }

  private record PausingRebalanceListener(Consumer<byte[], byte[]> member, AtomicBoolean joined)
      implements ConsumerRebalanceListener {
    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      member.pause(partitions);
      partitions.forEach(partition -> member.seek(partition, 0)); // a poll needs positions
      joined.set(true);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
      // This member reads nothing, so it has no progress to commit.
    }
  }
}
