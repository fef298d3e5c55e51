// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits offsets, always explicit ones. Periodic commits are asynchronous, so that reading does
 * not wait for a round trip. Only one is in flight, and a failed one is replaced by a commit of the
 * offsets of that later time, so none overwrites a newer one. Times are those of {@code
 * System.nanoTime}. Confined to the polling thread, on which the client also calls back.
 */
final class OffsetCommitter {
  private static final Logger LOG = LoggerFactory.getLogger(OffsetCommitter.class);

  /** The usual timeout of a commit: long enough for a busy broker. */
  private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(5);

  /** The time limit after a failed commit: short, so that the polling thread stays responsive. */
  private static final Duration TIMEOUT_AFTER_FAILURE = Duration.ofSeconds(1);

  /** The time from an asynchronous commit that fails to the next one. */
  private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * How often the answer to a commit in flight is checked for while the next commit waits for it.
   */
  private static final long ANSWER_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * The length at which a commit's error is cut off in the log. The client's message lists every
   * offset, which is 60 KB for 500 partitions.
   */
  private static final int MAX_LOGGED_CHARS = 500;

  private final Consumer<byte[], byte[]> consumer;
  private final AssignedLaneTracker lanes;
  private final String topicAndGroup;
  private final ThrottledLog throttledLog = new ThrottledLog(LOG);
  private final long intervalNanos;
  private long nextCommitNanos = System.nanoTime();

  /** How long a commit may be postponed beyond the previous one; 0 if it never is. */
  private long maxIntervalNanos;

  private long postponedAtMostUntilNanos = nextCommitNanos;
  private long lastAcceptSeenNanos = nextCommitNanos;
  private boolean acceptedSinceLastCheck;
  private int lastAcceptedLane;
  private long lastAcceptedOffset;

  /** For each lane, the highest uncommitted offset whose commit must not be postponed. */
  private final Map<Integer, Long> promptOffsetsByLane = new HashMap<>();

  private boolean commitFailed;
  private boolean commitInFlight;
  private boolean refusedByRebalance;

  /** Whether there might be progress that no commit has carried. */
  private boolean hasUncommittedProgress;

  /** Since when asynchronous commits have had no success; null after one. */
  private @Nullable Long unsuccessfulSinceNanos;

  /** When the last successful asynchronous commit was sent; null before the first. */
  private @Nullable Long successSentAtNanos;

  private @Nullable RuntimeException fatalFailure;

  /**
   * Creates the committer for the given assigned lanes.
   *
   * @param topicAndGroup topic and group, for the log
   * @param commitInterval between periodic commits
   */
  OffsetCommitter(
      Consumer<byte[], byte[]> consumer,
      AssignedLaneTracker lanes,
      String topicAndGroup,
      Duration commitInterval) {
    this.consumer = consumer;
    this.lanes = lanes;
    this.topicAndGroup = topicAndGroup;
    this.intervalNanos = Math.min(TimeUnit.NANOSECONDS.convert(commitInterval), Long.MAX_VALUE / 2);
  }

  void onMessageAccepted(int lane, long offset) {
    hasUncommittedProgress = true;
    acceptedSinceLastCheck = true;
    lastAcceptedLane = lane;
    lastAcceptedOffset = offset;
  }

  boolean hasCommittedWithin(Duration time) {
    return successSentAtNanos != null && System.nanoTime() - successSentAtNanos < time.toNanos();
  }

  void postponeCommitsUpTo(Duration maxInterval) {
    maxIntervalNanos = maxInterval.toNanos();
  }

  void commitLastAcceptedPromptly() {
    promptOffsetsByLane.merge(lastAcceptedLane, lastAcceptedOffset, Math::max);
  }

  /** A lane has a new position, whose commit does not wait for the interval. */
  void onLaneRepositioned(long now) {
    hasUncommittedProgress = true;
    nextCommitNanos = now;
    postponedAtMostUntilNanos = now;
  }

  /** The time until the next periodic commit, which is negative if that is overdue. */
  private long nanosUntilNextCommit(long now) {
    long untilIdle = intervalNanos - (now - lastAcceptSeenNanos);
    return promptOffsetsByLane.isEmpty()
        ? Math.max(nextCommitNanos - now, Math.min(untilIdle, postponedAtMostUntilNanos - now))
        : nextCommitNanos - now;
  }

  /** How many nanoseconds a poll may wait before the next {@link #commitIfDue}. */
  long nanosUntilDue(long now) {
    return hasUncommittedProgress
        ? Math.max(nanosUntilNextCommit(now), commitInFlight ? ANSWER_CHECK_INTERVAL_NANOS : 0)
        : Long.MAX_VALUE;
  }

  /**
   * Starts a periodic commit, and does not wait for it.
   *
   * @throws RuntimeException if the subscription can never work again
   */
  void commitIfDue(long now) {
    throwIfFatal();
    if (unsuccessfulSinceNanos != null && now - unsuccessfulSinceNanos > COMMIT_TIMEOUT.toNanos()) {
      warnOfFailedCommit(
          "no answer in time", "none has succeeded for " + COMMIT_TIMEOUT.toSeconds() + " s");
    }
    if (acceptedSinceLastCheck) {
      acceptedSinceLastCheck = false;
      lastAcceptSeenNanos = now;
    }
    if (commitInFlight || nanosUntilNextCommit(now) > 0) {
      return;
    }
    hasUncommittedProgress = false;
    Map<TopicPartition, OffsetAndMetadata> offsets = lanes.takePeriodicOffsets(now);
    if (offsets.isEmpty()) {
      unsuccessfulSinceNanos = null;
      return;
    }
    unsuccessfulSinceNanos = unsuccessfulSinceNanos == null ? now : unsuccessfulSinceNanos;
    nextCommitNanos = now + intervalNanos;
    postponedAtMostUntilNanos = now + maxIntervalNanos;
    promptOffsetsByLane
        .entrySet()
        .removeIf(prompt -> isCoveredOrRevoked(prompt.getKey(), prompt.getValue(), offsets));
    commitInFlight = true;
    Runnable committed = lanes.createCommitCallback(offsets);
    try {
      consumer.commitAsync(
          offsets, (_, failure) -> onCommitCompleted(offsets, committed, failure, now));
    } catch (RuntimeException e) {
      onCommitCompleted(offsets, committed, e, now);
    }
  }

