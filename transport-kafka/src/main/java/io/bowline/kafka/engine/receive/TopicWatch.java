// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.KafkaAnswers;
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
public final class TopicWatch {
  /** How many answers in a row must show another id before the topic counts as recreated. */
  static final int PROOF = 3;

  /** The answers in a row that prove a return to the previous id, which lagging brokers report. */
  static final int PROOF_OF_RETURN = 20;

  /** The interval of look-ups while the topic's id is in doubt. */
  static final long DOUBT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The interval of look-ups while no broker answers. */
  private static final long SHORT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final String COMMIT = "bowline-topic=";

  /**
   * A topic as one broker reports it.
   *
   * @param id {@link Uuid#ZERO_UUID} if the broker has no ids
   */
  public record Seen(Uuid id, int lanes) {}

  private final String cluster;
  private final Supplier<CompletableFuture<Seen>> question;
  private final ConsumingConnection connection;
  private final AtomicBoolean asking = new AtomicBoolean();
  private volatile long askedAt = System.nanoTime();
  private volatile Uuid id;

  /** The topic's number of lanes; 0 until a second answer has confirmed its id. */
  private int lanes;

  private Seen previous = new Seen(Uuid.ZERO_UUID, 0);
  private Uuid candidate = Uuid.ZERO_UUID;
  private int inARow;
  private volatile boolean inDoubt;
  private volatile boolean lost;
  private volatile @Nullable String failure;
  private volatile boolean closed;

  /**
   * Starts to watch a topic.
   *
   * @param cluster the id of the cluster: offsets that were copied from another one are not
   *     compared
   * @param id the present id of the topic
   * @param question a short request for the topic
   */
  public TopicWatch(
      String cluster,
      Uuid id,
      Supplier<CompletableFuture<Seen>> question,
      ConsumingConnection connection) {
    this.cluster = cluster;
    this.id = id;
    this.question = question;
    this.connection = connection;
  }

  /** Sends the request if the last one was long enough ago. Does not wait. */
  void checkIfDue() {
    long now = System.nanoTime();
    long period = lost ? SHORT_NANOS : inDoubt ? DOUBT_NANOS : PERIOD_NANOS;
    if (closed || now - askedAt < period || !asking.compareAndSet(false, true)) {
      return;
    }
    askedAt = now;
    var unused =
        question
            .get()
            .whenComplete(
                (seen, failure) -> {
                  answered(seen, failure);
                  asking.set(false);
                });
  }

  /** Records an answer, or why there is none. */
  synchronized void answered(@Nullable Seen seen, @Nullable Throwable failure) {
    if (closed) {
      return;
    }
    if (seen != null) {
      count(seen);
    }
    lost =
        failure != null
            && !(KafkaAnswers.cause(failure) instanceof UnknownTopicOrPartitionException);
    this.failure = failure == null ? null : explained(KafkaAnswers.cause(failure));
    if (lost) {
      connection.unanswered(this, "no broker of the cluster answers");
    } else {
      connection.answered(this);
    }
  }

  private static String explained(Throwable seen) {
    if (seen instanceof UnknownTopicOrPartitionException) {
      return "the topic does not exist. Create it again, or stop this consumer";
    }
    return seen instanceof TimeoutException
        ? "no broker of the cluster answers. Check the network, and that the brokers run"
        : "the look-up of the topic fails: " + seen + ". Check the login and the permissions";
  }

  /** Why the last request failed, and what to do; empty if it did not. */
  Optional<String> failure() {
    return Optional.ofNullable(failure);
  }

  private void count(Seen seen) {
    if (!agreesWith(seen)) {
      inARow = seen.id().equals(candidate) ? inARow + 1 : 1;
      candidate = seen.id();
      int proof = candidate.equals(previous.id()) ? PROOF_OF_RETURN : PROOF;
      if (inARow < proof && !id.equals(Uuid.ZERO_UUID)) {
        return;
      }
      previous = new Seen(id, id.equals(Uuid.ZERO_UUID) ? 0 : lanes);
      lanes = seen.lanes();
      id = candidate;
    }
    inARow = 0;
    inDoubt = false;
  }

  /** Whether an answer is about the topic of {@link #id}. If not, the next request comes sooner. */
  synchronized boolean agreesWith(Seen seen) {
    if (seen.id().equals(id) || seen.id().equals(Uuid.ZERO_UUID)) {
      lanes = Math.max(lanes, seen.lanes());
      return true;
    }
    inDoubt = true;
    return false;
  }

  /** The id of the topic; {@link Uuid#ZERO_UUID} if the broker has none. */
  Uuid id() {
    return id;
  }

  /** The number of lanes; 0 if it is not known yet. */
  synchronized int lanes() {
    return lanes;
  }

  /** Whether a topic with this lane was deleted while it was watched. */
  synchronized boolean sawDeletionOf(int lane) {
    return lane < previous.lanes();
  }

  /** The metadata of a commit for a topic of this id. */
  String commit(Uuid read) {
    return commit(read, cluster);
  }

  /** The metadata of a commit for a topic of this id in this cluster. */
  public static String commit(Uuid read, String cluster) {
    return COMMIT + read + "@" + cluster;
  }

  /** Whether a commit names the present topic. */
  boolean isOfThis(OffsetAndMetadata committed) {
    return !id.equals(Uuid.ZERO_UUID) && commit(id).equals(committed.metadata());
  }

  /** Whether a commit was made for a topic of the same name that was deleted since. */
  boolean isOfAnother(OffsetAndMetadata committed) {
    return isOfAnother(committed, id, cluster);
  }

  /** Whether a commit was made in this cluster for a topic with another id. */
  public static boolean isOfAnother(OffsetAndMetadata committed, Uuid id, String cluster) {
    String metadata = committed.metadata();
    return metadata != null
        && metadata.startsWith(COMMIT)
        && metadata.endsWith("@" + cluster)
        && !metadata.equals(commit(id, cluster))
        && !metadata.equals(commit(Uuid.ZERO_UUID, cluster))
        && !id.equals(Uuid.ZERO_UUID);
  }

  /** Ends all requests and reports. */
  synchronized void close() {
    closed = true;
    connection.answered(this);
  }
}
