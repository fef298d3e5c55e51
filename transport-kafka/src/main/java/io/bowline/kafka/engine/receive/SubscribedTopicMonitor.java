// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import io.bowline.transport.ConsumingConnection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * Queries the topic of a subscription every 5 s, to notice what the client does not report: that no
 * broker answers, and that the topic was deleted and created again, so that its offsets belong to
 * other messages. A lagging broker may return a deleted topic, and ids have no order, so another id
 * counts only after several answers in a row. Thread-safe.
 */
public final class SubscribedTopicMonitor {
  /** How many answers in a row must show another id before the topic counts as recreated. */
  static final int ANSWERS_TO_CONFIRM_NEW_ID = 3;

  /**
   * How many answers in a row must show the topic's previous id before that is accepted. The number
   * is high, since lagging brokers still report that id.
   */
  static final int ANSWERS_TO_CONFIRM_OLD_ID = 20;

  /** The interval of look-ups while the topic's id is in doubt. */
  static final long ID_RECHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The interval of look-ups while no broker answers. */
  private static final long OUTAGE_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final String COMMIT_METADATA_PREFIX = "bowline-topic=";

  /**
   * A topic as one broker reports it.
   *
   * @param id {@link Uuid#ZERO_UUID} if the broker has no ids
   */
  public record TopicSnapshot(Uuid id, int lanes) {}

  private final String clusterId;
  private final Supplier<CompletableFuture<TopicSnapshot>> topicLookup;
  private final ConsumingConnection connection;
  private final AtomicBoolean lookupInFlight = new AtomicBoolean();
  private volatile long lastLookupNanos = System.nanoTime();
  private volatile Uuid confirmedTopicId;

  /** The topic's number of lanes; 0 until a second answer has confirmed its id. */
  private int laneCount;

  private TopicSnapshot previousTopic = new TopicSnapshot(Uuid.ZERO_UUID, 0);
  private Uuid candidateId = Uuid.ZERO_UUID;
  private int candidateAnswersInARow;
  private volatile boolean idInDoubt;
  private volatile boolean connectionLost;
  private volatile @Nullable String lastLookupFailure;
  private volatile boolean closed;

  /**
   * Starts to watch a topic.
   *
   * @param clusterId the id of the cluster: offsets that were copied from another one are not
   *     compared
   * @param confirmedTopicId the present id of the topic
   * @param topicLookup a short request for the topic
   */
  public SubscribedTopicMonitor(
      String clusterId,
      Uuid confirmedTopicId,
      Supplier<CompletableFuture<TopicSnapshot>> topicLookup,
      ConsumingConnection connection) {
    this.clusterId = clusterId;
    this.confirmedTopicId = confirmedTopicId;
    this.topicLookup = topicLookup;
    this.connection = connection;
  }

  /** Starts a look-up of the topic if the last one was long enough ago. Does not wait. */
  void checkIfDue() {
    long now = System.nanoTime();
    long period =
        connectionLost
            ? OUTAGE_CHECK_INTERVAL_NANOS
            : idInDoubt ? ID_RECHECK_INTERVAL_NANOS : CHECK_INTERVAL_NANOS;
    if (closed || now - lastLookupNanos < period || !lookupInFlight.compareAndSet(false, true)) {
      return;
    }
    lastLookupNanos = now;
    var _ =
        topicLookup
            .get()
            .whenComplete((seen, failure) -> {
              onLookupCompleted(seen, failure);
              lookupInFlight.set(false);
            });
  }

  /**
   * Records the result or the failure of a look-up of the topic, and reports whether the cluster is
   * reachable.
   */
  synchronized void onLookupCompleted(@Nullable TopicSnapshot seen, @Nullable Throwable failure) {
    if (closed) {
      return;
    }
    if (seen != null) {
      trackTopicId(seen);
    }
    connectionLost =
        failure != null
            && !(KafkaAdminCalls.unwrapCause(failure) instanceof UnknownTopicOrPartitionException);
    this.lastLookupFailure =
        failure == null ? null : describeFailure(KafkaAdminCalls.unwrapCause(failure));
    if (connectionLost) {
      connection.unanswered(this, "no broker of the cluster answers");
    } else {
      connection.answered(this);
    }
  }

