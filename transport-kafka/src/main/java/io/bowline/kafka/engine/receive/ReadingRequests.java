// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.BatchedRequest.Pace;
import io.bowline.kafka.engine.connect.KafkaAnswers;
import io.bowline.kafka.engine.connect.KafkaSettings;
import io.bowline.kafka.engine.connect.KafkaVerdicts;
import io.bowline.kafka.engine.connect.KafkaVerdicts.Moment;
import io.bowline.kafka.engine.connect.Lookups;
import io.bowline.kafka.engine.connect.Lookups.Offset;
import io.bowline.kafka.engine.connect.SafeSettings;
import io.bowline.kafka.engine.connect.SharedAdmin;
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
public final class ReadingRequests {
  private static final Logger LOG = LoggerFactory.getLogger(ReadingRequests.class);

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
  public record Shared(
      SharedAdmin foregroundAdmin,
      SharedAdmin backgroundAdmin,
      Lookups topicLookups,
      Lookups silentLaneLookups,
      Lookups positionLookups,
      Lookups blockingLookups) {
    public Shared(SharedAdmin foregroundAdmin, SharedAdmin backgroundAdmin) {
      this(
          foregroundAdmin,
          backgroundAdmin,
          new Lookups(backgroundAdmin, TOPIC_CHECK_TIMEOUT, Pace.PERIODIC),
          new Lookups(backgroundAdmin, LOOKUP_TIMEOUT, Pace.PERIODIC),
          new Lookups(backgroundAdmin, LOOKUP_TIMEOUT, Pace.BACKGROUND),
          new Lookups(foregroundAdmin, LOOKUP_TIMEOUT, Pace.PROMPT));
    }
  }

  private final Shared sharedLookups;
  private final String topic;
  private final String group;

  /**
   * The topic's settings, requested in advance for the first call of {@link #lookUpCleanupPolicy}.
   */
  private final AtomicReference<@Nullable CompletableFuture<KafkaSettings>> prefetchedSettings =
      new AtomicReference<>();

  public ReadingRequests(Shared sharedLookups, SubscriptionSpec spec) {
    this.sharedLookups = sharedLookups;
    this.topic = spec.topic();
    this.group = spec.group();
  }

  /**
   * Starts the look-ups that a new subscription needs. Returns the look-up of a committed offset,
   * which shows whether the group may be read.
   */
  public Future<?> startInitialLookups() {
    prefetchedSettings.set(sharedLookups.blockingLookups.settings(topic));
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
      KafkaAnswers.join(commitLookup);
    } catch (CompletionException e) {
      String who = "topic " + topic + " group " + group;
      Throwable cause = KafkaAnswers.unwrapCause(e);
      if (KafkaVerdicts.isFatalForSubscription(cause)) {
        throw KafkaVerdicts.toTransportException(Moment.POLLED, "Subscribing to " + who, cause);
      }
      LOG.debug("The committed offsets of {} are not known yet", who, e);
    }
  }

  /**
   * Looks up the topic's id and partition count, for a {@link TopicWatch}. A cluster that is slow
   * but answers gets more time.
   */
  public CompletableFuture<TopicWatch.Seen> lookUpTopic() {
    return lookUpTopic(sharedLookups.topicLookups)
        .exceptionallyCompose(
            failure ->
                KafkaAnswers.unwrapCause(failure) instanceof TimeoutException
                        && sharedLookups.backgroundAdmin.hasAnsweredWithin(TOPIC_CHECK_TIMEOUT)
                    ? lookUpTopic(sharedLookups.silentLaneLookups)
                    : CompletableFuture.failedFuture(failure));
  }

  private CompletableFuture<TopicWatch.Seen> lookUpTopic(Lookups lookups) {
    return lookups
        .topic(topic)
        .thenApply(found -> new TopicWatch.Seen(found.topicId(), found.partitions().size()));
  }

  /** Looks up the end offset of each lane, excluding open transactions, for {@link SilentLanes}. */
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
    var offsets = sharedLookups.silentLaneLookups.offsets(Offset.STABLE_END, wanted);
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
                    KafkaAnswers.unwrapCause(failure).getClass().getSimpleName())));
  }

  /**
   * Looks up the committed and the oldest offset of each lane through the admin client. The
   * consumer must not read the commits: it would adopt their leader epochs, and then ignore the
   * metadata of a topic that was created again, whose epochs are lower.
   */
  public Map<Integer, LaneLookup> lookUpLanes(Set<Integer> lanes) {
    List<TopicPartition> partitions = lanes.stream().map(this::toPartition).toList();
    CompletableFuture<TopicWatch.Seen> seen = lookUpTopic(sharedLookups.positionLookups);
    var commits = sharedLookups.positionLookups.commits(group, partitions);
    var first = sharedLookups.positionLookups.offsets(Offset.OLDEST, partitions);
    var last = sharedLookups.positionLookups.offsets(Offset.END, partitions);
    Map<Integer, LaneLookup> lookups = new HashMap<>();
    for (TopicPartition partition : partitions) {
      CompletableFuture<LaneLookup.Log> log =
          first
              .apply(partition)
              .thenCombine(
                  last.apply(partition),
                  (oldest, end) -> new LaneLookup.Log(oldest.offset(), end.leaderEpoch()));
      lookups.put(partition.partition(), new LaneLookup(seen, commits.apply(partition), log));
    }
    return lookups;
  }

  /** How far the group is in a lane, for {@link Fences}. */
  public CompletableFuture<Fences.Progress> lookUpProgress(int lane) {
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
        .offsets(Offset.OLDEST, one)
        .apply(partition)
        .thenCombine(committed, (oldest, commit) -> Math.max(oldest.offset(), commit))
        .thenCombine(
            sharedLookups.positionLookups.offsets(Offset.END, one).apply(partition),
            (finished, end) -> new Fences.Progress(finished, end.offset()));
  }

  /** The topic's {@code cleanup.policy}, if the broker reports it. Needs DESCRIBE_CONFIGS. */
  public CompletableFuture<Optional<String>> lookUpCleanupPolicy() {
    CompletableFuture<KafkaSettings> first = prefetchedSettings.getAndSet(null);
    return (first == null ? sharedLookups.blockingLookups.settings(topic) : first)
        .thenApply(all -> all.text("cleanup.policy"));
  }

  /** Whether the leader of a lane remembers a producer that wrote a transaction to it. */
  public CompletableFuture<Boolean> hasTransactions(int lane) {
    TopicPartition partition = toPartition(lane);
    DescribeProducersOptions options =
        new DescribeProducersOptions().timeoutMs(SafeSettings.toPositiveMillis(LOOKUP_TIMEOUT));
    return toCompletableFuture(
            sharedLookups
                .foregroundAdmin
                .get()
                .describeProducers(List.of(partition), options)
                .partitionResult(partition))
        .thenApply(
            all -> all.activeProducers().stream().anyMatch(ReadingRequests::isTransactional));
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
