// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.jdbc.engine.letters.RecordedLetterRows;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;

/** Has a {@link RecordedLetterPurge} for each topic that an inbox serves. Thread-safe. */
public final class RecordedLetterPurges {
  private final JdbcTransactionRunner transactions;
  private final String group;
  private final RecordedLetterPurge.Retention retention;
  private final PurgeScheduler scheduler;
  private final Set<String> topics = ConcurrentHashMap.newKeySet();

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
    if (!topics.contains(topic) && topics.add(topic)) {
      scheduler.addTask(RecordedLetterRows.TABLE_NAME, purgeOf(topic));
    }
  }

  /** Purges on the caller's thread: the topics that were added, or else all of the group. */
  public void purgeAll() {
    Collection<String> purged =
        topics.isEmpty()
            ? transactions.run(
                "Listing the topics in table " + RecordedLetterRows.TABLE_NAME,
                transaction -> RecordedLetterRows.findTopics(transaction, group))
            : topics;
    purged.forEach(topic -> purgeOf(topic).purgeAll());
  }

  private RecordedLetterPurge purgeOf(String topic) {
    return new RecordedLetterPurge(transactions, topic, group, retention);
  }
}