  private static String describeFailure(Throwable cause) {
    if (cause instanceof UnknownTopicOrPartitionException) {
      return "the topic does not exist. Create it again, or stop this consumer";
    }
    return cause instanceof TimeoutException
        ? "no broker of the cluster answers. Check the network, and that the brokers run"
        : "the look-up of the topic fails: " + cause + ". Check the login and the permissions";
  }

  /** Why the last request failed, and what to do; empty if it did not. */
  Optional<String> lastLookupFailure() {
    return Optional.ofNullable(lastLookupFailure);
  }

  private void trackTopicId(TopicSnapshot seen) {
    if (!checkSameTopicId(seen)) {
      candidateAnswersInARow = seen.id().equals(candidateId) ? candidateAnswersInARow + 1 : 1;
      candidateId = seen.id();
      int proof =
          candidateId.equals(previousTopic.id())
              ? ANSWERS_TO_CONFIRM_OLD_ID
              : ANSWERS_TO_CONFIRM_NEW_ID;
      if (candidateAnswersInARow < proof && !confirmedTopicId.equals(Uuid.ZERO_UUID)) {
        return;
      }
      previousTopic =
          new TopicSnapshot(
              confirmedTopicId, confirmedTopicId.equals(Uuid.ZERO_UUID) ? 0 : laneCount);
      laneCount = seen.lanes();
      confirmedTopicId = candidateId;
    }
    candidateAnswersInARow = 0;
    idInDoubt = false;
  }

  /**
   * Whether an answer is about the topic of {@link #confirmedTopicId}. If not, the next request
   * comes sooner.
   */
  synchronized boolean checkSameTopicId(TopicSnapshot seen) {
    if (seen.id().equals(confirmedTopicId) || seen.id().equals(Uuid.ZERO_UUID)) {
      laneCount = Math.max(laneCount, seen.lanes());
      return true;
    }
    idInDoubt = true;
    return false;
  }

  /** The id of the topic; {@link Uuid#ZERO_UUID} if the broker has none. */
  Uuid confirmedTopicId() {
    return confirmedTopicId;
  }

  /** The number of lanes; 0 if it is not known yet. */
  synchronized int laneCount() {
    return laneCount;
  }

  /** Whether a topic with this lane was deleted while it was watched. */
  synchronized boolean sawDeletionOf(int lane) {
    return lane < previousTopic.lanes();
  }

  /** The metadata of a commit for a topic of this id. */
  String commitMetadata(Uuid topicId) {
    return commitMetadata(topicId, clusterId);
  }

  /** The metadata of a commit for a topic of this id in this cluster. */
  public static String commitMetadata(Uuid topicId, String cluster) {
    return COMMIT_METADATA_PREFIX + topicId + "@" + cluster;
  }

  /** Whether a commit names the present topic. */
  boolean isForCurrentTopic(OffsetAndMetadata committed) {
    return !confirmedTopicId.equals(Uuid.ZERO_UUID)
        && commitMetadata(confirmedTopicId)
            .equals(FinishedOffsets.withoutList(committed.metadata()));
  }

  /** Whether a commit was made for a topic of the same name that was deleted since. */
  boolean isForDeletedTopic(OffsetAndMetadata committed) {
    return isForDeletedTopic(committed, confirmedTopicId, clusterId);
  }

  /** Whether a commit was made in this cluster for a topic with another id. */
  public static boolean isForDeletedTopic(OffsetAndMetadata committed, Uuid id, String cluster) {
    String metadata = FinishedOffsets.withoutList(committed.metadata());
    return metadata.startsWith(COMMIT_METADATA_PREFIX)
        && metadata.endsWith("@" + cluster)
        && !metadata.equals(commitMetadata(id, cluster))
        && !metadata.equals(commitMetadata(Uuid.ZERO_UUID, cluster))
        && !id.equals(Uuid.ZERO_UUID);
  }

  /**
   * Stops the look-ups of the topic, and withdraws this monitor's report of an unreachable cluster.
   */
  synchronized void close() {
    closed = true;
    connection.answered(this);
  }
}
