// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether a topic is compacted. Compaction leaves offsets without a record, so the policy
 * is read at the start, and again when such a hole is fetched. If the policy may not be read, a
 * hole counts as compaction unless the lane has transactions, whose markers leave holes too.
 * Confined to the polling thread, which waits for the answers.
 */
public final class CompactionDetector {
  private static final Logger LOG = LoggerFactory.getLogger(CompactionDetector.class);

  /**
   * How long the answer "not compacted" also covers further offset holes: transactions leave one in
   * every fetch.
   */
  static final long NOT_COMPACTED_CACHE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The pause after a failed look-up. Also how long a compacted topic must show no offset hole
   * before its cleanup policy is read again.
   */
  static final long RECHECK_DELAY_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Supplier<CompletableFuture<Optional<String>>> policyLookup;
  private final IntFunction<CompletableFuture<Boolean>> transactionLookup;
  private final String topic;

  private final Map<Integer, Long> nextOffsetsByLane = new HashMap<>();

  private boolean compacted;
  private boolean policyReadable = true;
  private boolean transactionsFound;
  private long nextLookupNanos;

  /**
   * Detects compaction through these look-ups.
   *
   * @param policyLookup looks up the topic's {@code cleanup.policy}
   */
  public CompactionDetector(
      Supplier<CompletableFuture<Optional<String>>> policyLookup,
      IntFunction<CompletableFuture<Boolean>> transactionLookup,
      String topic) {
    this.policyLookup = policyLookup;
    this.transactionLookup = transactionLookup;
    this.topic = topic;
  }

  boolean isCompacted() {
    return compacted;
  }

  /**
   * Forgets earlier findings and reads the cleanup policy, when the subscription starts to read a
   * topic.
   */
  void resetAndReadPolicy(long now) {
    compacted = false;
    transactionsFound = false;
    nextLookupNanos = now;
    try {
      readPolicy();
    } catch (CompletionException e) {
      LOG.debug("The cleanup.policy of topic {} is not known yet", topic, e);
    }
  }

  /**
   * Records the offset from which a lane is read next, so that the jump there is not taken for an
   * offset hole.
   */
  void setPosition(int lane, long offset) {
    nextOffsetsByLane.put(lane, offset);
  }

  /** Checks for offset holes after this many records of a lane were fetched. */
  void onFetched(int lane, int records, long nextOffset, long now) {
    Long before = nextOffsetsByLane.put(lane, nextOffset);
    boolean hole = before != null && nextOffset - before > records;
    if (compacted && hole) {
      nextLookupNanos = now + RECHECK_DELAY_NANOS; // holes remain after the policy was changed back
    } else if ((compacted ? records > 0 : hole) && now - nextLookupNanos >= 0) {
      detectCompaction(lane, now);
    }
  }

  private void detectCompaction(int lane, long now) {
    try {
      readPolicy();
      if (!policyReadable && !compacted && !transactionsFound) {
        transactionsFound = KafkaAdminCalls.join(transactionLookup.apply(lane));
        compacted = !transactionsFound;
      }
      nextLookupNanos = now + (compacted ? RECHECK_DELAY_NANOS : NOT_COMPACTED_CACHE_NANOS);
    } catch (CompletionException e) {
      nextLookupNanos = now + RECHECK_DELAY_NANOS;
      LOG.debug("Whether topic {} is compacted is not known", topic, e);
    }
  }

  /**
   * Reads the topic's cleanup policy. A refused request is not repeated, since the broker logs each
   * one.
   */
  private void readPolicy() {
    if (!policyReadable) {
      return;
    }
    try {
      Optional<String> found = KafkaAdminCalls.join(policyLookup.get());
      policyReadable = found.isPresent();
      compacted = found.map(text -> text.contains("compact")).orElse(compacted);
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof AuthorizationException
          || e.getCause() instanceof UnsupportedVersionException)) {
        throw e;
      }
      policyReadable = false;
    }
  }
}
