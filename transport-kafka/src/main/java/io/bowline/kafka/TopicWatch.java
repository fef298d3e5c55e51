// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import io.bowline.transport.ConsumingConnection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * Queries the topic of a subscription every 5 s, to notice what the client does not report: that no
 * broker answers, and that the topic was deleted and created again, so that its offsets belong to
 * other messages. Thread-safe.
 */
final class TopicWatch {
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The interval while no broker answers. */
  private static final long SHORT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The prefix of a commit's metadata. */
  private static final String COMMIT = "bowline-topic=";

  private final String cluster;
  private final Supplier<KafkaFuture<Uuid>> question;
  private final ConsumingConnection connection;
  private final AtomicBoolean asking = new AtomicBoolean();
  private volatile long askedAt = System.nanoTime();
  private volatile Uuid id;
  private final Set<Uuid> former = new HashSet<>();
  private volatile boolean lost;
  private volatile boolean closed;

  /**
   * Starts.
   *
   * @param cluster the id of the cluster: offsets that were copied from another one are not
   *     compared
   * @param id the present id of the topic
   * @param question a short request for the id
   */
  TopicWatch(
      String cluster,
      Uuid id,
      Supplier<KafkaFuture<Uuid>> question,
      ConsumingConnection connection) {
    this.cluster = cluster;
    this.id = id;
    this.question = question;
    this.connection = connection;
  }

  /** Sends the request if the last one was long enough ago. Does not wait. */
  void checkIfDue() {
    long now = System.nanoTime();
    long period = lost ? SHORT_NANOS : PERIOD_NANOS;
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
  synchronized void answered(@Nullable Uuid seen, @Nullable Throwable failure) {
    if (closed) {
      return;
    }
    // A lagging broker may still return the deleted topic, and an old one returns no id.
    if (seen != null && !seen.equals(Uuid.ZERO_UUID) && !former.contains(seen)) {
      if (!seen.equals(id)) {
        former.add(id);
      }
      id = seen;
    }
    lost =
        failure != null
            && !(KafkaAnswers.cause(failure) instanceof UnknownTopicOrPartitionException);
    if (lost) {
      connection.unanswered(this, "no broker of the cluster answers");
    } else {
      connection.answered(this);
    }
  }

  /** The id of the topic, as last seen; {@link Uuid#ZERO_UUID} if the broker has none. */
  Uuid id() {
    return id;
  }

  /** The metadata of a commit for a topic of this id. */
  String commit(Uuid read) {
    return COMMIT + read + "@" + cluster;
  }

  /** Whether a commit was made for a topic of the same name that was deleted since. */
  boolean isOfAnother(OffsetAndMetadata committed) {
    String metadata = committed.metadata();
    return metadata != null
        && metadata.startsWith(COMMIT)
        && metadata.endsWith("@" + cluster)
        && !metadata.equals(commit(id))
        && !metadata.equals(commit(Uuid.ZERO_UUID))
        && !id.equals(Uuid.ZERO_UUID);
  }

  /** Ends all requests and reports. */
  synchronized void close() {
    closed = true;
    connection.answered(this);
  }
}
