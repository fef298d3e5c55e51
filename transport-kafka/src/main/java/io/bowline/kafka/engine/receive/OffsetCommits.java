// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.engine.OncePerMinute;
import io.bowline.engine.UserText;
import io.bowline.kafka.engine.connect.KafkaVerdicts;
import java.time.Duration;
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
final class OffsetCommits {
  private static final Logger LOG = LoggerFactory.getLogger(OffsetCommits.class);

  /** The usual timeout of a commit: long enough for a busy broker. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /** The time limit after a failed commit: short, so that the polling thread stays responsive. */
  private static final Duration IN_TROUBLE = Duration.ofSeconds(1);

  /** The time from an asynchronous commit that fails to the next one. */
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * How often the answer to a commit in flight is checked for while the next commit waits for it.
   */
  private static final long ANSWER_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * The client's error message for a commit lists every offset, which is 60 KB for 500 partitions.
   */
  private static final int MOST_LOGGED_CHARS = 500;

  private final Consumer<byte[], byte[]> consumer;
  private final HeldLanes lanes;
  private final String who;
  private final OncePerMinute warnings = new OncePerMinute();
  private final long interval;
  private long due = System.nanoTime();
  private boolean inTrouble;
  private boolean inFlight;
  private boolean refused;

  /** Whether there may be progress that no commit has carried. */
  private boolean behind;

  /** Since when asynchronous commits have had no success; null after one. */
  private @Nullable Long tryingSince;

  private @Nullable RuntimeException fatal;

  /**
   * Commits for these lanes.
   *
   * @param who topic and group, for the log
   * @param interval between periodic commits
   */
  OffsetCommits(Consumer<byte[], byte[]> consumer, HeldLanes lanes, String who, Duration interval) {
    this.consumer = consumer;
    this.lanes = lanes;
    this.who = who;
    this.interval = Math.min(TimeUnit.NANOSECONDS.convert(interval), Long.MAX_VALUE / 2);
  }

  void progressed() {
    behind = true;
  }

  /** A lane has a new position, whose commit does not wait for the interval. */
  void repositioned(long now) {
    behind = true;
    due = now;
  }

  /** How many nanoseconds a poll may wait before the next {@link #commitIfDue}. */
  long untilDue(long now) {
    return behind ? Math.max(due - now, inFlight ? ANSWER_NANOS : 0) : Long.MAX_VALUE;
  }

  /**
   * Starts a periodic commit, and does not wait for it.
   *
   * @throws RuntimeException if the subscription can never work again
   */
  void commitIfDue(long now) {
    throwIfFatal();
    if (tryingSince != null && now - tryingSince > PATIENCE.toNanos()) {
      warn("no answer in time", "none has succeeded for " + PATIENCE.toSeconds() + " s");
    }
    if (inFlight || now - due < 0) {
      return;
    }
    behind = false;
    Map<TopicPartition, OffsetAndMetadata> offsets = lanes.committable();
    if (offsets.isEmpty()) {
      tryingSince = null;
      return;
    }
    tryingSince = tryingSince == null ? now : tryingSince;
    due = now + interval;
    inFlight = true;
    Runnable committed = lanes.onceCommitted(offsets);
    try {
      consumer.commitAsync(offsets, (ignored, failure) -> answered(committed, failure, now));
    } catch (RuntimeException e) {
      answered(committed, e, now);
    }
  }

  private void answered(Runnable committed, @Nullable Exception failure, long sentAt) {
    inFlight = false;
    if (failure == null) {
      tryingSince = null;
      committed.run();
      return;
    }
    behind = true;
    due = sentAt + RETRY_NANOS;
    if (failure instanceof RuntimeException e && !(e instanceof RetriableException)) {
      tryingSince = null;
      failed(e);
    } else {
      LOG.debug("A commit failed, and is repeated: {}", who, failure);
    }
  }

  /**
   * Commits, and waits for the broker.
   *
   * @throws RuntimeException if the subscription can never work again
   */
  void commit() {
    commit(inTrouble ? IN_TROUBLE : PATIENCE);
  }

  /** Commits the offsets that are not known to be committed, and waits at most this long. */
  void commit(Duration atMost) {
    refused = false;
    Map<TopicPartition, OffsetAndMetadata> offsets = lanes.committable();
    if (offsets.isEmpty()) {
      return;
    }
    Runnable committed = lanes.onceCommitted(offsets);
    try {
      consumer.commitSync(offsets, atMost);
      committed.run();
      inTrouble = false;
    } catch (RuntimeException e) {
      refused = isOfRebalance(e);
      failed(e);
      throwIfFatal();
    }
  }

  /** Whether the last {@link #commit} failed for a rebalance, which only a poll can complete. */
  boolean awaitsRebalance() {
    return refused;
  }

  /**
   * With {@code group.protocol=consumer}, a {@code CommitFailedException} stands for an outdated
   * member epoch.
   */
  private static boolean isOfRebalance(RuntimeException e) {
    return e instanceof RebalanceInProgressException || e instanceof CommitFailedException;
  }

  private void failed(RuntimeException e) {
    if (e instanceof InterruptException) {
      // The exception's constructor has set the interrupt flag. Repeating the commit does no
      // harm.
      LOG.debug("A commit was interrupted: {}", who);
    } else if (isOfRebalance(e)) {
      // The next poll takes part in the rebalance, and shows whether we keep the lanes.
      LOG.debug("A commit must wait for a rebalance: {}", who, e);
    } else if (KafkaVerdicts.endsSubscription(e)) {
      fatal = e;
    } else {
      inTrouble = true;
      warn(
          e instanceof RetriableException ? "no answer in time" : "an unexpected answer",
          e.toString());
    }
  }

  private void throwIfFatal() {
    if (fatal != null) {
      throw fatal;
    }
  }

  private void warn(String kind, String seen) {
    if (warnings.allows(kind)) {
      LOG.warn(
          "Cannot commit the offsets of {}, {}: retrying. If this lasts, processed messages"
              + " will be redelivered after a restart: {}",
          who,
          kind,
          UserText.shown(seen, MOST_LOGGED_CHARS));
    }
  }
}
