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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits offsets, always explicit ones and synchronously. After a failure the next call retries.
 * Confined to the polling thread.
 */
final class OffsetCommits {
  private static final Logger LOG = LoggerFactory.getLogger(OffsetCommits.class);

  /** The usual time limit: long enough for a busy broker. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /** The time limit after a failed commit: short, so that the polling thread stays responsive. */
  private static final Duration IN_TROUBLE = Duration.ofSeconds(1);

  /** The client's message lists every offset, which is 60 KB for 500 partitions. */
  private static final int MOST_LOGGED_CHARS = 500;

  private final Consumer<byte[], byte[]> consumer;
  private final HeldLanes lanes;
  private final String who;
  private final OncePerMinute warnings = new OncePerMinute();
  private boolean inTrouble;
  private final long interval;
  private long due = System.nanoTime();

  /**
   * Commits for these lanes.
   *
   * @param who topic and group, for the log
   * @param interval between commits while messages arrive, since the polling thread waits for the
   *     broker at each
   */
  OffsetCommits(Consumer<byte[], byte[]> consumer, HeldLanes lanes, String who, Duration interval) {
    this.consumer = consumer;
    this.lanes = lanes;
    this.who = who;
    this.interval = TimeUnit.NANOSECONDS.convert(interval);
  }

  /** Whether a commit is due, although messages are still arriving. */
  boolean areDue(long now) {
    return now - due >= 0;
  }

  /**
   * Commits.
   *
   * @throws RuntimeException if the subscription can never work again
   */
  void commit() {
    commit(inTrouble ? IN_TROUBLE : PATIENCE);
  }

  /** Commits the offsets that have advanced, and waits at most this long. */
  void commit(Duration atMost) {
    Map<TopicPartition, OffsetAndMetadata> offsets = lanes.committable();
    if (offsets.isEmpty()) {
      return;
    }
    try {
      consumer.commitSync(offsets, atMost);
      lanes.committed(offsets);
      due = System.nanoTime() + interval;
      inTrouble = false;
    } catch (InterruptException e) {
      // Its constructor has set the interrupt flag. The offsets may have been committed; repeating
      // that does no harm.
      LOG.debug("A commit was interrupted: {}", who);
    } catch (RebalanceInProgressException | CommitFailedException e) {
      // The next poll takes part in the rebalance, and shows whether we keep the lanes.
      LOG.debug("A commit must wait for a rebalance: {}", who, e);
    } catch (RuntimeException e) {
      if (KafkaVerdicts.endsSubscription(e)) {
        throw e;
      }
      inTrouble = true;
      if (warnings.allows(e.getClass().getName())) {
        LOG.warn(
            "Cannot commit {} lanes of {}, {}: each poll retries. If this lasts, processed messages"
                + " will be redelivered after a restart: {}",
            offsets.size(),
            who,
            e instanceof RetriableException ? "no answer in time" : "an unexpected answer",
            UserText.shown(e.toString(), MOST_LOGGED_CHARS));
      }
    }
  }
}
