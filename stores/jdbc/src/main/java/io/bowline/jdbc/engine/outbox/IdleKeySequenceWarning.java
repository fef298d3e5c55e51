// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.engine.LogSafeText;
import io.bowline.jdbc.engine.outbox.IdleKeySequencePurge.KeySequenceRow;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once if the counters of idle keys fill the table. They cannot be deleted unasked, since the
 * version guard of another team may need them. The primary key is a hash, so the first page of the
 * table is a random sample, and the size of the table follows from its last key.
 */
public final class IdleKeySequenceWarning implements PurgeScheduler.PurgeTask {
  private static final Logger log = LoggerFactory.getLogger(IdleKeySequenceWarning.class);

  /** About 140 MB. */
  private static final long MAX_IDLE_COUNTERS = 1_000_000;

  private static final Duration IDLE_TIME = Duration.ofDays(30);
  private static final Duration CHECK_INTERVAL = Duration.ofHours(1);
  private static final int SAMPLE_ROWS = 1_000;

  private final JdbcTransactionRunner transactions;
  private final String source;
  private final Set<String> forgettingTopics;
  private volatile boolean hasWarned;

  IdleKeySequenceWarning(
      JdbcTransactionRunner transactions, String source, Set<String> forgettingTopics) {
    this.transactions = transactions;
    this.source = source;
    this.forgettingTopics = forgettingTopics;
  }

  /** Starts to check the counters of a source, except those of the topics that forget theirs. */
  public static PurgeScheduler startChecks(
      JdbcTransactionRunner transactions, String source, Set<String> forgettingTopics) {
    return new PurgeScheduler()
        .addTask(
            IdleKeySequencePurge.TABLE,
            new IdleKeySequenceWarning(transactions, source, forgettingTopics))
        .scheduleEvery(CHECK_INTERVAL);
  }

  @Override
  public PurgeScheduler.StepResult runStep() {
    if (!hasWarned) {
      Optional<String> warning = findWarning(MAX_IDLE_COUNTERS, IDLE_TIME);
      warning.ifPresent(text -> log.warn("{}", text));
      hasWarned = warning.isPresent();
    }
    return PurgeScheduler.StepResult.DONE;
  }

  Optional<String> findWarning(long maxIdleCounters, Duration idleTime) {
    List<KeySequenceRow> sample =
        transactions.run(
            "Counting the idle key sequences of " + source,
            t -> IdleKeySequencePurge.readPage(t, new byte[0], SAMPLE_ROWS));
    if (sample.size() < SAMPLE_ROWS) {
      return Optional.empty();
    }
    List<String> topics =
        sample.stream()
            .filter(row -> row.source().equals(source) && row.idleTime().compareTo(idleTime) >= 0)
            .map(KeySequenceRow::topic)
            .filter(topic -> !forgettingTopics.contains(topic))
            .toList();
    long estimate =
        Math.round(
            topics.size() / IdleKeySequencePurge.fractionOfHashesBefore(sample.getLast().rowKey()));
    return estimate <= maxIdleCounters
        ? Optional.empty()
        : Optional.of(
            ("The table %s has about %d counters of %s for keys of the topics %s that were not used"
                    + " for %d days, and keeps them for ever. If those keys do not return, or no"
                    + " version guard reads the topic, set forgetKeys, in Spring"
                    + " bowline.outbox.key-sequences.forget-after. Otherwise turn this logger off")
                .formatted(
                    IdleKeySequencePurge.TABLE,
                    estimate,
                    source,
                    LogSafeText.formatList(topics.stream().distinct().sorted().toList()),
                    idleTime.toDays()));
  }
}
