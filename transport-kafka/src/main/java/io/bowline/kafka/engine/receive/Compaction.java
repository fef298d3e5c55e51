// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.kafka.engine.connect.KafkaAnswers;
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
public final class Compaction {
  private static final Logger LOG = LoggerFactory.getLogger(Compaction.class);

  /**
   * How long the answer "not compacted" also covers further offset holes: transactions leave one in
   * every fetch.
   */
  static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The pause after a failed request, and the time without a hole after which compaction ends. */
  static final long REST_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Supplier<CompletableFuture<Optional<String>>> policy;
  private final IntFunction<CompletableFuture<Boolean>> hasTransactions;
  private final String topic;

  private final Map<Integer, Long> positions = new HashMap<>();

  private boolean compacts;
  private boolean readable = true;
  private boolean transactions;
  private long askAt;

  /**
   * Detects compaction through these look-ups.
   *
   * @param policy looks up the topic's {@code cleanup.policy}
   */
  public Compaction(
      Supplier<CompletableFuture<Optional<String>>> policy,
      IntFunction<CompletableFuture<Boolean>> hasTransactions,
      String topic) {
    this.policy = policy;
    this.hasTransactions = hasTransactions;
    this.topic = topic;
  }

  boolean compacts() {
    return compacts;
  }

  /**
   * Forgets earlier findings and reads the cleanup policy, when the subscription starts to read a
   * topic.
   */
  void begin(long now) {
    compacts = false;
    transactions = false;
    askAt = now;
    try {
      readPolicy();
    } catch (CompletionException e) {
      LOG.debug("The cleanup.policy of topic {} is not known yet", topic, e);
    }
  }

  /** A lane is read from this offset on. */
  void startsAt(int lane, long offset) {
    positions.put(lane, offset);
  }

  /** Checks for offset holes after this many records of a lane were fetched. */
  void fetched(int lane, int records, long next, long now) {
    Long before = positions.put(lane, next);
    boolean hole = before != null && next - before > records;
    if (compacts && hole) {
      askAt = now + REST_NANOS; // holes remain after the policy was changed back
    } else if ((compacts ? records > 0 : hole) && now - askAt >= 0) {
      ask(lane, now);
    }
  }

  private void ask(int lane, long now) {
    try {
      readPolicy();
      if (!readable && !compacts && !transactions) {
        transactions = KafkaAnswers.join(hasTransactions.apply(lane));
        compacts = !transactions;
      }
      askAt = now + (compacts ? REST_NANOS : VALID_NANOS);
    } catch (CompletionException e) {
      askAt = now + REST_NANOS;
      LOG.debug("Whether topic {} is compacted is not known", topic, e);
    }
  }

  /**
   * Reads the topic's cleanup policy. A refused request is not repeated, since the broker logs each
   * one.
   */
  private void readPolicy() {
    if (!readable) {
      return;
    }
    try {
      Optional<String> found = KafkaAnswers.join(policy.get());
      readable = found.isPresent();
      compacts = found.map(text -> text.contains("compact")).orElse(compacts);
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof AuthorizationException
          || e.getCause() instanceof UnsupportedVersionException)) {
        throw e;
      }
      readable = false;
    }
  }
}
