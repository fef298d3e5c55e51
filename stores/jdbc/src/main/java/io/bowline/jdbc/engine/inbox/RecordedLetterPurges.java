// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.letters.RecordedLetterRows;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import javax.sql.DataSource;

/** Has a {@link RecordedLetterPurge} for each topic that an inbox serves. Thread-safe. */
public final class RecordedLetterPurges {
  private final JdbcTransactionRunner transactions;
  private final String group;
  private final RecordedLetterPurge.Retention retention;
  private final PurgeScheduler scheduler;
  private final Map<String, RecordedLetterPurge> purgesByTopic = new ConcurrentHashMap<>();

  public RecordedLetterPurges(
      DataSource database,
      String group,
      RecordedLetterPurge.Retention retention,
      PurgeScheduler scheduler) {
    this.transactions = new JdbcTransactionRunner(database, RecordedLetterRows.TABLE);
    this.group = group;
    this.retention = retention;
    this.scheduler = scheduler;
  }

  /** Includes a topic in the background purge, unless it is. */
  public void addTopic(String topic) {
    var _ = addedPurgeOf(topic);
  }

  /**
   * Lets the letters of a topic expire with their dead-letter topic, and purges them now. The
   * inbox's own rows wait for the timer: after a long pause they may have expired, although the
   * broker is about to deliver their messages again.
   */
  public void followConsumer(
      String topic, Function<String, Optional<Duration>> retentionOfLetterTopic) {
    RecordedLetterPurge purge = addedPurgeOf(topic);
    purge.follow(retentionOfLetterTopic);
    scheduler.runEarly(purge);
  }

  private RecordedLetterPurge addedPurgeOf(String topic) {
    return purgesByTopic.computeIfAbsent(
        topic,
        _ -> {
          RecordedLetterPurge purge = newPurge(topic);
          scheduler.addTask(RecordedLetterRows.TABLE_NAME, purge);
          return purge;
        });
  }

  /** Purges on the caller's thread: the topics that were added, or else all of the group. */
  public void purgeAll() {
    if (purgesByTopic.isEmpty()) {
      transactions
          .run(
              "Listing the topics in table " + RecordedLetterRows.TABLE_NAME,
              transaction -> RecordedLetterRows.findTopics(transaction, group))
          .forEach(topic -> newPurge(topic).purgeAll());
    } else {
      purgesByTopic.values().forEach(RecordedLetterPurge::purgeAll);
    }
  }

  private RecordedLetterPurge newPurge(String topic) {
    return new RecordedLetterPurge(transactions, topic, group, retention);
  }
}
