// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.dedupe.DedupeKey;
import io.bowline.engine.LogSafeText;
import io.bowline.jdbc.engine.inbox.InboxGroupRows;
import io.bowline.jdbc.engine.inbox.InboxRows;
import io.bowline.jdbc.engine.letters.RecordedLetterChanges;
import io.bowline.jdbc.engine.letters.RecordedLetterRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.DeadLetterRecords;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.engine.LetterRecordReference;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * The records that a group with a {@link JdbcInbox} keeps of its dead letters, in the table {@code
 * bowline_inbox_letter}. A program needs them to discard or correct such letters, unless the
 * group's consumer runs on the same {@code Bowline}. Thread-safe.
 *
 * <pre>{@code
 * bowline.replay("orders.dead", "billing")
 *     .recordedIn(JdbcDeadLetterRecords.in(dataSource))
 *     .cause("c778e32c5810")
 *     .discard(Duration.ofMinutes(5));
 * }</pre>
 */
public final class JdbcDeadLetterRecords implements DeadLetterRecords {
  private final List<JdbcTransactionRunner> databases;

  /** A question about a letter for one database. */
  private interface Question {
    boolean isTrueIn(Transaction transaction) throws SQLException;
  }

  private JdbcDeadLetterRecords(List<JdbcTransactionRunner> databases) {
    this.databases = databases;
  }

  /**
   * The records in the database of a group's inbox, or in each of them if it has several. A letter
   * of any other database is refused. The databases are not used yet.
   */
  public static JdbcDeadLetterRecords in(DataSource... databases) {
    return new JdbcDeadLetterRecords(Stream.of(databases).map(JdbcTransactionRunner::new).toList());
  }

  @Override
  public void check(Received letter) {
    changesFor(letter).check(letter);
  }

  @Override
  public void recordDiscard(Received letter) {
    changesFor(letter).recordDiscard(letter);
  }

  @Override
  public void recordCorrection(Received letter, Message corrected) {
    changesFor(letter).recordCorrection(letter, corrected);
  }

  /** Finds the database with the letter's record, or else the one in which that has ended. */
  private RecordedLetterChanges changesFor(Received letter) {
    LetterRecordReference reference = LetterRecordReference.of(letter).orElseThrow();
    String topic = letter.headers().getOrDefault(DeadLetterHeaders.TOPIC, "");
    String group = letter.headers().getOrDefault(DeadLetterHeaders.GROUP, "");
    Question hasRecord = t -> !RecordedLetterRows.findByKeys(t, List.of(reference.key())).isEmpty();
    Question hadRecord =
        t ->
            reference.database().isEmpty()
                ? hasInboxOf(t, topic, group)
                : InboxRows.findProcessedAt(t, new DedupeKey(topic, group, letter.id()))
                    .isPresent();
    for (Question question : List.of(hasRecord, hadRecord)) {
      List<JdbcStoreException> failures = new ArrayList<>();
      for (JdbcTransactionRunner database : databases) {
        try {
          if (database.run(
              "Looking for the record of a dead letter",
              t -> RecordedLetterRows.TABLE.isReadable(t) && question.isTrueIn(t))) {
            return new RecordedLetterChanges(database);
          }
        } catch (JdbcStoreException failure) {
          failures.add(failure); // another database may have it
        }
      }
      if (!failures.isEmpty()) {
        throw failures.getFirst();
      }
    }
    throw new IllegalStateException(
        ("Group %s has recorded it in %s, and no database that was named has that record in a"
                + " readable table %s. Name that database, and check the rights of the account")
            .formatted(
                LogSafeText.formatName(group),
                reference.database().isEmpty()
                    ? "the database of its inbox"
                    : "its database " + LogSafeText.formatName(reference.database()),
                RecordedLetterRows.TABLE_NAME));
  }

  private static boolean hasInboxOf(Transaction transaction, String topic, String group)
      throws SQLException {
    return InboxGroupRows.find(transaction, topic, group).isPresent()
        || new InboxRows(group).hasAnyRow(transaction);
  }
}
