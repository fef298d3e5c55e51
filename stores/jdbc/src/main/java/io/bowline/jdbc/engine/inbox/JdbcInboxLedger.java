// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.gap.Gap;
import io.bowline.inbox.engine.InboxLedger;
import io.bowline.jdbc.engine.gap.FilteredNumberRows;
import io.bowline.jdbc.engine.letters.RecordedLetterRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.engine.NumberRangeSet;
import io.bowline.repair.engine.SelfCheckSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** The records beside a SQL inbox. Thread-safe. */
public final class JdbcInboxLedger implements InboxLedger {
  private final String inboxName;
  private final SelfCheckSource selfCheck;
  private final JdbcTransactionRunner groups;
  private final JdbcTransactionRunner filtered;
  private final Runnable startPurgeOfFiltered;
  private final AtomicBoolean hasFiltered = new AtomicBoolean();

  /**
   * @param startPurgeOfFiltered called once, after the first filtered number. So a group without a
   *     filter never asks for that table
   */
  public JdbcInboxLedger(
      DataSource database,
      String inboxName,
      SelfCheckSource selfCheck,
      Runnable startPurgeOfFiltered) {
    this.selfCheck = selfCheck;
    this.inboxName = inboxName;
    this.groups = new JdbcTransactionRunner(database, InboxGroupRows.TABLE);
    this.filtered = new JdbcTransactionRunner(database, FilteredNumberRows.TABLE);
    this.startPurgeOfFiltered = startPurgeOfFiltered;
  }

  @Override
  public void recordGroup(
      String topic, String group, @Nullable String deadLetterTopic, Duration sinceStart) {
    groups.run(
        "Recording group " + group,
        transaction -> {
          InboxGroupRows.record(transaction, topic, group, inboxName, deadLetterTopic, sinceStart);
          return true;
        });
  }

  @Override
  public <T> Optional<T> capability(Class<T> type) {
    return Optional.of(selfCheck).filter(type::isInstance).map(type::cast);
  }

  @Override
  public void discardLetters(String topic, List<String> inboxIds) {
    RecordedLetterRows letters = new RecordedLetterRows(topic, inboxName);
    groups.run(
        "Discarding filtered letters",
        t -> RecordedLetterRows.TABLE.isReadable(t) ? letters.discardAll(t, inboxIds) : 0);
  }

  @Override
  public void recordFiltered(Map<Gap.Chain, NumberRangeSet> numbers) {
    filtered.run(
        "Recording filtered messages",
        transaction -> {
          FilteredNumberRows.insert(transaction, inboxName, numbers);
          return true;
        });
    if (hasFiltered.compareAndSet(false, true)) {
      startPurgeOfFiltered.run();
    }
  }
}
