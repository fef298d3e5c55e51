// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.letters;

import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.Message;
import io.bowline.repair.engine.RecordedLetters;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Reads the recorded letters of one topic and group, in short transactions. Thread-safe. */
public final class JdbcRecordedLetters implements RecordedLetters {
  private static final int PAGE_ROWS = 2_000;

  private final JdbcTransactionRunner transactions;
  private final RecordedLetterRows rows;
  private final String description;

  /** A database without their table has no letters. */
  public JdbcRecordedLetters(DataSource database, String topic, String inboxName) {
    this.transactions = new JdbcTransactionRunner(database);
    this.rows = new RecordedLetterRows(topic, inboxName);
    this.description = "Reading the recorded letters of group " + inboxName;
  }

  @Override
  public Map<String, Letter> find(List<String> inboxIds) {
    Map<String, Letter> found = new HashMap<>();
    transactions
        .run(
            description,
            t ->
                RecordedLetterRows.TABLE.isReadable(t)
                    ? rows.find(t, inboxIds)
                    : Map.<String, RecordedLetter>of())
        .forEach((id, letter) -> found.put(id, toLetter(letter)));
    return found;
  }

  @Override
  public void forEachPage(Consumer<List<Letter>> visitor) {
    List<RecordedLetter> page = readPage(null);
    while (!page.isEmpty()) {
      visitor.accept(page.stream().map(JdbcRecordedLetters::toLetter).toList());
      page = page.size() < PAGE_ROWS ? List.of() : readPage(page.get(PAGE_ROWS - 1));
    }
  }

  private List<RecordedLetter> readPage(@Nullable RecordedLetter after) {
    return transactions.run(
        description,
        t ->
            RecordedLetterRows.TABLE.isReadable(t)
                ? rows.readPage(t, after, PAGE_ROWS)
                : List.of());
  }

  @Override
  public Optional<Message> readCopy(String reference) {
    return transactions.run(description, t -> RecordedLetterRows.readCopy(t, reference));
  }

  private static Letter toLetter(RecordedLetter letter) {
    Fate fate =
        switch (letter.state()) {
          case RECORDED, SHED -> Fate.OPEN;
          case HANDLED -> Fate.HANDLED;
          case DISCARDED -> Fate.DISCARDED;
        };
    return new Letter(
        letter.key(),
        letter.inboxId(),
        letter.messageId(),
        letter.messageKey(),
        fate,
        letter.letterTopic(),
        letter.recordedAt(),
        letter.hasCopy());
  }
}