  private boolean isCoveredOrRevoked(
      int lane, long offset, Map<TopicPartition, OffsetAndMetadata> commit) {
    OffsetAndMetadata reached = commit.get(lanes.toPartition(lane));
    return reached == null ? !lanes.lanes().contains(lane) : reached.offset() > offset;
  }

  private void onCommitCompleted(
      Map<TopicPartition, OffsetAndMetadata> offsets,
      Runnable onSuccess,
      @Nullable Exception failure,
      long sentAtNanos) {
    commitInFlight = false;
    if (failure == null) {
      unsuccessfulSinceNanos = null;
      successSentAtNanos = sentAtNanos;
      onSuccess.run();
      return;
    }
    hasUncommittedProgress = true;
    nextCommitNanos = sentAtNanos + RETRY_DELAY_NANOS;
    postponedAtMostUntilNanos = nextCommitNanos;
    if (failure instanceof RuntimeException e && !(e instanceof RetriableException)) {
      unsuccessfulSinceNanos = null;
      if (!tryShortenLists(offsets, e)) {
        onCommitFailed(e);
      }
    } else {
      LOG.debug("A commit failed, and is repeated: {}", topicAndGroup, failure);
    }
  }

  /**
   * Commits, and waits for the broker.
   *
   * @throws RuntimeException if the subscription can never work again
   */
  void commitAndWait() {
    commitAndWait(commitFailed ? TIMEOUT_AFTER_FAILURE : COMMIT_TIMEOUT);
  }

  /** Commits the offsets that are not known to be committed, and waits at most this long. */
  void commitAndWait(Duration timeout) {
    refusedByRebalance = false;
    Map<TopicPartition, OffsetAndMetadata> offsets = lanes.committableOffsets();
    if (offsets.isEmpty()) {
      return;
    }
    Runnable committed = lanes.createCommitCallback(offsets);
    long startNanos = System.nanoTime();
    try {
      consumer.commitSync(offsets, timeout);
      committed.run();
      commitFailed = false;
    } catch (RuntimeException e) {
      if (tryShortenLists(offsets, e)) {
        Duration left = timeout.minusNanos(System.nanoTime() - startNanos);
        commitAndWait(left.isNegative() ? Duration.ZERO : left);
        return;
      }
      refusedByRebalance = isRebalanceFailure(e);
      onCommitFailed(e);
      throwIfFatal();
    }
  }

  /**
   * Whether the last {@link #commitAndWait} failed for a rebalance, which only a poll can complete.
   */
  boolean wasRefusedByRebalance() {
    return refusedByRebalance;
  }

  /**
   * Whether a commit failed because of a rebalance. With {@code group.protocol=consumer}, that
   * includes a {@code CommitFailedException}, which stands for an outdated member epoch.
   */
  private static boolean isRebalanceFailure(RuntimeException e) {
    return e instanceof RebalanceInProgressException || e instanceof CommitFailedException;
  }

  /**
   * Shortens the lists of finished offsets if they may be why a commit was refused, so that they
   * never keep an offset from being committed. Any unexpected answer counts, since other brokers
   * with Kafka's protocol need not use {@code OffsetMetadataTooLarge}.
   */
  private boolean tryShortenLists(
      Map<TopicPartition, OffsetAndMetadata> offsets, RuntimeException e) {
    if (e instanceof RetriableException
        || e instanceof InterruptException
        || isRebalanceFailure(e)
        || KafkaErrorClassifier.isFatalForSubscription(e)
        || !lanes.shortenLists(offsets)) {
      return false;
    }
    throttledLog.warnFor(
        "lists",
        "The broker refused a commit of {} that lists the finished messages behind a waiting one."
            + " Commits now list fewer, so a restart or rebalance may repeat the others. Check that"
            + " the broker's offset.metadata.max.bytes is at least 4096: {}",
        topicAndGroup,
        LogSafeText.truncateAndEscape(e.toString(), MAX_LOGGED_CHARS));
    return true;
  }

  private void onCommitFailed(RuntimeException e) {
    if (e instanceof InterruptException) {
      // The exception's constructor has set the interrupt flag. Repeating the commit does no
      // harm.
      LOG.debug("A commit was interrupted: {}", topicAndGroup);
    } else if (isRebalanceFailure(e)) {
      // The next poll takes part in the rebalance, and shows whether we keep the lanes.
      LOG.debug("A commit must wait for a rebalance: {}", topicAndGroup, e);
    } else if (KafkaErrorClassifier.isFatalForSubscription(e)) {
      fatalFailure = e;
    } else {
      commitFailed = true;
      warnOfFailedCommit(
          e instanceof RetriableException ? "no answer in time" : "an unexpected answer",
          e.toString());
    }
  }

  private void throwIfFatal() {
    if (fatalFailure != null) {
      throw fatalFailure;
    }
  }

  private void warnOfFailedCommit(String kind, String detail) {
    throttledLog.warnFor(
        kind,
        "Cannot commit the offsets of {}, {}: retrying. If this lasts, processed messages"
            + " will be redelivered after a restart: {}",
        topicAndGroup,
        kind,
        LogSafeText.truncateAndEscape(detail, MAX_LOGGED_CHARS));
  }
}
