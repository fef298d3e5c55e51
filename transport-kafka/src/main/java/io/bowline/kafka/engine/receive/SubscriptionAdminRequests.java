// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.BatchedAdminLookups;
import io.bowline.kafka.engine.connect.BatchedAdminLookups.OffsetKind;
import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import io.bowline.kafka.engine.connect.KafkaClientSettings;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase;
import io.bowline.kafka.engine.connect.LookupBatcher.RequestPace;
import io.bowline.kafka.engine.connect.SharedAdminClient;
import io.bowline.kafka.engine.connect.TopicOrBrokerConfig;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.DescribeProducersOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The requests of a subscription to the admin client. Only {@link #awaitGroupAccessCheck} waits.
 * All but {@link #lookUpCleanupPolicy} need only the permissions of a consumer. Thread-safe.
 */
public final class SubscriptionAdminRequests {
  private static final Logger LOG = LoggerFactory.getLogger(SubscriptionAdminRequests.class);

  /** The timeout of the periodic topic check is short, so that a silent cluster is noticed. */
  private static final Duration TOPIC_CHECK_TIMEOUT = Duration.ofSeconds(2);

  /** The timeout of the other look-ups is long enough for a busy broker. */
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The admin clients and batched look-ups that the subscriptions of a transport share.
   *
   * @param foregroundAdmin the client for requests that block a thread
   * @param backgroundAdmin the client for all other look-ups
   * @param topicLookups for the periodic check of topics
   * @param silentLaneLookups for the periodic check of lanes that deliver nothing
   * @param positionLookups for the offsets that one lane waits for, while other lanes are read
   * @param blockingLookups for requests that block the polling thread
   */
  public record SharedLookups(
      SharedAdminClient foregroundAdmin,
      SharedAdminClient backgroundAdmin,
      BatchedAdminLookups topicLookups,
      BatchedAdminLookups silentLaneLookups,
      BatchedAdminLookups positionLookups,
      BatchedAdminLookups blockingLookups) {
    public SharedLookups(SharedAdminClient foregroundAdmin, SharedAdminClient backgroundAdmin) {
      this(
          foregroundAdmin,
          backgroundAdmin,
          new BatchedAdminLookups(backgroundAdmin, TOPIC_CHECK_TIMEOUT, RequestPace.PERIODIC),
          new BatchedAdminLookups(backgroundAdmin, LOOKUP_TIMEOUT, RequestPace.PERIODIC),
          new BatchedAdminLookups(backgroundAdmin, LOOKUP_TIMEOUT, RequestPace.BACKGROUND),
          new BatchedAdminLookups(foregroundAdmin, LOOKUP_TIMEOUT, RequestPace.PROMPT));
    }
  }

  private final SharedLookups sharedLookups;
  private final String topic;
  private final String group;

  /**
   * The topic's settings, requested in advance for the first call of {@link #lookUpCleanupPolicy}.
   */
  private final AtomicReference<@Nullable CompletableFuture<TopicOrBrokerConfig>>
      prefetchedSettings = new AtomicReference<>();

  public SubscriptionAdminRequests(SharedLookups sharedLookups, SubscriptionSpec spec) {
    this.sharedLookups = sharedLookups;
    this.topic = spec.topic();
    this.group = spec.group();
  }

  /**
   * Starts the look-ups that a new subscription needs. Returns the look-up of a committed offset,
   * which shows whether the group may be read.
   *
   * @param knownSettings the topic's settings, if they were read for this start
   */
  public Future<?> startInitialLookups(Optional<TopicOrBrokerConfig> knownSettings) {
    prefetchedSettings.set(
        knownSettings
            .map(CompletableFuture::completedFuture)
            .orElseGet(() -> sharedLookups.blockingLookups.settings(topic)));
    return sharedLookups
        .blockingLookups
        .commits(group, List.of(toPartition(0)))
        .apply(toPartition(0));
  }

  /**
   * Waits for the look-up of a commit, to fail early.
   *
   * @throws TransportException REFUSED if the group may not be read
   */
  public void awaitGroupAccessCheck(Future<?> commitLookup) {
    try {
      KafkaAdminCalls.join(commitLookup);
    } catch (CompletionException e) {
      String who = "topic " + topic + " group " + group;
      Throwable cause = KafkaAdminCalls.unwrapCause(e);
      if (KafkaErrorClassifier.isFatalForSubscription(cause)) {
        throw KafkaErrorClassifier.toTransportException(
            FailurePhase.POLLED, "Subscribing to " + who, cause);
      }
      LOG.debug("The committed offsets of {} are not known yet", who, e);
    }
  }

  /**
   * Looks up the topic's id and partition count, for a {@link SubscribedTopicMonitor}. A cluster
   * that is slow but answers gets more time.
   */
  public CompletableFuture<SubscribedTopicMonitor.TopicSnapshot> lookUpTopic() {
    return lookUpTopic(sharedLookups.topicLookups)
        .exceptionallyCompose(failure ->
            KafkaAdminCalls.unwrapCause(failure) instanceof TimeoutException
                    && sharedLookups.backgroundAdmin.hasAnsweredWithin(TOPIC_CHECK_TIMEOUT)
                ? lookUpTopic(sharedLookups.silentLaneLookups)
                : CompletableFuture.failedFuture(failure));
  }

  private CompletableFuture<SubscribedTopicMonitor.TopicSnapshot> lookUpTopic(
      BatchedAdminLookups lookups) {
    return lookups
        .topic(topic)
        .thenApply(found ->
            new SubscribedTopicMonitor.TopicSnapshot(found.topicId(), found.partitions().size()));
  }

  /**
   * Looks up the end offset of each lane, excluding open transactions, for {@link
   * UnreadableLaneDetector}.
   */
  public Map<Integer, CompletableFuture<Long>> lookUpEndOffsets(Set<Integer> lanes) {
    CompletableFuture<Map<Integer, CompletableFuture<Long>>> asked =
        sharedLookups
            .silentLaneLookups
            .topic(topic)
            .thenApply(found -> lookUpEndOffsets(lanes, found));
    Map<Integer, CompletableFuture<Long>> ends = new HashMap<>();
    for (int lane : lanes) {
      ends.put(lane, asked.thenCompose(all -> Objects.requireNonNull(all.get(lane))));
    }
    return ends;
  }

  /**
   * Asks each lane's leader for the end offset. A lane without a leader fails at once, since the
   * request would wait for one.
   */
  private Map<Integer, CompletableFuture<Long>> lookUpEndOffsets(
      Set<Integer> lanes, TopicDescription description) {
    Map<Integer, Node> leaders = new HashMap<>();
    List<TopicPartition> wanted = new ArrayList<>();
    for (TopicPartitionInfo info : description.partitions()) {
      if (lanes.contains(info.partition()) && info.leader() != null && !info.leader().isEmpty()) {
        leaders.put(info.partition(), info.leader());
        wanted.add(toPartition(info.partition()));
      }
    }
    var offsets = sharedLookups.silentLaneLookups.offsets(OffsetKind.STABLE_END, wanted);
    Map<Integer, CompletableFuture<Long>> ends = new HashMap<>();
    for (int lane : lanes) {
      Node leader = leaders.get(lane);
      ends.put(
          lane,
          leader == null
              ? CompletableFuture.failedFuture(
                  new KafkaException(
                      "there is no leader. Start a broker that has an in-sync replica"))
              : offsets
                  .apply(toPartition(lane))
                  .thenApply(end -> end.offset())
                  .exceptionallyCompose(failure -> leaderFailure(leader, failure)));
    }
    return ends;
  }

  private static CompletableFuture<Long> leaderFailure(Node leader, Throwable failure) {
    return CompletableFuture.failedFuture(
        new KafkaException(
            ("requests to the leader, broker %d at %s:%d, fail with %s. Check that broker, and that"
                    + " this address can be reached from here")
                .formatted(
                    leader.id(),
                    leader.host(),
                    leader.port(),
                    KafkaAdminCalls.unwrapCause(failure).getClass().getSimpleName())));
  }

  /**
   * Looks up the committed and the oldest offset of each lane through the admin client. The
   * consumer must not read the commits: it would adopt their leader epochs, and then ignore the
   * metadata of a topic that was created again, whose epochs are lower.
   */
  public Map<Integer, LaneStartLookup> lookUpLanes(Set<Integer> lanes) {
    List<TopicPartition> partitions = lanes.stream().map(this::toPartition).toList();
    CompletableFuture<SubscribedTopicMonitor.TopicSnapshot> seen =
        lookUpTopic(sharedLookups.positionLookups);
    var commits = sharedLookups.positionLookups.commits(group, partitions);
    var first = sharedLookups.positionLookups.offsets(OffsetKind.OLDEST, partitions);
    var last = sharedLookups.positionLookups.offsets(OffsetKind.END, partitions);
    Map<Integer, LaneStartLookup> lookups = new HashMap<>();
    for (TopicPartition partition : partitions) {
      CompletableFuture<LaneStartLookup.PartitionLogState> log =
          first
              .apply(partition)
              .thenCombine(
                  last.apply(partition),
                  (oldest, end) ->
                      new LaneStartLookup.PartitionLogState(oldest.offset(), end.leaderEpoch()));
      lookups.put(partition.partition(), new LaneStartLookup(seen, commits.apply(partition), log));
    }
    return lookups;
  }

  /** How far the group is in a lane, for {@link NewLaneFences}. */
  public CompletableFuture<NewLaneFences.ParentLaneProgress> lookUpProgress(int lane) {
    TopicPartition partition = toPartition(lane);
    List<TopicPartition> one = List.of(partition);
    CompletableFuture<Long> committed =
        sharedLookups
            .positionLookups
            .commits(group, one)
            .apply(partition)
            .thenApply(commit -> commit.map(OffsetAndMetadata::offset).orElse(0L));
    return sharedLookups
        .positionLookups
        .offsets(OffsetKind.OLDEST, one)
        .apply(partition)
        .thenCombine(committed, (oldest, commit) -> Math.max(oldest.offset(), commit))
        .thenCombine(
            sharedLookups.positionLookups.offsets(OffsetKind.END, one).apply(partition),
            (finished, end) -> new NewLaneFences.ParentLaneProgress(finished, end.offset()));
  }

  /** The topic's {@code cleanup.policy}, if the broker reports it. Needs DESCRIBE_CONFIGS. */
  public CompletableFuture<Optional<String>> lookUpCleanupPolicy() {
    CompletableFuture<TopicOrBrokerConfig> first = prefetchedSettings.getAndSet(null);
    return (first == null ? sharedLookups.blockingLookups.settings(topic) : first)
        .thenApply(all -> all.text("cleanup.policy"));
  }

  /** Whether the leader of a lane remembers a producer that wrote a transaction to it. */
  public CompletableFuture<Boolean> hasTransactions(int lane) {
    TopicPartition partition = toPartition(lane);
    DescribeProducersOptions options =
        new DescribeProducersOptions()
            .timeoutMs(KafkaClientSettings.toPositiveMillis(LOOKUP_TIMEOUT));
    return toCompletableFuture(
            sharedLookups
                .foregroundAdmin
                .get()
                .describeProducers(List.of(partition), options)
                .partitionResult(partition))
        .thenApply(all ->
            all.activeProducers().stream().anyMatch(SubscriptionAdminRequests::isTransactional));
  }

  private static boolean isTransactional(ProducerState producer) {
    return producer.coordinatorEpoch().isPresent()
        || producer.currentTransactionStartOffset().isPresent();
  }

  private TopicPartition toPartition(int lane) {
    return new TopicPartition(topic, lane);
  }

  private static <T> CompletableFuture<T> toCompletableFuture(KafkaFuture<T> answer) {
    return answer.toCompletionStage().toCompletableFuture();
  }
}
